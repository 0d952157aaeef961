package stores_test

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/storetest"
	"github.com/flinkmm2/flinkmm2/stores"
)

func TestS3(t *testing.T) { storetest.Suite{Start: s3Stage, Fixtures: fixtures}.Run(t) }

func TestWebHDFS(t *testing.T) { storetest.Suite{Start: hdfsStage, Fixtures: fixtures}.Run(t) }

func TestSchemesOfS3AreOneStore(t *testing.T) {
	s := s3Stage(t)
	s.Upload(t, fixtures+"flink-1.20-canonical-p1/savepoint", "a/savepoint-1")
	for _, scheme := range []string{"s3", "s3a", "s3p", "s3n", "S3"} {
		if _, err := stores.ReadSavepoint(t.Context(), scheme+"://"+storetest.Bucket+"/a/savepoint-1", nil, s.Options...); err != nil {
			t.Errorf("%s: %v", scheme, err)
		}
	}
}

// A missing bucket or a wrong server must not be reported as a missing savepoint.
func TestMissingLocationIsReported(t *testing.T) {
	other := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(other.Close)
	s3 := s3Stage(t)
	for at, tc := range map[string]struct {
		opts []stores.Option
		want string
	}{
		"s3://other-bucket/a": {s3.Options, "s3 has no bucket other-bucket"},
		"gs://elsewhere/a":    {[]stores.Option{stores.WithEnv(noEnv), stores.WithTransport(storetest.NewWire(t)), stores.WithGCSEndpoint(other.URL), stores.WithGCSAnonymous()}, "not from Google Cloud Storage"},
		"hdfs://elsewhere/a":  {[]stores.Option{stores.WithEnv(noEnv), stores.WithTransport(storetest.NewWire(t)), stores.WithWebHDFS(other.URL)}, "not from WebHDFS"},
	} {
		_, err := stores.ReadSavepoint(t.Context(), at, nil, tc.opts...)
		if err == nil || !strings.Contains(err.Error(), tc.want) || errors.Is(err, flinkstate.ErrNoMetadata) || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %v, want %s", at, err, tc.want)
		}
	}
}

func TestInvalidLocations(t *testing.T) {
	for at, want := range map[string]string{
		"":                                   "empty",
		"oss://bucket/a":                     "the endpoint is not known",
		"abfs://c@account/a":                 "not supported",
		"http://host/a":                      "not supported",
		"s3:/bucket/a":                       "want s3://bucket/path",
		"s3://":                              "want s3://bucket/path",
		"s3:///a":                            "want s3://bucket/path",
		"s3://key:hunter2@bucket/a":          "must not contain credentials",
		"s3://bucket:9000/a":                 "is not the name of a bucket",
		"s3://bucket/a/../b":                 `must not contain the element ".."`,
		"gs://b?x/a":                         "is not the name of a bucket",
		"gs://b?x=hunter2/a":                 "must not contain credentials",
		"s3://key:hunter2/x@bucket/a":        "must not contain credentials",
		"s3:/key:hunter2@bucket/a":           "must not contain credentials",
		"webhdfs://li:12/hunter2@nn/a":       "must not contain credentials",
		"webhdfs://nn/a?delegation=hunter2":  "must not contain credentials",
		"hdfs:a":                             "want hdfs://host/path",
		"webhdfs://nn:port/a":                "WebHDFS endpoint",
		"file://elsewhere/a":                 "not a file: URI of an absolute local path",
		filepath.Join(t.TempDir(), "a", "b"): "no such file",
	} {
		store, err := stores.Open(t.Context(), at, stores.WithEnv(noEnv))
		if err == nil {
			store.Close()
		}
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %q", at, err, want)
		}
	}
	if _, err := stores.Open(t.Context(), "abfss://c@account/a"); !errors.Is(err, flinkstate.ErrUnsupported) {
		t.Error(err)
	}
}

func TestReadsStayInsideLocalDirectories(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "secret"), []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(dir, "sp"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("../secret", filepath.Join(dir, "sp", "link")); err != nil {
		t.Skip(err)
	}
	store, err := stores.Open(t.Context(), "file://"+filepath.ToSlash(dir)+"/sp")
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	for _, name := range []string{store.Dir() + "/link", path.Dir(store.Dir()) + "/secret", "file:/etc/passwd"} {
		if _, err := store.Open(name); err == nil {
			t.Errorf("%s can be read", name)
		}
	}
}

func TestNoSecretInErrors(t *testing.T) {
	const secret = "sesame-open"
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, "forbidden")
	}))
	t.Cleanup(echo.Close)
	h, nameNode := newHDFS(t)
	h.token = "another"
	for name, tc := range map[string]struct {
		at   string
		opts []stores.Option
		want error
	}{
		"s3, refused":      {"s3://bucket/a", []stores.Option{stores.WithS3Endpoint(echo.URL), stores.WithS3Region("r"), stores.WithS3Keys("access", secret)}, fs.ErrPermission},
		"gcs, refused":     {"gs://bucket/a", []stores.Option{stores.WithGCSEndpoint(echo.URL), stores.WithGCSAnonymous()}, fs.ErrPermission},
		"hdfs, refused":    {"hdfs://nn/a", []stores.Option{stores.WithWebHDFS(strings.Replace(echo.URL, "http://", "http://user:"+secret+"@", 1))}, fs.ErrPermission},
		"hdfs, bad token":  {"hdfs://nn/a", []stores.Option{stores.WithWebHDFS(nameNode), stores.WithWebHDFSToken(secret)}, nil},
		"hdfs, unreached":  {"hdfs://nn/a", []stores.Option{stores.WithWebHDFS("http://" + harness.ClosedAddress(t)), stores.WithWebHDFSToken(secret)}, nil},
		"s3, bad endpoint": {"s3://bucket/a", []stores.Option{stores.WithEnv(func(string) string { return "http://a:" + secret + " b@c" })}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := storetest.NewWire(t)
			opts := append([]stores.Option{stores.WithEnv(noEnv), stores.WithTransport(w)}, tc.opts...)
			_, err := stores.ReadSavepoint(t.Context(), tc.at, nil, opts...)
			if err == nil || tc.want != nil && !errors.Is(err, tc.want) {
				t.Errorf("%v, want %v", err, tc.want)
			}
			if strings.Contains(fmt.Sprintf("%v %+v %#v", err, err, err), secret) {
				t.Errorf("the secret is in %v", err)
			}
		})
	}
}

// Paths as users write them (apache/streampark#3013): with spaces or encoded, with a
// slash, as a directory or a file.
func TestCommonSpellingsOfSavepointPathsAreRead(t *testing.T) {
	const (
		fixture   = "flink-1.20-all-files-p2/savepoint"
		directory = "Platform Link Test/savepoint-2b3ed0-f0c7ba51791f"
	)
	want, err := flinkstate.ReadDir(fixtures + fixture)
	if err != nil {
		t.Fatal(err)
	}
	encoded := strings.ReplaceAll(directory, " ", "%20")

	t.Run("local", func(t *testing.T) {
		dir := t.TempDir()
		if err := os.CopyFS(filepath.Join(dir, directory), os.DirFS(fixtures+fixture)); err != nil {
			t.Fatal(err)
		}
		t.Chdir(dir)
		for _, at := range []string{
			directory, directory + "/", directory + "/_metadata", filepath.Join(dir, directory), "./" + directory + "/",
			"file://" + dir + "/" + encoded, "file://" + dir + "/" + encoded + "/", "file:" + dir + "/" + directory, "file:" + dir + "/" + encoded + "/_metadata",
		} {
			storetest.ReadsAs(t, want, at)
			// If the path map points into another store, the read goes through a Store.
			s := s3Stage(t)
			got, err := stores.ReadSavepoint(t.Context(), at, map[string]string{"s3://other": s.At("nothing")}, s.Options...)
			if err != nil {
				t.Errorf("%s: %v", at, err)
			} else if diff := cmp.Diff(want, got, storetest.Snapshots); diff != "" {
				t.Errorf("%s (-local +store):\n%s", at, diff)
			}
		}
		if err := os.Remove(filepath.Join(directory, "_metadata")); err != nil {
			t.Fatal(err)
		}
		for _, at := range []string{directory, "file:" + dir + "/" + encoded + "/", filepath.Join(dir, directory, "_metadata")} {
			storetest.LacksMetadata(t, at, filepath.Join(dir, directory))
		}
	})
	_, err = stores.ReadSavepoint(t.Context(), "abfss://c@account/"+encoded, nil)
	for _, part := range []string{"local paths", "file:", "s3:", "gs:", "webhdfs:", "hdfs:", "oss:", "not from abfss:", "local copy", "fs.FS"} {
		if !errors.Is(err, flinkstate.ErrUnsupported) || !strings.Contains(err.Error(), part) {
			t.Errorf("got %v, want an ErrUnsupported that says %q", err, part)
		}
	}
}

package stores_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"go.uber.org/goleak"

	"github.com/flinkmm2/flinkmm2/internal/testing/fakeaws"
	"github.com/flinkmm2/flinkmm2/internal/testing/storetest"
	"github.com/flinkmm2/flinkmm2/stores"
)

const fixtures = "../flinkstate/testdata/savepoints/"

func TestMain(m *testing.M) {
	fakeaws.Isolate()
	// Google's chain has no switch for its metadata service, but does not ask it if this is set.
	_ = os.Setenv("GOOGLE_APPLICATION_CREDENTIALS", os.DevNull)
	goleak.VerifyTestMain(m)
}

// noEnv hides the machine's own credentials and endpoints.
func noEnv(string) string { return "" }

func s3Stage(t testing.TB) *storetest.Stage {
	t.Helper()
	at := time.Date(2026, 11, 30, 6, 0, 0, 123_000_000, time.UTC)
	backend := s3mem.New(s3mem.WithTimeSource(gofakes3.FixedTimeSource(at)))
	if err := backend.CreateBucket(storetest.Bucket); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(gofakes3.New(backend).Server())
	t.Cleanup(server.Close)
	w := storetest.NewWire(t)
	return &storetest.Stage{
		Name: "s3", Root: "s3://" + storetest.Bucket, Wire: w, Versions: true,
		Put: func(t testing.TB, key string, content []byte) {
			t.Helper()
			if _, err := backend.PutObject(storetest.Bucket, key, map[string]string{"Last-Modified": at.Format(http.TimeFormat)}, bytes.NewReader(content), int64(len(content)), nil); err != nil {
				t.Fatal(err)
			}
		},
		Options: []stores.Option{
			stores.WithEnv(noEnv), stores.WithTransport(w), stores.WithS3Endpoint(server.URL), stores.WithS3Region("eu-central-1"),
			stores.WithS3Keys("access", "sesame"),
		},
	}
}

// hdfs is a name node and a data node with the reads and writes of WebHDFS, as Hadoop's page
// "WebHDFS REST API" describes them.
type hdfs struct {
	mu    sync.Mutex
	files map[string][]byte
	data  string // URL of the data node
	token string // that every request to the name node has to have
}

func (h *hdfs) put(_ testing.TB, key string, content []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.files["/"+key] = content
}

func refuse(w http.ResponseWriter, code int, exception, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	say(w, map[string]any{"RemoteException": map[string]string{
		"exception": exception, "javaClassName": "java.io." + exception, "message": message,
	}})
}

func say(w http.ResponseWriter, v any) {
	if err := json.NewEncoder(w).Encode(v); err != nil {
		panic(err)
	}
}

func (h *hdfs) nameNode(w http.ResponseWriter, r *http.Request) {
	h.mu.Lock()
	defer h.mu.Unlock()
	name, ok := strings.CutPrefix(r.URL.Path, "/webhdfs/v1")
	if !ok {
		http.NotFound(w, r)
		return
	}
	q := r.URL.Query()
	if h.token != "" && q.Get("delegation") != h.token {
		refuse(w, http.StatusForbidden, "InvalidToken", "token "+q.Get("delegation")+" is not known")
		return
	}
	name = path.Clean("/" + name)
	content, isFile := h.files[name]
	status := func(suffix string, size int, kind string) map[string]any {
		return map[string]any{"pathSuffix": suffix, "length": size, "type": kind, "modificationTime": 1320171722771, "owner": "flink", "replication": 3}
	}
	children := map[string]map[string]any{}
	for file, c := range h.files {
		if rest, ok := strings.CutPrefix(file, strings.TrimRight(name, "/")+"/"); ok {
			if first, _, nested := strings.Cut(rest, "/"); nested {
				children[first] = status(first, 0, "DIRECTORY")
			} else {
				children[first] = status(first, len(c), "FILE")
			}
		}
	}
	if !isFile && len(children) == 0 && q.Get("op") != "CREATE" {
		refuse(w, http.StatusNotFound, "FileNotFoundException", "File does not exist: "+name+"\n\tat org.apache.hadoop.hdfs")
		return
	}
	w.Header().Set("Content-Type", "application/json")
	switch q.Get("op") {
	case "GETFILESTATUS":
		s := status("", 0, "DIRECTORY")
		if isFile {
			s = status("", len(content), "FILE")
		}
		say(w, map[string]any{"FileStatus": s})
	case "LISTSTATUS":
		all := []any{}
		for _, c := range children {
			all = append(all, c)
		}
		say(w, map[string]any{"FileStatuses": map[string]any{"FileStatus": all}})
	case "RENAME":
		_, taken := h.files[q.Get("destination")]
		if !taken {
			h.files[q.Get("destination")] = content
			delete(h.files, name)
		}
		say(w, map[string]bool{"boolean": !taken})
	case "OPEN", "CREATE":
		u, err := url.Parse(h.data)
		if err != nil {
			panic(err)
		}
		q.Del("delegation")
		q.Set("namenoderpcaddress", "nn:8020")
		http.Redirect(w, r, (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: r.URL.Path, RawQuery: q.Encode()}).String(), http.StatusTemporaryRedirect)
	default:
		refuse(w, http.StatusBadRequest, "IllegalArgumentException", "Invalid value for webhdfs parameter \"op\"")
	}
}

func (h *hdfs) dataNode(w http.ResponseWriter, r *http.Request) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, _, ok := r.BasicAuth(); ok {
		http.Error(w, "credentials of another host", http.StatusTeapot)
		return
	}
	name := strings.TrimPrefix(r.URL.Path, "/webhdfs/v1")
	content, exists := h.files[name]
	if r.Method == http.MethodPut {
		if exists && r.URL.Query().Get("overwrite") != "true" {
			refuse(w, http.StatusForbidden, "FileAlreadyExistsException", name+" already exists")
			return
		}
		h.files[name], _ = io.ReadAll(r.Body) // an interrupted write leaves a part of the file
		w.WriteHeader(http.StatusCreated)
		return
	}
	number := func(name string, none int) int {
		if s := r.URL.Query().Get(name); s != "" {
			n, err := strconv.Atoi(s)
			if err != nil {
				panic(err)
			}
			return n
		}
		return none
	}
	from := min(number("offset", 0), len(content))
	to := min(from+number("length", len(content)), len(content))
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Length", strconv.Itoa(to-from)) // as WebHdfsHandler.onOpen does
	_, _ = w.Write(content[from:to])
}

func newHDFS(t testing.TB) (h *hdfs, nameNode string) {
	t.Helper()
	h = &hdfs{files: map[string][]byte{}}
	data := httptest.NewServer(http.HandlerFunc(h.dataNode))
	t.Cleanup(data.Close)
	// Another host than that of the name node.
	h.data = strings.Replace(data.URL, "127.0.0.1", "localhost", 1)
	name := httptest.NewServer(http.HandlerFunc(h.nameNode))
	t.Cleanup(name.Close)
	return h, name.URL
}

func hdfsStage(t testing.TB) *storetest.Stage {
	t.Helper()
	h, nameNode := newHDFS(t)
	w := storetest.NewWire(t)
	return &storetest.Stage{
		Name: "webhdfs", Root: strings.Replace(nameNode, "http", "webhdfs", 1), Put: h.put, Wire: w,
		Options: []stores.Option{stores.WithEnv(noEnv), stores.WithTransport(w)},
	}
}

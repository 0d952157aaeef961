package stores_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakeaws"
	"github.com/flinkmm2/flinkmm2/internal/testing/storetest"
	"github.com/flinkmm2/flinkmm2/stores"
)

// anyHostAt starts a TLS server, and returns an option that sends every host name to it.
func anyHostAt(t *testing.T, h http.HandlerFunc) stores.Option {
	t.Helper()
	server := httptest.NewTLSServer(h)
	t.Cleanup(server.Close)
	transport := server.Client().Transport.(*http.Transport)
	transport.TLSClientConfig.ServerName = "example.com" // the name in the certificate
	transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
	}
	return stores.WithTransport(transport)
}

func s3Error(w http.ResponseWriter, status int, code, message string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
}

func TestVendorsAreReadThroughTheirS3Endpoints(t *testing.T) {
	const local = fixtures + "flink-1.20-all-files-p2/savepoint"
	want, err := flinkstate.ReadDir(local)
	if err != nil {
		t.Fatal(err)
	}
	backend := s3mem.New()
	if err := backend.CreateBucket("flink"); err != nil {
		t.Fatal(err)
	}
	(&storetest.Stage{Put: func(t testing.TB, key string, content []byte) {
		if _, err := backend.PutObject("flink", key, map[string]string{"Last-Modified": time.Now().UTC().Format(http.TimeFormat)}, bytes.NewReader(content), int64(len(content)), nil); err != nil {
			t.Fatal(err)
		}
	}}).Upload(t, local, "sp")
	byHost := gofakes3.New(backend, gofakes3.WithHostBucket(true)).Server()
	for name, tc := range map[string]struct {
		scheme, host, region string
		env                  map[string]string
	}{
		"variables": {"oss", "oss-cn-hangzhou-internal.aliyuncs.com", "cn-hangzhou", map[string]string{
			"OSS_ENDPOINT": "oss-cn-hangzhou-internal.aliyuncs.com", "OSS_ACCESS_KEY_ID": "0123", "OSS_ACCESS_KEY_SECRET": "sesame",
		}},
		"flink-conf.yaml": {"oss", "oss-cn-beijing.aliyuncs.com", "cn-beijing", map[string]string{"FLINK_CONF_DIR": dirWith(t, "flink-conf.yaml",
			"env.java.opts: -Da=b: c\r\nfs.oss.endpoint: https://flink.oss-cn-beijing.aliyuncs.com # north\r\nfs.oss.accessKeyId: 0123\r\nfs.oss.accessKeySecret: sesame\r\n")}},
		"config.yaml": {"obs", "obs.cn-north-4.myhuaweicloud.com", "cn-north-4", map[string]string{"FLINK_CONF_DIR": dirWith(t, "config.yaml",
			"fs.obs.endpoint: obs.cn-north-4.myhuaweicloud.com\nfs:\n  obs:\n    access.key: 0123\n    secret:\n      key: 'sesame'\n")}},
		"flink.hadoop keys and the variables of hadoop-cos": {"cosn", "cos.ap-beijing.myqcloud.com", "ap-beijing", map[string]string{
			"COSN_SECRET_ID": " 0123\n", "COSN_SECRET_KEY": "sesame",
			"FLINK_CONF_DIR": dirWith(t, "config.yaml", "flink.hadoop.fs.cosn.bucket.region: ap-beijing\n"),
		}},
		"core-site.xml before the variables of hadoop-cos": {"cosn", "cos.ap-beijing.myqcloud.com", "ap-beijing", map[string]string{
			"COSN_SECRET_ID": "other", "COSN_SECRET_KEY": "other",
			"HADOOP_CONF_DIR": dirWith(t, "core-site.xml", site("fs.cosn.bucket.region=ap-beijing", "fs.cosn.userinfo.secretId=0123", "fs.cosn.userinfo.secretKey=sesame")),
		}},
		"core-site.xml and variables": {"cosn", "cos.ap-guangzhou.myqcloud.com", "ap-guangzhou", map[string]string{
			"COS_SECRET_ID": "0123", "COS_SECRET_KEY": "sesame",
			"HADOOP_CONF_DIR": dirWith(t, "core-site.xml", site("fs.cosn.bucket.region=ap-guangzhou", "fs.cosn.userinfo.secretId=other", "fs.cosn.userinfo.secretKey=other")),
		}},
	} {
		t.Run(name, func(t *testing.T) {
			via := anyHostAt(t, func(w http.ResponseWriter, r *http.Request) {
				if auth := r.Header.Get("Authorization"); r.Host != "flink."+tc.host || !strings.Contains(auth, "Credential=0123/") || !strings.Contains(auth, "/"+tc.region+"/s3/") {
					t.Errorf("a request to %s with %s", r.Host, auth)
				}
				byHost.ServeHTTP(w, r)
			})
			storetest.ReadsAs(t, want, tc.scheme+"://flink/sp", withEnv(tc.env), via)
			if _, err := stores.ReadSavepoint(t.Context(), tc.scheme+"://flink/absent", nil, withEnv(tc.env), via); !errors.Is(err, flinkstate.ErrNoMetadata) {
				t.Error(err)
			}
		})
	}
}

func TestMissingSettingsOfAVendorAreNamed(t *testing.T) {
	_, err := stores.Open(t.Context(), "cosn://flink/sp", stores.WithEnv(noEnv))
	wantError(t, err, "set COS_ENDPOINT to cos.REGION.myqcloud.com", "FLINK_CONF_DIR", "HADOOP_CONF_DIR")
	_, err = stores.Open(t.Context(), "oss://flink/sp", withEnv(map[string]string{"OSS_REGION": "cn-hangzhou", "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "sesame"}))
	wantError(t, err, "set OSS_ACCESS_KEY_ID and OSS_ACCESS_KEY_SECRET", "fs.oss.accessKeyId")
}

func TestCausesOfARefusalAreNamed(t *testing.T) {
	t.Parallel()
	env := withEnv(map[string]string{
		"AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "sesame",
		"OSS_REGION": "cn-hangzhou", "OSS_ACCESS_KEY_ID": "a", "OSS_ACCESS_KEY_SECRET": "sesame",
	})
	all := []string{"s3://flink/sp", "gs://flink/sp", "swebhdfs://nn.example/sp"}
	for want, tc := range map[string]struct {
		at     []string
		answer http.HandlerFunc
	}{
		"is in the region eu-west-1, not in us-east-1: set AWS_REGION=eu-west-1": {all[:1], func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
			s3Error(w, http.StatusMovedPermanently, "PermanentRedirect", "")
		}},
		"is in another region than oss-cn-hangzhou.aliyuncs.com: correct OSS_ENDPOINT": {[]string{"oss://flink/sp"}, func(w http.ResponseWriter, _ *http.Request) {
			s3Error(w, http.StatusForbidden, "AccessDenied", "The bucket you are attempting to access must be addressed using the specified endpoint.")
		}},
		"s3 says ExpiredToken": {all[:1], func(w http.ResponseWriter, _ *http.Request) {
			s3Error(w, http.StatusBadRequest, "ExpiredToken", "The provided token has expired.")
		}},
		"a proxy, such as YARN's, does not pass": {all, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusMethodNotAllowed) }},
		"the login page of a gateway": {all, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/login" {
				http.Redirect(w, r, "https://sso.example/login?ticket=sesame", http.StatusFound)
				return
			}
			fmt.Fprint(w, "<html>Sign in</html>")
		}},
		"the response is a web page": {all, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>Sign in</html>") }},
	} {
		for _, at := range tc.at {
			t.Run(want, func(t *testing.T) {
				t.Parallel()
				_, err := stores.ReadSavepoint(t.Context(), at, nil, env, stores.WithGCSAnonymous(), anyHostAt(t, tc.answer))
				wantError(t, err, want)
			})
		}
	}
}

func TestS3UsesTheDefaultCredentialChain(t *testing.T) {
	var signed string
	s3 := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		signed = r.Header.Get("Authorization")
		s3Error(w, http.StatusForbidden, "AccessDenied", "Access Denied")
	}))
	t.Cleanup(s3.Close)
	wire := storetest.NewWire(t)
	read := func() error {
		_, err := stores.ReadSavepoint(t.Context(), "s3://flink/sp", nil, stores.WithEnv(noEnv), stores.WithTransport(wire), stores.WithS3Endpoint(s3.URL), stores.WithS3Region("r"))
		return err
	}
	// A public bucket needs no credentials.
	if wantError(t, read(), "the request was anonymous", "set AWS_PROFILE"); signed != "" {
		t.Errorf("signed with %s", signed)
	}

	aws := fakeaws.Start(t, time.Hour)
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", aws.URL+"/role")
	if err := read(); !errors.Is(err, fs.ErrPermission) || !strings.Contains(signed, "Credential=KEY1/") {
		t.Errorf("signed with %q: %v", signed, err)
	}
	if !strings.Contains(strings.Join(wire.Requests, "\n"), aws.URL+"/role") {
		t.Errorf("the credentials were not fetched by the given transport: %v", wire.Requests)
	}

	// Credentials that expire within minutes are fetched again for each request.
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", fakeaws.Start(t, time.Minute).URL)
	if err := read(); !errors.Is(err, fs.ErrPermission) || strings.Contains(signed, "Credential=KEY1/") {
		t.Errorf("signed with %q: %v", signed, err)
	}

	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", aws.URL+"/denied")
	wantError(t, read(), "no AWS credentials from the container's credentials endpoint")
}

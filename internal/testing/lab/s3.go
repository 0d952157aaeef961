package lab

import (
	"context"
	"embed"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
)

const minioVersion = "2025.01.20.14.49.07"

//go:embed minio/fetch.sh
var minioFS embed.FS

// The bucket of an [S3] server, its region, and the keys that may do everything.
const (
	S3Bucket    = "savepoints"
	S3Region    = "us-east-1"
	S3AccessKey = "lab-access"
	S3SecretKey = "lab-s3-sesame" //nolint:gosec // of a server that lives for one test
)

// S3 is a MinIO server on 127.0.0.1, which checks the signature of each request.
type S3 struct {
	*Process
	// Endpoint is the server's URL.
	Endpoint string
}

// StartS3 starts a server that has the empty bucket [S3Bucket], and stops when t ends. The first
// call on a machine installs MinIO into the cache with micromamba.
func StartS3(t testing.TB) S3 {
	t.Helper()
	program, dir := minio(t), t.TempDir()
	data := filepath.Join(dir, "data")
	if err := os.MkdirAll(filepath.Join(data, S3Bucket), 0o700); err != nil { // MinIO takes each directory for a bucket
		t.Fatal(err)
	}
	var s S3
	var err error
	s.Process, err = StartDaemon(t.Context(), dir, Daemon{
		Name: "minio", Ports: 1,
		Command: func(ports []int) []string {
			address := net.JoinHostPort("127.0.0.1", strconv.Itoa(ports[0]))
			s.Endpoint = "http://" + address
			// The server must not look for updates. With MINIO_CI_CD, it accepts a directory on the root disk.
			return []string{
				"env", "HOME=" + dir, "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CI_CD=on",
				"MINIO_ROOT_USER=" + S3AccessKey, "MINIO_ROOT_PASSWORD=" + S3SecretKey,
				program, "server", "--quiet", "--address", address, data,
			}
		},
		Ready: func(ctx context.Context) bool { return answersOK(ctx, s.Endpoint+"/minio/health/cluster") },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		showLogIfFailed(t, s.Process, 0)
		s.shut()
	})
	return s
}

// Env returns the variables, as NAME=VALUE, that direct flinkmm2 to the server.
func (s S3) Env() []string {
	return []string{
		"AWS_ENDPOINT_URL_S3=" + s.Endpoint, "AWS_REGION=" + S3Region, "AWS_EC2_METADATA_DISABLED=true",
		"AWS_ACCESS_KEY_ID=" + S3AccessKey, "AWS_SECRET_ACCESS_KEY=" + S3SecretKey,
	}
}

// FlinkS3Plugins returns a directory of plugins that holds the S3 file system of a Flink release.
func FlinkS3Plugins(t testing.TB, version string) string {
	t.Helper()
	return jarsFor(t, version, flinkS3Jars)
}

// minio returns the path of the server, and installs it first if it is not cached.
func minio(t testing.TB) string {
	t.Helper()
	cache, err := CacheDir()
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(cache, "tools", "minio-"+minioVersion)
	if _, err := os.Stat(program); err == nil {
		return program
	}
	if _, err := exec.LookPath("micromamba"); err != nil {
		t.Fatalf("micromamba: not found in PATH (it installs MinIO as %s, which is not cached yet)", program)
	}
	script, err := fs.Sub(minioFS, "minio")
	if err == nil {
		_, err = RunScript(t.Context(), script, t.TempDir(), minioVersion, program)
	}
	if err != nil {
		t.Fatal(err)
	}
	return program
}

func answersOK(ctx context.Context, url string) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return false
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

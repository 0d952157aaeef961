// Package stores_test tests package stores against an emulator of Google Cloud Storage.
package stores_test

import (
	"errors"
	"io"
	"io/fs"
	"strings"
	"testing"

	"github.com/fsouza/fake-gcs-server/fakestorage"
	"go.uber.org/goleak"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/storetest"
	"github.com/flinkmm2/flinkmm2/stores"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("go.opencensus.io/stats/view.(*worker).start"))
}

func TestGCS(t *testing.T) {
	storetest.Suite{Start: gcsStage, Fixtures: "../../../../flinkstate/testdata/savepoints/"}.Run(t)
}

// A missing bucket must not look like a missing savepoint.
func TestMissingBucketIsNamed(t *testing.T) {
	const want = "google cloud storage has no bucket other-bucket"
	_, err := stores.ReadSavepoint(t.Context(), "gs://other-bucket/a", nil, gcsStage(t).Options...)
	if err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, flinkstate.ErrNoMetadata) || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%v, want %s", err, want)
	}
}

func gcsStage(t testing.TB) *storetest.Stage {
	t.Helper()
	fake, err := fakestorage.NewServerWithOptions(fakestorage.Options{Scheme: "http", Host: "127.0.0.1", Port: 0, Writer: io.Discard})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Stop)
	fake.CreateBucketWithOpts(fakestorage.CreateBucketOpts{Name: storetest.Bucket})
	w := storetest.NewWire(t)
	env := func(name string) string {
		if name == "STORAGE_EMULATOR_HOST" {
			return strings.TrimPrefix(fake.URL(), "http://")
		}
		return ""
	}
	return &storetest.Stage{
		Name: "gcs", Root: "gs://" + storetest.Bucket, Wire: w, Versions: true,
		Put: func(_ testing.TB, key string, content []byte) {
			fake.CreateObject(fakestorage.Object{BucketName: storetest.Bucket, Name: key, Content: content})
		},
		Options: []stores.Option{stores.WithEnv(env), stores.WithTransport(w)},
	}
}

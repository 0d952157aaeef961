package stores_test

import (
	"errors"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/stores"
)

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// answerWrites answers each request that matches with a status and a body, and sends the others on.
func answerWrites(others http.RoundTripper, matches func(*http.Request) bool, status int, body string) stores.Option {
	return stores.WithTransport(transportFunc(func(r *http.Request) (*http.Response, error) {
		if r.Method != http.MethodPut || !matches(r) {
			return others.RoundTrip(r)
		}
		return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body)), Request: r}, nil
	}))
}

func TestWriteSavepoint_TheReservationShowsAReadOnlyBucket(t *testing.T) {
	s := s3Stage(t)
	denied := answerWrites(s.Wire, func(*http.Request) bool { return true }, http.StatusForbidden,
		"<Error><Code>AccessDenied</Code><Message>sesame may not write</Message></Error>")
	err := stores.WriteSavepoint(t.Context(), s.At("new"), "plan", nil, append(s.Options, denied)...)
	if !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "write "+s.At("new.flinkmm2")) || strings.Contains(err.Error(), "sesame") {
		t.Errorf("got %v, want a denied write that names the file and not the key", err)
	}
}

func TestWriteSavepoint_NoticesAWriteWithoutEffect(t *testing.T) {
	s := hdfsStage(t)
	lost := answerWrites(s.Wire, func(r *http.Request) bool { return strings.HasSuffix(r.URL.Query().Get("destination"), "/state") },
		http.StatusOK, `{"boolean":false}`)
	files := fstest.MapFS{"state": {Data: []byte("x")}, "_metadata": {Data: []byte("x")}}
	err := stores.WriteSavepoint(t.Context(), s.At("new"), "plan", files, append(s.Options, lost)...)
	if err == nil || !strings.Contains(err.Error(), "write "+s.At("new/state")) {
		t.Errorf("got %v, want an error that names the file", err)
	}
	if _, err := stores.ReadSavepoint(t.Context(), s.At("new"), nil, s.Options...); !errors.Is(err, flinkstate.ErrNoMetadata) {
		t.Errorf("got %v, want no metadata", err)
	}
}

func TestWriteSavepoint_RefusesALocalDirectory(t *testing.T) {
	if err := stores.WriteSavepoint(t.Context(), t.TempDir(), "plan", nil); !errors.Is(err, flinkstate.ErrUnsupported) {
		t.Errorf("got %v, want ErrUnsupported", err)
	}
}

package config

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestARegistrysAnswerIsBounded(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(make([]byte, maxSchemaBytes+1))
	}))
	defer server.Close()
	client, done, err := registrySection{URL: server.URL}.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer done()
	_, err = client.SchemaByID(t.Context(), 1)
	if _, cut := errors.AsType[*http.MaxBytesError](err); !cut {
		t.Errorf("the whole answer was read: %.200v", err)
	}
}

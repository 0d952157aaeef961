//go:build e2e

package stores_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/internal/testing/storetest"
	"github.com/flinkmm2/flinkmm2/stores"
)

func TestWriteSavepoint_ToARealS3Server(t *testing.T) {
	server := lab.StartS3(t)
	client, err := minio.New(strings.TrimPrefix(server.Endpoint, "http://"), &minio.Options{
		Creds: credentials.NewStaticV4(lab.S3AccessKey, lab.S3SecretKey, ""), Transport: storetest.NewWire(t), Region: lab.S3Region,
	})
	if err != nil {
		t.Fatal(err)
	}
	buckets := 0
	start := func(t testing.TB) *storetest.Stage {
		buckets++
		bucket, wire := fmt.Sprintf("bucket-%d", buckets), storetest.NewWire(t)
		if err := client.MakeBucket(t.Context(), bucket, minio.MakeBucketOptions{}); err != nil {
			t.Fatal(err)
		}
		return &storetest.Stage{
			Name: "s3", Root: "s3://" + bucket, Wire: wire, Versions: true,
			Put: func(t testing.TB, key string, content []byte) {
				if _, err := client.PutObject(t.Context(), bucket, key, bytes.NewReader(content), int64(len(content)), minio.PutObjectOptions{}); err != nil {
					t.Fatal(err)
				}
			},
			Options: []stores.Option{
				stores.WithEnv(noEnv), stores.WithTransport(wire), stores.WithS3Endpoint(server.Endpoint), stores.WithS3Keys(lab.S3AccessKey, lab.S3SecretKey),
			},
		}
	}
	storetest.Suite{Start: start, Fixtures: fixtures}.RunWrites(t)

	s := start(t)
	inParts := fstest.MapFS{"state": {Data: make([]byte, 17<<20)}, "_metadata": {Data: []byte("x")}}
	if err := stores.WriteSavepoint(t.Context(), s.At("large"), "plan", inParts, s.Options...); err != nil {
		t.Errorf("a file of several parts: %v", err)
	}
	err = stores.WriteSavepoint(t.Context(), s.At("new"), "plan", nil, append(s.Options, stores.WithS3Keys(lab.S3AccessKey, "wrong-sesame"))...)
	if !errors.Is(err, fs.ErrPermission) || strings.Contains(err.Error(), "sesame") {
		t.Errorf("with a wrong key: %v, want a denied permission that does not show the key", err)
	}
}

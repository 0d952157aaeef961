package stores

import (
	"io/fs"
	"testing"
	"testing/fstest"
)

// FuzzLocation checks that an accepted location maps to a valid fs.FS path in its own
// store, and back to an equivalent location.
func FuzzLocation(f *testing.F) {
	for _, s := range []string{
		"/flink/savepoint-1", "file:///flink/savepoint-1/_metadata", "s3://bucket/a%20b/", "s3a://b//a", "gs://bucket", "webhdfs://nn:9870/a b",
		"s3://bucket/../x", "s3://k:s@b/x", `C:\flink`, "hdfs:///a", "s3://b/\xff", "s3://.", "hdfs://../a",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		l, err := parseLocation(s)
		if err != nil || l.isLocal() {
			return
		}
		if l.authority == "" { // a Store fills in fs.defaultFS
			l.authority = "default"
		}
		name := l.name()
		if !fs.ValidPath(name) {
			t.Errorf("%q has the path %q", s, name)
		}
		if name != l.mount() && name[:len(l.mount())+1] != l.mount()+"/" {
			t.Errorf("%q leads out of its store: %q", s, name)
		}
		again, err := parseLocation(uri(name))
		if err != nil || again != l {
			t.Errorf("%q is %+v, and by way of %q it is %+v, %v", s, l, uri(name), again, err)
		}
	})
}

func TestAPathThatLooksLikeCredentialsCanBeEscaped(t *testing.T) {
	const directory = "webhdfs:/nn:9870/li@A.TEST/a?b=c"
	s := &Store{ctx: t.Context(), mounts: map[string]fs.FS{"webhdfs:/nn:9870": fstest.MapFS{"li@A.TEST/a?b=c/_metadata": {}}}}
	if dir, err := s.Mount("webhdfs://nn:9870/li%40A.TEST/a%3Fb=c"); err != nil || dir != directory {
		t.Errorf("%q, %v", dir, err)
	}
	if _, err := parseLocation("s3://bucket/10:00/li@A.TEST"); err != nil {
		t.Error(err)
	}
}

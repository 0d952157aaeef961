package krb5

import (
	"bytes"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/credentials"

	"github.com/flinkmm2/flinkmm2/internal/testing/krb5test"
)

func TestACacheIsReadAsGokrb5ReadsIt(t *testing.T) {
	t.Parallel()
	data := krb5test.Cache(t, time.Unix(2e9, 0))
	var theirs credentials.CCache
	if err := theirs.Unmarshal(data); err != nil {
		t.Fatal(err)
	}
	user, all, ok := parseCache(data)
	if !ok || user.String() != "me@A.TEST" || len(all) != 1 {
		t.Fatal(user, all, ok)
	}
	got, want := all[0], theirs.Credentials[0]
	if got.server.String() != "krbtgt/A.TEST@A.TEST" || !got.end.Equal(want.EndTime) || !bytes.Equal(got.encoded, want.Ticket) ||
		got.key.KeyType != want.Key.KeyType || !bytes.Equal(got.key.KeyValue, want.Key.KeyValue) {
		t.Errorf("%+v, want %+v", got, want)
	}
	for n := range data {
		if _, all, ok := parseCache(data[:n]); ok && len(all) > 0 {
			t.Errorf("the first %d bytes are taken for the ticket", n)
		}
	}
}

func TestACountInACacheAllocatesNothing(t *testing.T) {
	sound := krb5test.Cache(t, time.Unix(2e9, 0))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for i := range sound {
		data := slices.Clone(sound)
		data[i] = 0x7f
		parseCache(data)
	}
	runtime.ReadMemStats(&after)
	if took := after.TotalAlloc - before.TotalAlloc; took > 16<<20 {
		t.Errorf("%d caches of as many bytes took %d bytes", len(sound), took)
	}
}

// FuzzCache: what is read of a cache is no larger than the cache.
func FuzzCache(f *testing.F) {
	sound := krb5test.Cache(f, time.Unix(2e9, 0))
	f.Add(sound)
	for version := range byte(3) {
		f.Add(append([]byte{5, version + 1}, sound[16:]...))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		user, all, _ := parseCache(data)
		size := len(user.String())
		for _, c := range all {
			size += 1 + len(c.server.String()) + len(c.key.KeyValue) + len(c.encoded)
			decodes(new(ticket).Unmarshal, c.encoded)
		}
		if size > len(data) {
			t.Errorf("%d bytes were read of %d", size, len(data))
		}
	})
}

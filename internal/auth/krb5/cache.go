package krb5

import (
	byteorder "encoding/binary"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/types"
)

// cachedTicket is an entry of a ticket cache.
type cachedTicket struct {
	server  Principal
	key     types.EncryptionKey
	end     time.Time
	encoded []byte
}

// parseCache reads a ticket cache of the versions 1 to 4
// (https://web.mit.edu/kerberos/krb5-latest/doc/formats/ccache_file_format.html). The parser of
// gokrb5 is not used: it allocates by the counts in the file, gigabytes for one wrong byte.
func parseCache(data []byte) (user Principal, all []cachedTicket, ok bool) {
	if len(data) < 2 || data[0] != 5 || data[1] < 1 || data[1] > 4 {
		return Principal{}, nil, false
	}
	r := &cacheReader{rest: data[2:], version: data[1], order: byteorder.BigEndian}
	switch r.version {
	case 1, 2:
		r.order = byteorder.NativeEndian
	case 4:
		r.take(uint32(r.uint16())) // the header
	}
	user = r.principal()
	for len(r.rest) > 0 {
		all = append(all, r.ticket())
	}
	return user, all, !r.short
}

// cacheReader returns zeros after a read past the end of the data.
type cacheReader struct {
	rest    []byte
	version byte
	order   byteorder.ByteOrder
	short   bool
}

func (r *cacheReader) take(n uint32) (taken []byte) {
	if uint64(n) > uint64(len(r.rest)) {
		r.rest = nil
		r.short = true
		return nil
	}
	taken = r.rest[:n:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *cacheReader) uint16() uint16 {
	if b := r.take(2); !r.short {
		return r.order.Uint16(b)
	}
	return 0
}

func (r *cacheReader) uint32() uint32 {
	if b := r.take(4); !r.short {
		return r.order.Uint32(b)
	}
	return 0
}

func (r *cacheReader) data() []byte { return r.take(r.uint32()) }

func (r *cacheReader) principal() Principal {
	if r.version > 1 {
		r.uint32() // the type of the name
	}
	n := r.uint32()
	if r.version == 1 {
		n-- // it counts the realm
	}
	realm := string(r.data())
	var parts []string
	for ; n > 0 && !r.short; n-- {
		parts = append(parts, string(r.data()))
	}
	return Principal{strings.Join(parts, "/"), realm}
}

func (r *cacheReader) ticket() (t cachedTicket) {
	r.principal() // the client
	t.server = r.principal()
	if r.version == 3 {
		r.uint16() // the key type is stored twice
	}
	t.key.KeyType = int32(r.uint16())
	t.key.KeyValue = r.data()
	r.take(4 + 4) // the times of the login and of the start
	t.end = time.Unix(int64(r.uint32()), 0)
	r.take(4 + 1 + 4) // until when it is renewed, is_skey, flags
	for range 2 {     // addresses, authorization data
		for n := r.uint32(); n > 0 && !r.short; n-- {
			r.uint16()
			r.data()
		}
	}
	t.encoded = r.data()
	r.data() // the second ticket
	return t
}

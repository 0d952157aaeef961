package krb5

import (
	"fmt"
	"slices"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// aesTypes are the only encryption types requested. RC4 and DES are deprecated (RFC 8429),
// and their sessions use a token format that franz-go does not write.
var aesTypes = []int32{
	etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA1_96,
	etypeID.AES256_CTS_HMAC_SHA384_192, etypeID.AES128_CTS_HMAC_SHA256_128,
}

// Principal is a user or a service of a realm.
type Principal struct{ Name, Realm string }

// String returns NAME@REALM, or "" without a name.
func (p Principal) String() string {
	if p.Name == "" {
		return ""
	}
	return p.Name + "@" + p.Realm
}

func (p Principal) parts() types.PrincipalName {
	return types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, p.Name)
}

// ticket is a Kerberos ticket with its session key.
type ticket struct {
	messages.Ticket
	key types.EncryptionKey
	end time.Time
}

// decodes reports whether data can be decoded. It discards the reason, because gokrb5's errors
// quote keytab bytes, and it recovers from gokrb5's panics on truncated input.
func decodes(unmarshal func([]byte) error, data []byte) (ok bool) {
	defer func() { _ = recover() }()
	return unmarshal(slices.Clip(data)) == nil
}

// readKeytab returns the user's newest keys, and their types: the KDC may answer with any
// type that is offered.
func (s *Login) readKeytab() (*keytab.Keytab, []int32, error) {
	data, err := s.files.Read(s.Keytab)
	if err != nil {
		return nil, nil, err
	}
	all, own := keytab.New(), keytab.New()
	if !decodes(all.Unmarshal, data) {
		return nil, nil, fmt.Errorf("%s is not a keytab, or is truncated", s.Keytab)
	}
	var newest uint32
	for _, e := range all.Entries {
		if e.Principal.String() != s.User.String() || e.KVNO < newest {
			continue
		}
		if e.KVNO > newest { // gokrb5 would use the entry's time, which ktutil resets in a merge
			newest = e.KVNO
			own.Entries = nil
		}
		own.Entries = append(own.Entries, e)
	}
	offered := collect.Without(aesTypes, func(id int32) bool {
		_, _, err := own.GetEncryptionKey(s.User.parts(), s.User.Realm, 0, id)
		return err != nil
	})
	if len(offered) == 0 {
		return nil, nil, fmt.Errorf("%s has no AES key for the principal %s: run `klist -ke %s` to list the keys",
			s.Keytab, s.User, escape.Argument(s.Keytab))
	}
	return own, offered, nil
}

// readCache returns the owner of the ticket cache and its ticket-granting ticket (TGT).
func (s *Login) readCache() (user Principal, tgt ticket, err error) {
	data, err := s.files.Read(s.Cache)
	if err != nil {
		return user, tgt, err
	}
	user, all, ok := parseCache(data)
	for _, c := range all {
		one := ticket{key: c.key, end: c.end}
		if c.server.Name == "krbtgt/"+user.Realm && one.end.After(tgt.end) && decodes(one.Unmarshal, c.encoded) {
			tgt = one
		}
	}
	switch {
	case !ok:
		err = fmt.Errorf("%s is not a ticket cache, or is truncated", s.Cache)
	case tgt.end.IsZero():
		err = fmt.Errorf("%s has no ticket for krbtgt/%s", s.Cache, user.Realm)
	case !s.Now().Before(tgt.end):
		err = fmt.Errorf("the ticket of %s in %s expired at %s", user, s.Cache, tgt.end.UTC().Format(time.RFC3339))
	case s.User.Name != "" && user != s.User:
		err = fmt.Errorf("%s is the ticket cache of %s, but the option principal is %s", s.Cache, user, s.User)
	}
	return user, tgt, err
}

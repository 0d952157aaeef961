// Package krb5test makes Kerberos files for tests.
package krb5test

import (
	bin "encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// TGT has the form of a ticket of the realm A.TEST.
func TGT() messages.Ticket {
	return messages.Ticket{TktVNO: 5, Realm: "A.TEST", SName: types.NewPrincipalName(2, "krbtgt/A.TEST"), EncPart: types.EncryptedData{EType: 17, Cipher: make([]byte, 40)}}
}

// Cache is a ticket cache of version 4 in which me@A.TEST has TGT.
func Cache(t testing.TB, end time.Time) []byte {
	t.Helper()
	tgt := TGT()
	raw, err := tgt.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	number := func(n int) []byte { return bin.BigEndian.AppendUint32(nil, uint32(n)) }
	data := func(s string) []byte { return append(number(len(s)), s...) }
	me := slices.Concat(number(1), number(1), data("A.TEST"), data("me"))
	return slices.Concat(
		[]byte{5, 4, 0, 12, 0, 1, 0, 8}, make([]byte, 8), me,
		me, number(2), number(2), data("A.TEST"), data("krbtgt"), data("A.TEST"),
		[]byte{0, 17}, data("0123456789abcdef"),
		number(1), number(1), number(int(end.Unix())), number(0), []byte{0}, number(0),
		number(1), []byte{0, 2}, data("\x7f\x00\x00\x01"), number(0),
		data(string(raw)), data(""),
	)
}

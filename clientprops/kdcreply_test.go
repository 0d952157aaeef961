package clientprops_test

import (
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/flinkmm2/flinkmm2/clientprops"
)

func TestAReplyOfAKDCWithItsCipherCutShort(t *testing.T) {
	t.Parallel()
	for _, size := range []int{0, 4} {
		reply := messages.KDCRepFields{
			PVNO: 5, CRealm: "A.TEST", CName: types.NewPrincipalName(1, "me"), Ticket: clientprops.SomeTGT(),
			EncPart: types.EncryptedData{EType: aes128, Cipher: make([]byte, size)},
		}
		as, tgs := messages.ASRep{KDCRepFields: reply}, messages.TGSRep{KDCRepFields: reply}
		as.MsgType, tgs.MsgType = msgtype.KRB_AS_REP, msgtype.KRB_TGS_REP
		for options, marshal := range map[string]func() ([]byte, error){
			byKeytab(writeKeytab(t, "me@A.TEST", aes128), "me"):                              as.Marshal,
			byCache(writeTemp(t, string(clientprops.CacheOf(t, time.Now().Add(time.Hour))))): tgs.Marshal,
		} {
			answer, err := marshal()
			if err != nil {
				t.Fatal(err)
			}
			p, err := logIn(t, options, answeringKDC(t, answer))
			explained(t, p, err, "the KDC's reply cannot be decoded", "kdc under [realms]")
		}
	}
}

package clientprops_test

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/clientprops"
)

func TestTheContentOfAKeytabInThePlaceOfItsPath(t *testing.T) {
	t.Parallel()
	here := env(map[string]string{"KRB5_CONFIG": realmAt(t, "127.0.0.1:1")})
	for _, content := range [][]byte{[]byte(keytabOf(t, "me@A.TEST", aes128)), clientprops.CacheOf(t, time.Now())} {
		encoded := base64.StdEncoding.EncodeToString(content)
		for _, value := range []string{encoded, "base64:" + encoded, "FILE:" + encoded, hex.EncodeToString(content)} {
			for _, options := range []string{byKeytab(value, "me"), byCache(value), byCache("/nowhere") + " " + byKeytab(value, "me")} {
				_, err := clientprops.Parse([]byte(kerberosFile(options)), here)
				if err == nil || !strings.Contains(err.Error(), "not the path") || strings.Contains(err.Error(), value[20:40]) {
					t.Errorf("%.60s: %v", options, err)
				}
			}
		}
	}
}

func TestAFileOfKerberosWithoutItsSwitch(t *testing.T) {
	t.Parallel()
	here := env(map[string]string{"KRB5_CONFIG": realmAt(t, "127.0.0.1:1")})
	_, err := clientprops.Parse([]byte(kerberosFile(byKeytab(writeKeytab(t, "me@A.TEST", aes128), "me")+` ticketCache="/cache"`)), here)
	if err == nil || !strings.Contains(err.Error(), "ticketCache needs useTicketCache=true") {
		t.Error(err)
	}
	p, err := clientprops.Parse([]byte(kerberosFile(`useTicketCache=true keyTab="/keytab"`)), here)
	if err != nil {
		t.Fatal(err)
	}
	if notes := fmt.Sprint(p.Notes()); !strings.Contains(notes, "keyTab has no effect without useKeyTab=true") {
		t.Error(notes)
	}
}

package clientprops_test

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/flinkmm2/flinkmm2/clientprops"
	"github.com/flinkmm2/flinkmm2/internal/testing/krb5test"
)

const aes128 = etypeID.AES128_CTS_HMAC_SHA1_96

// kerberosFile leaves sasl.mechanism to its default. Lines that are added to it win.
func kerberosFile(options string) string {
	return "security.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=kafka\nsasl.jaas.config=" + krb5Module + " required " + options + ";\n"
}

func writeTemp(t *testing.T, data string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte(data), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// keytabOf has a key that holds the secret as it is.
func keytabOf(t *testing.T, principal string, keyType int32) string {
	t.Helper()
	name, realm, _ := strings.Cut(principal, "@")
	keys := keytab.New()
	if err := keys.AddEntry(name, realm, "password", time.Now(), 1, keyType); err != nil {
		t.Fatal(err)
	}
	copy(keys.Entries[0].Key.KeyValue, secret)
	data, err := keys.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func writeKeytab(t *testing.T, principal string, keyType int32) string {
	t.Helper()
	return writeTemp(t, keytabOf(t, principal, keyType))
}

func realmAt(t *testing.T, kdc string) string {
	t.Helper()
	return writeTemp(t, "[libdefaults]\ndefault_realm = A.TEST\nudp_preference_limit = 1\n[realms]\nA.TEST = {\nkdc = "+kdc+"\n}\n")
}

func TestKerberosIsRead(t *testing.T) {
	t.Parallel()
	here := env(map[string]string{"KRB5_CONFIG": realmAt(t, "127.0.0.1:1")})
	mine, open := writeKeytab(t, "me/host@A.TEST", aes128), writeKeytab(t, "me@A.TEST", aes128)
	if err := os.Chmod(open, 0o644); err != nil {
		t.Fatal(err)
	}
	const idle = " doNotPrompt=true refreshKrb5Config=true debug=false renewTicket=true renewTGT=true isInitiator=true client=true"
	for name, c := range map[string]struct{ text, as, notes string }{
		"the default realm":      {kerberosFile(byKeytab(mine, "me/host") + idle), "User:me", "[]"},
		"another realm":          {kerberosFile(byKeytab(writeKeytab(t, "me@B.TEST", aes128), "me@B.TEST")), "", "[]"},
		"a cache, absent as yet": {kerberosFile(byCache("FILE:/nowhere")), "", "[]"},
		"serviceName":            {strings.Replace(kerberosFile("useTicketCache=true serviceName=kafka"), "service.name=kafka", "service.name=", 1), "", "[]"},
		"settings of a JVM":      {kerberosFile("useTicketCache=true") + "sasl.kerberos.kinit.cmd=/bin/kinit", "", "[sasl.kerberos.kinit.cmd: ignored by this client]"},
		"a keytab that all read": {kerberosFile(byKeytab(open, "me")), "User:me", "[sasl.jaas.config: every user of this machine can read the keytab " + open + ": restrict it with chmod o-r]"},
	} {
		file := writeTemp(t, c.text)
		if err := os.Chmod(file, 0o644); err != nil { // it holds no secret
			t.Fatal(err)
		}
		p, err := clientprops.Read(file, here)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if p.Mechanism() != "GSSAPI" || p.ServiceName() != "kafka" || p.Principal() != c.as || fmt.Sprint(p.Notes()) != c.notes {
			t.Errorf("%s: %v, service %q, notes %v", name, p, p.ServiceName(), p.Notes())
		}
	}
}

func TestKerberosThatIsWrong(t *testing.T) {
	t.Parallel()
	conf, keys := realmAt(t, "127.0.0.1:1"), keytabOf(t, "me@A.TEST", aes128)
	mine, cache := writeTemp(t, keys), kerberosFile("useTicketCache=true principal=me")
	byDefault := fmt.Sprintf("/tmp/krb5cc_%d", os.Getuid())
	for _, c := range []struct{ text, conf, cache, want string }{
		{text: kerberosFile("storeKey=true"), want: "sasl.jaas.config: set useKeyTab=true or useTicketCache=true"},
		{text: kerberosFile("useKeyTab=yes"), want: "sasl.jaas.config: the option useKeyTab must be true or false"},
		{text: kerberosFile("useKeytab=true"), want: `sasl.jaas.config: the option "useKeytab" is not supported`},
		{text: kerberosFile(`password="a" hunter2="b"`), want: "sasl.jaas.config: the option password is not supported"},
		{text: kerberosFile("useTicketCache=true isInitiator=false"), want: "sasl.jaas.config: the option isInitiator=false is only for brokers"},
		{text: kerberosFile("useKeyTab=true principal=me"), want: "sasl.jaas.config: useKeyTab=true needs the options keyTab and principal"},
		{text: kerberosFile(byKeytab(mine, "")), want: "sasl.jaas.config: useKeyTab=true needs the options keyTab and principal"},
		{text: kerberosFile(byKeytab("/nowhere", "me")), want: "sasl.jaas.config: option keyTab: open /nowhere"},
		{text: kerberosFile(byKeytab(writeTemp(t, keys[:len(keys)-2]), "me")), want: "is not a keytab, or is truncated"},
		{text: kerberosFile(byKeytab(mine, "you")), want: "has no AES key for the principal you@A.TEST: run `klist -ke "},
		{text: kerberosFile(byKeytab(writeKeytab(t, "me@A.TEST", etypeID.RC4_HMAC), "me")), want: "has no AES key for the principal me@A.TEST"},
		{text: cache + "sasl.kerberos.service.name=", want: "sasl.kerberos.service.name: missing"},
		{text: cache + "sasl.kerberos.service.name=kafka/host", want: "sasl.kerberos.service.name: set only the first part"},
		{text: kerberosFile("useTicketCache=true serviceName=other"), want: `sasl.kerberos.service.name: "kafka" differs from the option serviceName`},
		{text: cache, cache: "KEYRING:persistent:0", want: "KRB5CCNAME names a ticket cache of type KEYRING, but only FILE is supported: run `kinit -c FILE:" + byDefault + " me`, and `export KRB5CCNAME=FILE:" + byDefault + "`"},
		{text: kerberosFile(byCache("KCM:")), want: "sasl.jaas.config: the option ticketCache names a ticket cache of type KCM"},
		{text: cache, conf: "/nowhere", want: "sasl.mechanism: GSSAPI needs a krb5.conf, at the path in KRB5_CONFIG or else at /etc/krb5.conf: open /nowhere"},
		{text: cache, conf: writeTemp(t, "[realms]\nhunter2\n"), want: "line 2 is not NAME = VALUE"},
		{text: cache, conf: writeTemp(t, ""), want: "sasl.jaas.config: the option principal has no realm"},
		{text: cache + "sasl.jaas.config=" + plainModule + " required password=hunter2;", want: "does not match sasl.mechanism GSSAPI (Java's default where"},
	} {
		if c.conf == "" {
			c.conf = conf
		}
		_, err := clientprops.Parse([]byte(c.text), env(map[string]string{"KRB5_CONFIG": c.conf, "KRB5CCNAME": c.cache}))
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), secret) {
			t.Errorf("%q: %v; want %s, and no secret", c.text, err, c.want)
		}
	}
}

// refusingKDC answers each request with an error of that code.
func refusingKDC(t *testing.T, code int32) string {
	t.Helper()
	refusal := messages.NewKRBError(types.NewPrincipalName(1, "krbtgt/A.TEST"), "A.TEST", code, "")
	answer, err := refusal.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	return answeringKDC(t, answer)
}

func answeringKDC(t *testing.T, answer []byte) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	t.Cleanup(func() { l.Close(); wg.Wait() })
	wg.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(answer))), answer...))
			io.Copy(io.Discard, conn)
			conn.Close()
		}
	})
	return l.Addr().String()
}

// These cases cover errors that a working local KDC cannot produce, and invalid caches.
func TestKerberosRefusalsAreExplained(t *testing.T) {
	t.Parallel()
	mine := byKeytab(writeKeytab(t, "me@A.TEST", aes128), "me")
	const unreachable = "127.0.0.1:1"
	for _, c := range []struct{ options, kdc, err, hint string }{
		{mine, unreachable, unreachable, "no KDC of the realm A.TEST responds"},
		{mine, refusingKDC(t, errorcode.KRB_AP_ERR_SKEW), "KRB_AP_ERR_SKEW", "the clocks of this machine and the KDC"},
		{mine, refusingKDC(t, errorcode.KDC_ERR_CLIENT_REVOKED), "KDC_ERR_CLIENT_REVOKED", "locked or expired"},
		{mine, refusingKDC(t, errorcode.KDC_ERR_ETYPE_NOSUPP), "KDC_ERR_ETYPE_NOSUPP", "only AES"},
		{mine, refusingKDC(t, errorcode.KDC_ERR_POLICY), "KDC_ERR_POLICY", "see the KDC's log"},
		{byCache("/nowhere") + " principal=me", unreachable, "open /nowhere", "run `kinit -c FILE:/nowhere me@A.TEST`"},
		{byCache(writeTemp(t, "")), unreachable, "is not a ticket cache", "kinit -c"},
		{byCache(writeTemp(t, "\x05\x04\x00\x00\x00")), unreachable, "is not a ticket cache", "kinit -c"},
	} {
		p, err := logIn(t, c.options, c.kdc)
		explained(t, p, err, c.err, c.hint)
	}
}

// logIn goes as far as a login does without a broker.
func logIn(t *testing.T, options, kdc string) (*clientprops.Props, error) {
	t.Helper()
	p, err := clientprops.Parse([]byte(kerberosFile(options)), env(map[string]string{"KRB5_CONFIG": realmAt(t, kdc)}))
	if err != nil {
		t.Fatal(err)
	}
	client, err := kgo.NewClient(p.Options()...)
	if err != nil {
		t.Fatal(err)
	}
	mechanisms, _ := client.OptValue(kgo.SASL).([]sasl.Mechanism)
	client.Close()
	_, _, err = mechanisms[0].Authenticate(t.Context(), "broker:9092")
	return p, err
}

func TestAKDCReplyWithATruncatedCipher(t *testing.T) {
	t.Parallel()
	for _, size := range []int{0, 4} {
		reply := messages.KDCRepFields{
			PVNO: 5, CRealm: "A.TEST", CName: types.NewPrincipalName(1, "me"), Ticket: krb5test.TGT(),
			EncPart: types.EncryptedData{EType: aes128, Cipher: make([]byte, size)},
		}
		as, tgs := messages.ASRep{KDCRepFields: reply}, messages.TGSRep{KDCRepFields: reply}
		as.MsgType, tgs.MsgType = msgtype.KRB_AS_REP, msgtype.KRB_TGS_REP
		for options, marshal := range map[string]func() ([]byte, error){
			byKeytab(writeKeytab(t, "me@A.TEST", aes128), "me"):                         as.Marshal,
			byCache(writeTemp(t, string(krb5test.Cache(t, time.Now().Add(time.Hour))))): tgs.Marshal,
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

func TestTheContentOfAKeytabInThePlaceOfItsPath(t *testing.T) {
	t.Parallel()
	here := env(map[string]string{"KRB5_CONFIG": realmAt(t, "127.0.0.1:1")})
	for _, content := range [][]byte{[]byte(keytabOf(t, "me@A.TEST", aes128)), krb5test.Cache(t, time.Now())} {
		encoded := base64.StdEncoding.EncodeToString(content)
		for _, value := range []string{encoded, "base64:" + encoded, "FILE:" + encoded, hex.EncodeToString(content)} {
			for _, options := range []string{byKeytab(value, "me"), byCache(value), byCache("/nowhere") + " " + byKeytab(value, "me")} {
				_, err := clientprops.Parse([]byte(kerberosFile(options)), here)
				if err == nil || !strings.Contains(err.Error(), "not a path") || strings.Contains(err.Error(), value[20:40]) {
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

func byKeytab(file, principal string) string {
	return fmt.Sprintf("useKeyTab=true storeKey=true keyTab=%q principal=%q", file, principal)
}

func byCache(file string) string { return fmt.Sprintf("useTicketCache=true ticketCache=%q", file) }

// explained fails t unless there is an error with that text and that hint.
func explained(t *testing.T, p *clientprops.Props, err error, text, hint string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) || !strings.Contains(p.Explain(err), hint) {
		t.Fatalf("%v\nexplained: %q\nwant %s, %s", err, p.Explain(err), text, hint)
	}
}

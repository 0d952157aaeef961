package clientprops_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/flinkmm2/flinkmm2/clientprops"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakeaws"
)

// mechanism is the one that a client with the properties uses.
func mechanism(t *testing.T, text string, opts ...clientprops.Option) sasl.Mechanism {
	t.Helper()
	p, err := clientprops.Parse([]byte(text), opts...)
	if err != nil {
		t.Fatal(err)
	}
	client, err := kgo.NewClient(p.Options()...)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	all, _ := client.OptValue(kgo.SASL).([]sasl.Mechanism)
	if len(all) != 1 || all[0].Name() != p.Mechanism() {
		t.Fatalf("%d mechanisms for %s", len(all), p.Mechanism())
	}
	return all[0]
}

// What is sent to MSK is signed by Signature Version 4 for the broker's host and region,
// with the credentials that the environment has at that time.
func TestAWSCredentialsAreOfTheEnvironment(t *testing.T) {
	t.Parallel()
	now := map[string]string{"AWS_ACCESS_KEY_ID": "AKIA1", "AWS_SECRET_ACCESS_KEY": secret}
	m := mechanism(t, "security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM\nsasl.jaas.config="+iamModule+" required;\n", env(now))
	const host = "b-1.mine.abc123.c2.kafka.eu-west-1.amazonaws.com"
	for _, c := range []struct{ id, key, token string }{{"AKIA1", secret, ""}, {"ASIA2", "another", "the/token+="}} {
		now["AWS_ACCESS_KEY_ID"], now["AWS_SECRET_ACCESS_KEY"], now["AWS_SESSION_TOKEN"] = c.id, c.key, c.token
		_, first, err := m.Authenticate(t.Context(), host+":9198")
		if err != nil {
			t.Fatal(err)
		}
		var sent map[string]string
		if err := json.Unmarshal(first, &sent); err != nil {
			t.Fatal(err)
		}
		date := sent["x-amz-date"]
		scope := date[:8] + "/eu-west-1/kafka-cluster/aws4_request"
		if sent["host"] != host || sent["action"] != "kafka-cluster:Connect" || sent["version"] != "2020_10_22" || sent["x-amz-credential"] != c.id+"/"+scope || sent["x-amz-security-token"] != c.token {
			t.Errorf("sent: %q", sent)
		}
		if want := signature(c.key, date, scope, host, sent); sent["x-amz-signature"] != want {
			t.Errorf("the signature is %s, want %s", sent["x-amz-signature"], want)
		}
	}
	delete(now, "AWS_SECRET_ACCESS_KEY")
	if _, _, err := m.Authenticate(t.Context(), host+":9198"); err == nil || (clientprops.Props{}).Explain(err) == "" {
		t.Errorf("without a secret: %v", err)
	}
}

func TestMSKLoginsUseProfilesAndRolesAndRefresh(t *testing.T) {
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", privateFile(t, "[default]\naws_access_key_id=DEFAULT\naws_secret_access_key=a\n[msk]\naws_access_key_id=MSK\naws_secret_access_key=b\n"))
	keys := env(map[string]string{"AWS_ACCESS_KEY_ID": "ENV", "AWS_SECRET_ACCESS_KEY": secret})
	const role = `awsRoleArn="arn:aws:iam::123456789012:role/mm2" awsRoleSessionName=ours awsRoleExternalId=outside awsStsRegion=eu-west-1 `
	for _, c := range []struct {
		options        string
		env            clientprops.Option
		logins, caller string
	}{
		{"", noEnv, "DEFAULT DEFAULT", ""},          //nolint:dupword // the key of two logins
		{"awsProfileName=msk", keys, "MSK MSK", ""}, //nolint:dupword // the key of two logins
		{role, keys, "KEY1 KEY2", "ENV"},
		{role + "awsProfileName=msk", keys, "KEY1 KEY2", "MSK"},
		{role + "awsRoleAccessKeyId=GIVEN awsRoleSecretAccessKey=c", keys, "KEY1 KEY2", "GIVEN"},
	} {
		sts := fakeaws.Start(t, time.Minute)
		m := mechanism(t, "security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM\nsasl.jaas.config="+iamModule+" required "+c.options+";", c.env)
		for want := range strings.FieldsSeq(c.logins) {
			_, sent, err := m.Authenticate(t.Context(), "b-1.mine.abc123.c2.kafka.eu-west-1.amazonaws.com:9198") // only signs
			if err != nil || !strings.Contains(string(sent), `"x-amz-credential":"`+want+"/") {
				t.Errorf("%s: sent %s, %v; want the access key %s", c.options, sent, err, want)
			}
		}
		for _, got := range sts.Requests() {
			if signed := got.Get("Authorization"); !strings.Contains(signed, "Credential="+c.caller+"/") || !strings.Contains(signed, "/eu-west-1/sts/") ||
				got.Get("RoleSessionName") != "ours" || got.Get("ExternalId") != "outside" {
				t.Errorf("%s: STS got %v", c.options, got)
			}
		}
	}
}

// signature is that of a presigned GET (AWS, Signature Version 4).
func signature(key, date, scope, host string, sent map[string]string) string {
	query := "Action=kafka-cluster%3AConnect&X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=" + url.QueryEscape(sent["x-amz-credential"]) + "&X-Amz-Date=" + date + "&X-Amz-Expires=" + sent["x-amz-expires"]
	if token := sent["x-amz-security-token"]; token != "" {
		query += "&X-Amz-Security-Token=" + url.QueryEscape(token)
	}
	query += "&X-Amz-SignedHeaders=host"
	empty, canonical := sha256.Sum256(nil), sha256.New()
	fmt.Fprintf(canonical, "GET\n/\n%s\nhost:%s\n\nhost\n%x", query, host, empty)
	mac := func(key []byte, text string) []byte {
		h := hmac.New(sha256.New, key)
		h.Write([]byte(text))
		return h.Sum(nil)
	}
	signing := []byte("AWS4" + key)
	for part := range strings.SplitSeq(scope, "/") {
		signing = mac(signing, part)
	}
	return hex.EncodeToString(mac(signing, fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", date, scope, canonical.Sum(nil))))
}

// sentToken is the token in the first message (RFC 7628).
func sentToken(t *testing.T, m sasl.Mechanism) (string, error) {
	t.Helper()
	_, first, err := m.Authenticate(t.Context(), "broker:9092")
	_, behind, _ := strings.Cut(string(first), "auth=Bearer ")
	token, _, _ := strings.Cut(behind, "\x01")
	return token, err
}

func TestATokenServesWhileItHolds(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lasts time.Duration
		asked int32
	}{"an hour": {time.Hour, 1}, "over already": {-time.Hour, 5}} {
		server := newTokenServer(t, "me", c.lasts)
		m := mechanism(t, "security.protocol=SASL_PLAINTEXT\n"+oauthProperties(server.URL, secret, "kafka"), noEnv)
		for range 5 {
			if token, err := sentToken(t, m); err != nil || strings.Count(token, ".") != 2 {
				t.Fatalf("%s: %q, %v", name, token, err)
			}
		}
		if got := server.asked.Load(); got != c.asked {
			t.Errorf("%s: %d tokens were asked for, want %d", name, got, c.asked)
		}
	}
}

func TestManyConnectionsAskForOneToken(t *testing.T) {
	t.Parallel()
	server := newTokenServer(t, "me", time.Hour)
	m := mechanism(t, "security.protocol=SASL_PLAINTEXT\n"+oauthProperties(server.URL, secret, "kafka"), noEnv)
	var wg sync.WaitGroup
	for range 20 {
		wg.Go(func() {
			if _, _, err := m.Authenticate(t.Context(), "broker:9092"); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if got := server.asked.Load(); got != 1 {
		t.Errorf("%d tokens were asked for", got)
	}
}

func TestAnswersThatAreNoToken(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		status      int
		body        string
		want, hints string
	}{
		"nothing":        {200, "", "not a JSON object with an access_token", "see the log"},
		"a page":         {200, "<html>" + secret, "not a JSON object with an access_token", "see the log"},
		"no token":       {200, `{"token":"x"}`, "the response has no access_token", "see the log"},
		"a made-up code": {400, `{"error":"hunter2"}`, "status 400 Bad Request", "clientId or clientSecret"},
		"a known code":   {400, `{"error":"unauthorized_client","error_description":"hunter2"}`, "status 400 Bad Request, unauthorized_client", "clientId or clientSecret"},
		"a redirect":     {307, "", "status 307 Temporary Redirect", "see the log"},
		"an error":       {503, secret, "status 503 Service Unavailable", "see the log"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Location", "http://127.0.0.1:1/")
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.body)
		}))
		t.Cleanup(server.Close)
		m := mechanism(t, "security.protocol=SASL_PLAINTEXT\nsasl.login.retry.backoff.max.ms=10\n"+oauthProperties(server.URL, secret, "kafka"), noEnv)
		_, err := sentToken(t, m)
		refused, is := errors.AsType[*clientprops.TokenError](err)
		if !is || refused.Status != c.status || !strings.Contains(err.Error(), c.want) || strings.Contains(fmt.Sprintf("%v %+v", err, err), secret) {
			t.Errorf("%s: %v", name, err)
		}
		if hint := (clientprops.Props{}).Explain(err); !strings.Contains(hint, c.hints) {
			t.Errorf("%s: %s", name, hint)
		}
	}
}

func TestOnlyTemporaryFailuresOfTheTokenEndpointAreRetried(t *testing.T) {
	t.Parallel()
	const hangUp = 0
	for status, want := range map[int]int32{hangUp: 3, 429: 3, 500: 3, 503: 3, 401: 1, 404: 1, 501: 1} {
		var asked atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			switch {
			case asked.Add(1) == 3:
				fmt.Fprint(w, `{"access_token":"t"}`)
			case status == hangUp:
				panic(http.ErrAbortHandler)
			default:
				w.WriteHeader(status)
			}
		}))
		t.Cleanup(server.Close)
		token, err := sentToken(t, mechanism(t, "security.protocol=SASL_PLAINTEXT\nsasl.login.retry.backoff.ms=1\n"+oauthProperties(server.URL, secret, "kafka"), noEnv))
		if asked.Load() != want || (token == "t") != (want == 3) {
			t.Errorf("status %d: %d requests, want %d; token %q, %v", status, asked.Load(), want, token, err)
		}
	}
}

func TestOAuthKeysWinOverJAASOptionsAndBothAreTrimmed(t *testing.T) {
	t.Parallel()
	server := newTokenServer(t, "me", time.Hour)
	for _, text := range []string{
		oauthProperties(server.URL, "old", "old") + "sasl.oauthbearer.client.credentials.client.secret=hunter2 \nsasl.oauthbearer.scope=kafka",
		oauthProperties(server.URL, secret+" ", " kafka"),
	} {
		if _, err := sentToken(t, mechanism(t, "security.protocol=SASL_PLAINTEXT\n"+text, noEnv)); err != nil {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// Kafka sends id and secret as they are, unless it is told to encode them (KAFKA-16345).
func TestTheSecretOfTheClientIsSentAsJavaDoes(t *testing.T) {
	t.Parallel()
	const odd = "s+/=%é"
	for encode, want := range map[string]string{"": odd, "sasl.oauthbearer.header.urlencode=true\n": url.QueryEscape(odd)} {
		var got string
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, got, _ = r.BasicAuth()
			fmt.Fprint(w, `{"access_token":"t"}`)
		}))
		t.Cleanup(server.Close)
		m := mechanism(t, "security.protocol=SASL_PLAINTEXT\n"+encode+oauthProperties(server.URL, odd, "kafka"), noEnv)
		if token, err := sentToken(t, m); err != nil || token != "t" || got != want {
			t.Errorf("%q: the secret came as %q, want %q; token %q, %v", encode, got, want, token, err)
		}
	}
}

// tokenServer issues unsigned tokens for a subject by client credentials (RFC 6749, section 4.4).
// Brokers without a custom validator accept such tokens.
type tokenServer struct {
	*httptest.Server
	asked atomic.Int32
}

func newTokenServer(t *testing.T, subject string, lasts time.Duration) *tokenServer {
	t.Helper()
	s := &tokenServer{}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.asked.Add(1)
		id, given, _ := r.BasicAuth()
		switch {
		case id != "me" || given != secret:
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprintf(w, `{"error":"invalid_client","error_description":"not %s"}`, given)
		case r.FormValue("grant_type") != "client_credentials" || r.FormValue("scope") != "kafka":
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, `{"error":"invalid_scope"}`)
		default:
			fmt.Fprintf(w, `{"access_token":%q,"token_type":"Bearer"}`, unsigned(subject, lasts))
		}
	}))
	t.Cleanup(s.Close)
	return s
}

// unsigned is a JSON Web Token of the algorithm none (RFC 7519, section 6).
func unsigned(subject string, lasts time.Duration) string {
	claims := fmt.Appendf(nil, `{"sub":%q,"iat":%d,"exp":%d}`, subject, time.Now().Unix(), time.Now().Add(lasts).Unix())
	part := base64.RawURLEncoding.EncodeToString
	return strings.Join([]string{part([]byte(`{"alg":"none"}`)), part(claims), ""}, ".")
}

func oauthProperties(url, clientSecret, scope string) string {
	return "sasl.mechanism=OAUTHBEARER\n" + oauthClass + "sasl.oauthbearer.token.endpoint.url=" + url +
		"\nsasl.jaas.config=" + oauthModule + fmt.Sprintf(" required clientId=me clientSecret=%q scope=%q;\n", clientSecret, scope)
}

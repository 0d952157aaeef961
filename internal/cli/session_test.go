package cli

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const (
	tokenClient = "mm2-runbook"
	tokenSecret = "hunter2-of-the-token-server"
)

// tokenServer issues numbered tokens by the client credentials flow (RFC 6749, section 4.4), and
// knows which one is still valid.
type tokenServer struct {
	*httptest.Server
	expiresIn int // seconds, of each token

	mu    sync.Mutex
	given int
}

func newTokenServer(t *testing.T, expiresIn int) *tokenServer {
	t.Helper()
	s := &tokenServer{expiresIn: expiresIn}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id, secret, _ := r.BasicAuth()
		w.Header().Set("Content-Type", "application/json")
		if r.FormValue("grant_type") != "client_credentials" || r.FormValue("scope") != "connect" || id != tokenClient || secret != tokenSecret {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprintf(w, `{"error":"invalid_client","error_description":"client_id=%s client_secret=%s"}`, id, secret)
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.given++
		fmt.Fprintf(w, `{"access_token":"token-%d","token_type":"Bearer","expires_in":%d}`, s.given, s.expiresIn)
	}))
	t.Cleanup(s.Close)
	return s
}

// holds reports whether a header has the token that was given last.
func (s *tokenServer) holds(authorization string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.given > 0 && authorization == fmt.Sprintf("Bearer token-%d", s.given)
}

func (s *tokenServer) credentials(secret string) *clientcredentials.Config {
	return &clientcredentials.Config{
		ClientID: tokenClient, ClientSecret: secret, TokenURL: s.URL, Scopes: []string{"connect"}, AuthStyle: oauth2.AuthStyleInHeader,
	}
}

// guarded returns a worker that accepts only a token from the server.
func (s *tokenServer) guarded(t *testing.T) (base string, refused func() int) {
	t.Helper()
	brokers, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.ClusterID("target"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(brokers.Close)
	worker, err := connecttest.NewWorker(t.Context(), brokers.ListenAddrs())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(worker.Close)
	to, err := url.Parse(worker.URL)
	if err != nil {
		t.Fatal(err)
	}
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(to) }}
	var mu sync.Mutex
	n := 0
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !s.holds(r.Header.Get("Authorization")) {
			mu.Lock()
			n++
			mu.Unlock()
			http.Error(w, "no valid token: "+r.Header.Get("Authorization"), http.StatusUnauthorized)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(gateway.Close)
	return gateway.URL, func() int { mu.Lock(); defer mu.Unlock(); return n }
}

// offsetsBy creates a connector, STOPPED, and writes and reads an offset of it.
func offsetsBy(t *testing.T, client *connectrest.Client) error {
	t.Helper()
	ctx := t.Context()
	_, err := client.Create(ctx, connectrest.CreateRequest{Name: "mm2", InitialState: connectrest.StateStopped, Config: connectrest.Config{
		"connector.class": "MirrorSource", "source.cluster.alias": "source", "target.cluster.alias": "target", "topics": "orders",
		"source.cluster.bootstrap.servers": "127.0.0.1:1", "target.cluster.bootstrap.servers": "127.0.0.1:1",
	}})
	if err != nil {
		return err
	}
	offsets := []connectrest.Offset{{Partition: []byte(`{"cluster":"source","topic":"orders","partition":0}`), Offset: []byte(`{"offset":41}`)}}
	return client.AlterOffsetsInParts(ctx, "mm2", offsets)
}

// The client credentials flow of golang.org/x/oauth2 works unchanged. The token source is queried
// before each request. A valid token is reused, and a token that is about to expire is replaced in
// time.
func TestConnectTokensByClientCredentials(t *testing.T) {
	for name, c := range map[string]struct {
		expiresIn int // seconds; x/oauth2 takes a token for expired 10 s before it is
		several   bool
	}{"one token serves": {3600, false}, "each is about to expire": {5, true}} {
		t.Run(name, func(t *testing.T) {
			server := newTokenServer(t, c.expiresIn)
			base, refused := server.guarded(t)
			client, err := connectrest.New(base, connectrest.WithTokenSource(server.credentials(tokenSecret).TokenSource(t.Context())))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(client.CloseIdleConnections)
			if err := offsetsBy(t, client); err != nil || refused() != 0 {
				t.Errorf("%d requests were refused: %v", refused(), err)
			}
			if several := server.given > 1; several != c.several {
				t.Errorf("%d tokens were given", server.given)
			}
		})
	}
}

// Without a token, no request reaches the worker. With a revoked token, the error names the
// refusal. Neither error reveals a secret.
func TestConnectTokensThatFail(t *testing.T) {
	server := newTokenServer(t, 3600)
	base, refused := server.guarded(t)
	quick := connectrest.WithRetry(connectrest.RetryPolicy{Budget: -1})
	for name, c := range map[string]struct {
		source  oauth2.TokenSource
		is      error
		refused int
	}{
		"the token server refuses": {server.credentials("wrong-" + tokenSecret).TokenSource(t.Context()), nil, 0},
		"the token was revoked":    {oauth2.StaticTokenSource(&oauth2.Token{AccessToken: "revoked-" + tokenSecret}), connectrest.ErrUnauthorized, 1},
	} {
		before := refused()
		client, err := connectrest.New(base, quick, connectrest.WithTokenSource(c.source))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.CloseIdleConnections)
		_, err = client.Connectors(t.Context())
		if err == nil || c.is != nil && !errors.Is(err, c.is) || refused()-before != c.refused {
			t.Errorf("%s: %d requests reached the worker's gateway: %v", name, refused()-before, err)
			continue
		}
		if text := fmt.Sprintf("%v %+v", err, err); strings.Contains(text, tokenSecret) {
			t.Errorf("%s: the error tells the secret: %v", name, err)
		}
	}
}

// withProperties returns the sample migration with a properties file for the source.
func withProperties(t *testing.T, bootstrap, properties string) string {
	t.Helper()
	path := edited(t, `  bootstrap: ["kafka-source-1:9092", "kafka-source-2:9092"]`, bootstrap+"\n  properties: source.properties")
	if err := os.WriteFile(filepath.Join(filepath.Dir(path), "source.properties"), []byte(properties), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

const login = `org.apache.kafka.common.security.plain.PlainLoginModule required username="me" password="hunter2";`

func TestBootstrapOfTheFileWinsOverThatOfTheProperties(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ bootstrap, properties, want string }{
		"both":                {"  bootstrap: [a:1]", "bootstrap.servers=b:2\n", "a:1"},
		"the file alone":      {"  bootstrap: [a:1]", "client.id=me\n", "a:1"},
		"the properties only": {"", "bootstrap.servers=b:2,c:3\n", "b:2,c:3"},
		"an empty list":       {"  bootstrap: []", "bootstrap.servers=b:2\n", "b:2"},
	} {
		m, err := config.Read(withProperties(t, c.bootstrap, c.properties))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		client, err := kgo.NewClient(m.SourceCluster.Options()...)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		client.Close()
		seeds, _ := client.OptValue(kgo.SeedBrokers).([]string)
		if got := strings.Join(m.Source.Bootstrap, ","); got != c.want || !slices.Equal(seeds, m.Source.Bootstrap) {
			t.Errorf("%s: %s, seeds %q; want %s", name, got, seeds, c.want)
		}
		if n := m.Names(nil); n.Source.CommandConfig != m.Source.Properties || !filepath.IsAbs(n.Source.CommandConfig) || n.Target.CommandConfig != "" {
			t.Errorf("%s: Kafka's tools are given %q and %q", name, n.Source.CommandConfig, n.Target.CommandConfig)
		}
	}
}

func TestLintShowsUnknownClientProperties(t *testing.T) {
	t.Parallel()
	path := withProperties(t, "", "bootstrap.servers=b:2\npartition.discovery.interval.ms=1000\n")
	var out, errs bytes.Buffer
	run(t.Context(), []string{"-f", path, "lint", "--kafka", "4.3"}, &out, &errs)
	if want := "warning: source.properties: partition.discovery.interval.ms: unknown client setting, ignored"; !strings.Contains(errs.String(), want) {
		t.Errorf("it does not say %q: %s", want, errs.String())
	}
}

func TestProblemsOfPropertiesNameFileAndKey(t *testing.T) {
	t.Parallel()
	for properties, want := range map[string][]string{
		"client.id=me\n": {"source.bootstrap: missing: list the brokers here, or in bootstrap.servers of "},
		"bootstrap.servers=b:2\nsecurity.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=hunter2\nssl.trustore.location=x\n": {
			"source.properties: ", "source.properties: sasl.jaas.config: a control flag", "source.properties: ssl.trustore.location: unknown client setting: did you mean ssl.truststore.location?",
		},
	} {
		path := withProperties(t, "", properties)
		_, err := config.Read(path)
		for _, one := range want {
			if err == nil || !strings.Contains(err.Error(), one) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%q: %v; want %s", properties, err, one)
			}
		}
	}
}

// A broker that refuses the connection settings is distinguished from one that is down, and the
// error names the wrong setting.
func TestARefusedConnectionIsExplained(t *testing.T) {
	t.Parallel()
	authority, other := lab.NewAuthority(t, "authority"), lab.NewAuthority(t, "another")
	shown := authority.Issue(t, "broker", "127.0.0.1")
	brokers, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.TLS(&tls.Config{
		MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{{Certificate: [][]byte{shown.Leaf.Raw}, PrivateKey: shown.Private}},
	}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(brokers.Close)
	properties := "security.protocol=SASL_SSL\nssl.truststore.type=PEM\nssl.truststore.certificates=" + strings.ReplaceAll(other.PEM, "\n", `\n`) + "\nsasl.mechanism=PLAIN\nacks=all\nsasl.jaas.config=" + login + "\n"
	path := withProperties(t, "  bootstrap: ["+brokers.ListenAddrs()[0]+"]", properties)
	var out, errs bytes.Buffer
	if status := run(t.Context(), []string{"-f", path, "create"}, &out, &errs); status != 1 {
		t.Errorf("status %d", status)
	}
	for _, want := range []string{
		"runbook: source: ", "certificate signed by unknown authority", "note: source.properties: these keys are ignored: acks",
		"  -> ssl.truststore.* does not contain the CA that signed the broker's certificate", "source.properties\n",
	} {
		if !strings.Contains(errs.String(), want) {
			t.Errorf("it does not say %q: %s", want, errs.String())
		}
	}
	if strings.Contains(out.String()+errs.String(), "hunter2") {
		t.Errorf("the secret is told: %s", errs.String())
	}
	errs.Reset()
	file := filepath.Join(filepath.Dir(path), "source.properties")
	if status := run(t.Context(), []string{"offsets", "--group", "g", "--bootstrap", brokers.ListenAddrs()[0], "--command-config", file}, &out, &errs); status != 1 || !strings.Contains(errs.String(), "  -> ssl.truststore.*") {
		t.Errorf("offsets: %d, %s", status, errs.String())
	}
}

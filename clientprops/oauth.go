package clientprops

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

const (
	keyTokenURL  = "sasl.oauthbearer.token.endpoint.url" //nolint:gosec // a name
	keyClientID  = "sasl.oauthbearer.client.credentials.client.id"
	keySecret    = "sasl.oauthbearer.client.credentials.client.secret" //nolint:gosec // a name
	keyScope     = "sasl.oauthbearer.scope"
	keyEncode    = "sasl.oauthbearer.header.urlencode"
	keyRetriever = "sasl.oauthbearer.jwt.retriever.class"
)

// retrievers get a token by client credentials (KIP-1139).
var retrievers = []string{
	"org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever",
	"org.apache.kafka.common.security.oauthbearer.ClientCredentialsJwtRetriever",
}

// bearer gets tokens as Kafka's OAuthBearerLoginCallbackHandler does.
func (r *reader) bearer(options map[string]string) sasl.Mechanism {
	handler, hasHandler := r.get(keyLogin)
	retriever, hasRetriever := r.get(keyRetriever)
	_, hasURL := r.get(keyTokenURL)
	switch {
	case slices.ContainsFunc(collect.SortedKeys(options), func(o string) bool { return strings.HasPrefix(o, "unsecuredLogin") }):
		r.fail(keyJAAS, "the unsecuredLogin... options create an unsigned token, which is not supported: set %s, %s and the options clientId and clientSecret", keyTokenURL, keyLogin)
		r.markRead("sasl.")
		return nil
	case hasHandler && !slices.Contains(loginHandlers, unshaded(handler)):
		r.fail(keyLogin, "a custom class cannot be loaded: only client credentials are supported, with %s", loginHandlers[0])
	case hasRetriever && !slices.Contains(retrievers, unshaded(retriever)):
		r.fail(keyRetriever, "only client credentials are supported: use %s", retrievers[1])
	case !hasHandler && !hasURL:
		r.fail(keyLogin, "missing: without a handler Java creates an unsigned token, which is not supported: set it to %s, and set %s", loginHandlers[0], keyTokenURL)
		r.markRead("sasl.")
		return nil
	}
	source := &tokens{endpoint: r.endpoint(), turn: make(chan struct{}, 1), backoff: 100 * time.Millisecond, retryFor: 10 * time.Second}
	source.id = r.credential(options, "clientId", keyClientID)
	source.secret = r.credential(options, "clientSecret", keySecret)
	source.scope = r.keyOrOption(options, "scope", keyScope)
	if d, ok := r.millis("sasl.login.retry.backoff.ms", time.Millisecond, time.Hour); ok {
		source.backoff = d
	}
	if d, ok := r.millis("sasl.login.retry.backoff.max.ms", 0, time.Hour); ok {
		source.retryFor = d
	}
	source.encode = r.choice(keyEncode, "false", "true", "false") == "true"
	source.client = &http.Client{
		Timeout:       tokenWithin,
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: r.tokenTLS(options), DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // with the secret
	}
	extensions := map[string]string{}
	others := map[string]string{}
	for name, value := range options {
		if after, is := strings.CutPrefix(name, "extension_"); is {
			extensions[after] = value
		} else if !strings.HasPrefix(name, "ssl.") {
			others[name] = value
		}
	}
	r.others(others, "clientId", "clientSecret", "scope")
	return oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		token, err := source.get(ctx)
		return oauth.Auth{Token: token, Extensions: extensions}, err
	})
}

// keyOrOption prefers the key to the JAAS option that it replaces, as Kafka's ConfigOrJaas does.
func (r *reader) keyOrOption(options map[string]string, option, key string) string {
	value, set := r.get(key)
	old, hasOption := options[option]
	old = userfile.Trim(old)
	if !set {
		return old
	}
	if hasOption && old != value {
		r.warn(keyJAAS, "the option %s is ignored, because %s is set", option, key)
	}
	return value
}

func (r *reader) credential(options map[string]string, option, key string) string {
	value := r.keyOrOption(options, option, key)
	if _, set := r.values[key]; set && value == "" {
		r.fail(key, "the value is empty")
	} else if value == "" {
		r.fail(keyJAAS, "the option %s is missing, and %s is not set", option, key)
	}
	return value
}

func (r *reader) endpoint() string {
	text, set := r.get(keyTokenURL)
	at, err := url.Parse(text)
	switch {
	case !set || text == "":
		r.fail(keyTokenURL, "missing: set the URL of the token endpoint, such as https://auth.example.com/token")
	case err != nil || at.Host == "", at.Scheme != "http" && at.Scheme != "https":
		r.fail(keyTokenURL, "the value is not an http or https URL")
	case at.User != nil:
		r.fail(keyTokenURL, "a user name in the URL has no effect: use clientId and clientSecret")
	case at.Scheme == "http":
		r.warn(keyTokenURL, "clientSecret is sent to this URL unencrypted")
	}
	return text
}

// tokenTLS builds the token endpoint's TLS config from the ssl.* options of the JAAS
// config, as Java does. The client's own stores apply only to brokers.
func (r *reader) tokenTLS(options map[string]string) *tls.Config {
	inner := &reader{values: map[string]string{}, taken: map[string]bool{}, lookup: r.lookup}
	inner.out.protocol = ssl
	for name, value := range options {
		if strings.HasPrefix(name, "ssl.") {
			inner.values[name] = value
		}
	}
	config := inner.tls()
	inner.checkUnreadKeys()
	for _, p := range inner.problems {
		r.fail(keyJAAS, "option %w", p)
	}
	for _, n := range inner.out.notes {
		n.Text = "option " + n.String()
		n.Key = keyJAAS
		r.out.notes = append(r.out.notes, n)
	}
	return config
}

const tokenWithin = 30 * time.Second

// A TokenError reports that the OAuth token endpoint refused a request or sent no valid
// response. It omits the response body, which may echo the client's secret.
type TokenError struct {
	URL    string
	Status int    // the HTTP status; 0 if there was no response
	Code   string // the OAuth error code, if any, such as invalid_client (RFC 6749, section 5.2)
	Err    error  // why there was no response, or why the response is invalid
}

// Error returns the endpoint's URL and the failure.
func (e *TokenError) Error() string {
	text := "token endpoint " + e.URL
	if e.Status != 0 {
		text += fmt.Sprintf(": status %d %s", e.Status, http.StatusText(e.Status))
	}
	if e.Code != "" {
		text += ", " + e.Code
	}
	if e.Err != nil {
		text += ": " + e.Err.Error()
	}
	return text
}

// Unwrap returns e.Err.
func (e *TokenError) Unwrap() error { return e.Err }

// tokens caches a token for four fifths of its lifetime, as a Java client does
// (sasl.login.refresh.window.factor).
type tokens struct {
	endpoint, id, secret, scope string
	encode                      bool
	client                      *http.Client
	backoff, retryFor           time.Duration // the first pause, which doubles, and the time for all attempts

	turn  chan struct{} // a lock for the fields below, whose waiters can be canceled
	token string
	until time.Time
}

func (s *tokens) get(ctx context.Context) (string, error) {
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return "", &TokenError{URL: s.endpoint, Err: ctx.Err()}
	}
	if time.Now().Before(s.until) {
		return s.token, nil
	}
	end := time.Now().Add(s.retryFor)
	for pause := s.backoff; ; pause *= 2 {
		asked := time.Now()
		token, lasts, err := s.ask(ctx)
		if err == nil {
			s.token = token
			s.until = asked.Add(lasts * 4 / 5)
			return token, nil
		}
		if left := time.Until(end); left <= 0 || !err.temporary() || ctxtime.Sleep(ctx, min(pause, left)) != nil {
			return "", err
		}
	}
}

// temporary reports whether another attempt may succeed.
func (e *TokenError) temporary() bool {
	switch e.Status {
	case 0:
		_, untrusted := errors.AsType[*tls.CertificateVerificationError](e.Err)
		return !untrusted
	case http.StatusNotImplemented, http.StatusHTTPVersionNotSupported:
		return false
	default:
		return e.Status >= 500 || e.Status == http.StatusRequestTimeout || e.Status == http.StatusTooManyRequests
	}
}

var errorCode = regexp.MustCompile(`^(invalid_request|invalid_client|invalid_grant|unauthorized_client|unsupported_grant_type|invalid_scope|server_error|temporarily_unavailable)$`)

func (s *tokens) ask(ctx context.Context) (string, time.Duration, *TokenError) {
	form := url.Values{"grant_type": {"client_credentials"}}
	if s.scope != "" {
		form.Set("scope", s.scope)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.endpoint, strings.NewReader(form.Encode()))
	if err != nil {
		return "", 0, &TokenError{URL: s.endpoint, Err: errors.New("invalid URL")}
	}
	id, secret := s.id, s.secret
	if s.encode {
		id = url.QueryEscape(id)
		secret = url.QueryEscape(secret)
	}
	req.SetBasicAuth(id, secret)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Accept", "application/json")
	resp, err := s.client.Do(req)
	if err != nil {
		return "", 0, &TokenError{URL: s.endpoint, Err: restapi.WithoutURL(err)}
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	var answer struct {
		Token   string      `json:"access_token"`
		Expires json.Number `json:"expires_in"`
		Error   string      `json:"error"`
	}
	if err == nil {
		err = json.Unmarshal(body, &answer)
	}
	failure := &TokenError{URL: s.endpoint, Status: resp.StatusCode, Code: errorCode.FindString(answer.Error)}
	switch {
	case resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusCreated:
	case err != nil:
		failure.Code = ""
		failure.Err = errors.New("the response is not a JSON object with an access_token")
	case answer.Token == "":
		failure.Err = errors.New("the response has no access_token")
	default:
		return answer.Token, lifetime(answer.Token, answer.Expires), nil
	}
	return "", 0, failure
}

// lifetime returns a token's lifetime, from expires_in or else from the exp claim. It returns 0
// if both are missing, and a new token is then requested for each login.
func lifetime(token string, expires json.Number) time.Duration {
	if n, err := expires.Int64(); err == nil && n > 0 && n < 1<<31 {
		return time.Duration(n) * time.Second
	}
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return 0
	}
	text, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(parts[1], "="))
	var claims struct {
		Exp float64 `json:"exp"`
	}
	if err != nil || json.Unmarshal(text, &claims) != nil {
		return 0
	}
	return max(0, time.Until(time.Unix(int64(claims.Exp), 0)))
}

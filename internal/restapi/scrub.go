package restapi

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var (
	authorizationText = regexp.MustCompile(`(?i)\b(basic|bearer|negotiate)([ \t:=]+)[A-Za-z0-9+/=._~-]{4,}`)
	userInfoText      = regexp.MustCompile(`(://)[^/?#@\s"'<>]+@`)
)

// NewScrubber returns a function that redacts the given secrets in a text, in every
// encoding that a server may echo. It also redacts anything that looks like an
// Authorization header or the user-info of a URL. The secrets are held only in the
// closure, so printing a struct cannot reveal them.
func NewScrubber(secrets ...string) func(string) string {
	var forms []string
	for _, s := range secrets {
		if s == "" {
			continue
		}
		if quoted, err := json.Marshal(s); err == nil {
			forms = append(forms, strings.Trim(string(quoted), `"`))
		}
		// Unlike Go's, most JSON encoders do not escape & < >.
		forms = append(forms, strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s))
		forms = append(forms, s, url.QueryEscape(s), url.PathEscape(s), html.EscapeString(s), base64.StdEncoding.EncodeToString([]byte(s)))
	}
	for _, f := range forms {
		if strings.Contains(f, "/") { // JSON allows \/, and PHP and org.json write it
			forms = append(forms, strings.ReplaceAll(f, "/", `\/`))
		}
	}
	// Replace the longest first, because one form may contain another.
	slices.SortFunc(forms, func(a, b string) int { return len(b) - len(a) })
	var pairs []string
	for _, f := range slices.Compact(forms) {
		pairs = append(pairs, f, offsetmap.SecretMark)
	}
	exact := strings.NewReplacer(pairs...)
	return func(text string) string {
		text = userfile.HideDefaults(exact.Replace(text))
		text = authorizationText.ReplaceAllString(text, "${1}${2}"+offsetmap.SecretMark)
		return userInfoText.ReplaceAllString(text, "${1}"+offsetmap.SecretMark+"@")
	}
}

// BasicAuthSecrets are the texts that must not appear when user and password
// are sent by basic authentication.
func BasicAuthSecrets(user, password string) []string {
	// Without a password, the user name is the secret: many gateways accept a token
	// that way.
	return []string{cmp.Or(password, user), base64.StdEncoding.EncodeToString([]byte(user + ":" + password))}
}

// Text sanitizes a server's text for an error or a log line. The result is limited to
// limit bytes and has no control characters except line breaks.
func Text(s string, limit int) string {
	return Bound(strings.Map(func(r rune) rune { // Map also replaces invalid UTF-8
		if r != '\n' && unicode.IsControl(r) {
			return ' '
		}
		return r
	}, strings.TrimSpace(s)), limit)
}

// Line is Text on one line.
func Line(s string, limit int) string { return strings.ReplaceAll(Text(s, limit), "\n", " ") }

// Bound truncates s to limit bytes and marks the truncation.
func Bound(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "") + " [cut]"
}

// scrubbedError is an error with redacted text. errors.Is and errors.As see the original
// error. The original text is available only through errors.As with the concrete type.
type scrubbedError struct {
	text string
	err  error
}

// WithText wraps err and replaces its text, which may contain a secret.
func WithText(err error, text string) error { return &scrubbedError{text: text, err: err} }

func (e *scrubbedError) Error() string        { return e.text }
func (e *scrubbedError) GoString() string     { return e.text }
func (e *scrubbedError) Is(target error) bool { return errors.Is(e.err, target) }
func (e *scrubbedError) As(target any) bool   { return errors.As(e.err, target) }

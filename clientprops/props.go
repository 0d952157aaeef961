package clientprops

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/auth/credfile"
)

// Props holds validated client properties. The zero value uses PLAINTEXT and has no
// bootstrap servers.
type Props struct {
	bootstrap []string
	protocol  string
	mechanism string
	principal string
	service   string
	opts      []kgo.Opt
	notes     []Note
}

// A Note reports a setting that is ignored or that deserves attention.
type Note struct {
	Key  string // empty if the note is about the whole file
	Text string
	// Warning is true if the user should review the note. Other notes are about keys that
	// matter only to producers, consumers or JVMs.
	Warning bool
}

// String returns the key and the text.
func (n Note) String() string {
	if n.Key == "" {
		return n.Text
	}
	return n.Key + ": " + n.Text
}

// A KeyError reports a setting that is invalid, missing or not supported.
type KeyError struct {
	Key string // "line N" if the key is malformed and might contain a secret
	Err error
}

// Error returns the key and the problem.
func (e *KeyError) Error() string { return e.Key + ": " + e.Err.Error() }

// Unwrap returns e.Err.
func (e *KeyError) Unwrap() error { return e.Err }

// Option changes how properties are read.
type Option func(*reader)

// WithEnv sets the lookup function for ${env:NAME}, KAFKA_OPTS, JAVA_TOOL_OPTIONS, KRB5_CONFIG,
// KRB5CCNAME and an AWS access key. The default is the process's environment, which the other
// providers of AWS credentials always read.
func WithEnv(lookup func(name string) (value string, found bool)) Option {
	return func(r *reader) { r.lookup = lookup }
}

// Read reads and validates a properties file. If settings are invalid, the error joins
// one [*KeyError] for each problem, sorted by key.
func Read(path string, opts ...Option) (*Props, error) {
	text, err := credfile.Read(path)
	if err != nil {
		return nil, err
	}
	return parse(text, path, opts)
}

// Parse is like [Read], but takes the file's content and so cannot warn about file permissions.
func Parse(text []byte, opts ...Option) (*Props, error) { return parse(text, "", opts) }

// parse reads the content of a file. The path is empty if it is not known.
func parse(text []byte, path string, opts []Option) (*Props, error) {
	r, err := newReader(text, opts)
	if err != nil {
		return nil, err
	}
	r.read()
	if path != "" && len(r.values) == 0 {
		r.warn("", "%s has no settings, so the connection uses PLAINTEXT", path)
	}
	if path != "" && len(r.literal) > 0 {
		r.warnIfWorldReadable(path)
	}
	if len(r.problems) > 0 {
		slices.SortStableFunc(r.problems, func(a, b *KeyError) int { return cmp.Compare(a.Key, b.Key) })
		all := make([]error, len(r.problems))
		for i, p := range r.problems {
			all[i] = p
		}
		return nil, errors.Join(all...)
	}
	slices.SortStableFunc(r.out.notes, func(a, b Note) int { return cmp.Compare(a.Key, b.Key) })
	return &r.out, nil
}

// Bootstrap returns the HOST:PORT entries of bootstrap.servers, if the file has any.
func (p Props) Bootstrap() []string { return slices.Clone(p.bootstrap) }

// Protocol returns security.protocol. The default is PLAINTEXT.
func (p Props) Protocol() string { return cmp.Or(p.protocol, plaintext) }

// Mechanism returns sasl.mechanism, or "" if the protocol does not use SASL.
func (p Props) Mechanism() string { return p.mechanism }

// ServiceName returns sasl.kerberos.service.name, or the serviceName option of the JAAS
// config. It returns "" unless the mechanism is GSSAPI.
func (p Props) ServiceName() string { return p.service }

// Principal returns the client's KafkaPrincipal, such as User:mm2, assuming that the brokers
// do not map names. It returns "" if the principal comes from a certificate or a token.
// For a Kerberos principal in the default realm, it uses the first part of the name, as the
// DEFAULT rule of sasl.kerberos.principal.to.local.rules does.
func (p Props) Principal() string { return p.principal }

// Notes returns the notes and warnings about the file, sorted by key.
func (p Props) Notes() []Note { return slices.Clone(p.notes) }

// Options returns the franz-go client options. Options appended after them take precedence.
func (p Props) Options() []kgo.Opt {
	opts := slices.Clone(p.opts)
	if len(p.bootstrap) > 0 {
		opts = append(opts, kgo.SeedBrokers(p.bootstrap...))
	}
	return opts
}

// String describes how the client connects. It contains no secrets.
func (p Props) String() string {
	text := p.Protocol()
	if p.mechanism != "" {
		text += " " + p.mechanism
	}
	if p.principal != "" {
		text += " as " + p.principal
	}
	if len(p.bootstrap) > 0 {
		text += " to " + strings.Join(p.bootstrap, ",")
	}
	return text
}

// Format writes [Props.String] for every verb.
func (p Props) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, p.String()) }

// LogValue returns [Props.String] as a log value.
func (p Props) LogValue() slog.Value { return slog.StringValue(p.String()) }

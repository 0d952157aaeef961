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

	"github.com/flinkmm2/flinkmm2/internal/credfile"
)

// Props are client properties that were read and found sound. The zero value connects in
// PLAINTEXT to no broker.
type Props struct {
	bootstrap []string
	protocol  string
	mechanism string
	principal string
	service   string
	opts      []kgo.Opt
	notes     []Note
}

// Note says what a file holds that has no effect here, or that somebody should look at.
type Note struct {
	Key  string // empty where it is about the file
	Text string
	// Warning says that it is worth a look: the others are of keys that only matter to
	// producers, consumers or JVMs.
	Warning bool
}

// String is the key and the text.
func (n Note) String() string {
	if n.Key == "" {
		return n.Text
	}
	return n.Key + ": " + n.Text
}

// KeyError is a setting that is wrong, missing or not understood.
type KeyError struct {
	Key string
	Err error
}

// Error is the key and what is wrong.
func (e *KeyError) Error() string { return e.Key + ": " + e.Err.Error() }

// Unwrap returns what is wrong.
func (e *KeyError) Unwrap() error { return e.Err }

// Option changes how properties are read.
type Option func(*reader)

// WithEnv says where ${env:NAME}, the credentials of AWS_MSK_IAM, KRB5_CONFIG and
// KRB5CCNAME come from. By default, from the environment of the process.
func WithEnv(lookup func(name string) (value string, found bool)) Option {
	return func(r *reader) { r.lookup = lookup }
}

// Read reads a file. The error joins one *KeyError for each setting with a problem,
// sorted by key.
func Read(path string, opts ...Option) (*Props, error) {
	text, err := credfile.Read(path)
	if err != nil {
		return nil, err
	}
	return parse(text, opts, func(r *reader) { r.heed(path) })
}

// Parse is Read of a text, by which nobody can tell who else may read it.
func Parse(text []byte, opts ...Option) (*Props, error) {
	return parse(text, opts, func(*reader) {})
}

func parse(text []byte, opts []Option, then func(*reader)) (*Props, error) {
	r, err := newReader(text, opts)
	if err != nil {
		return nil, err
	}
	r.read()
	then(r)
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

// Bootstrap returns bootstrap.servers: HOST:PORT each. Empty where the file has none.
func (p Props) Bootstrap() []string { return slices.Clone(p.bootstrap) }

// Protocol returns security.protocol, which is PLAINTEXT where the file has none.
func (p Props) Protocol() string { return cmp.Or(p.protocol, plaintext) }

// Mechanism returns sasl.mechanism, and nothing where the protocol has no login.
func (p Props) Mechanism() string { return p.mechanism }

// ServiceName returns sasl.kerberos.service.name, or serviceName of the line of JAAS, and
// nothing where the mechanism is not GSSAPI.
func (p Props) ServiceName() string { return p.service }

// Principal returns as whom brokers that map no names know the client, such as User:mm2
// (KafkaPrincipal). Empty where the file does not tell: a certificate or a token does.
// Of Kerberos it is the first part of a principal of the default realm, as by the rule
// DEFAULT of sasl.kerberos.principal.to.local.rules.
func (p Props) Principal() string { return p.principal }

// Notes returns what stands in the file beside that, sorted by key.
func (p Props) Notes() []Note { return slices.Clone(p.notes) }

// Options returns the options of a client. Options that are given behind them win.
func (p Props) Options() []kgo.Opt {
	opts := slices.Clone(p.opts)
	if len(p.bootstrap) > 0 {
		opts = append(opts, kgo.SeedBrokers(p.bootstrap...))
	}
	return opts
}

// String says how the client connects, without a secret.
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

// Format writes String whatever the verb is.
func (p Props) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, p.String()) }

// LogValue is String.
func (p Props) LogValue() slog.Value { return slog.StringValue(p.String()) }

package connectrest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
)

// ErrVersion means that a string does not identify a Kafka version.
var ErrVersion = errors.New("not a Kafka version")

// A Version holds the version string that a worker reports and the matching Apache
// Kafka version.
//
// The zero value is unknown, and sorts before every known version.
type Version struct {
	text                string
	major, minor, patch int
	known               bool
}

// KafkaVersion returns the Apache Kafka version major.minor.0.
func KafkaVersion(major, minor int) Version {
	return Version{text: fmt.Sprintf("%d.%d.0", major, minor), major: major, minor: minor, known: true}
}

var versionText = regexp.MustCompile(`^([0-9]{1,4})\.([0-9]{1,4})(?:\.([0-9]{1,4})(?:[.\-+_].*)?|[.\-+_][^0-9\s].*)?$`)

var confluentMark = regexp.MustCompile(`-(?:ccs|ce)(?:[.\-+_]|$)`)

// ParseVersion parses a worker's version, such as "3.9.2". It accepts vendor suffixes,
// as in "3.7.0.redhat-00007", "4.0.0-SNAPSHOT" and "3.4.1.7.1.9.0-387". Only the first
// three numbers are used in comparisons.
//
// Confluent Platform has its own numbering, marked by a suffix: "7.6.1-ccs" and
// "7.6.1-ce" are treated as Kafka 3.6.0. The mapping follows Confluent's
// interoperability table: 5.x = 2.x, 6.x = 2.(x+6), 7.x = 3.x, 8.x = 4.x, and 9.x is taken as 5.x. Without the
// suffix, a major version above 5 is rejected. Otherwise 7.5 would count as newer than
// 3.7, although it is older.
//
// For any other string, ParseVersion returns [ErrVersion] and an unknown Version that
// keeps the text.
func ParseVersion(s string) (Version, error) {
	v := Version{text: s}
	m := versionText.FindStringSubmatch(s)
	if m == nil {
		return v, fmt.Errorf("%w: %q", ErrVersion, s)
	}
	// Each has at most four digits. A missing patch number gives 0.
	v.major, _ = strconv.Atoi(m[1])
	v.minor, _ = strconv.Atoi(m[2])
	v.patch, _ = strconv.Atoi(m[3])
	if confluentMark.MatchString(s) {
		switch v.major {
		case 5:
			v.major = 2
		case 6:
			v.major = 2
			v.minor = v.minor + 6
		case 7, 8, 9:
			v.major -= 4
		default:
			return Version{text: s}, fmt.Errorf("%w: %q is a Confluent Platform release that this package does not know", ErrVersion, s)
		}
		v.patch = 0
	} else if v.major > 5 {
		return Version{text: s}, fmt.Errorf("%w: %q may be a Confluent Platform release without its suffix", ErrVersion, s)
	}
	v.known = true
	return v, nil
}

// Known reports whether the version string was recognized as a Kafka version.
func (v Version) Known() bool { return v.known }

// AtLeast reports whether v is Kafka major.minor or later. It returns false for an
// unknown version.
func (v Version) AtLeast(major, minor int) bool {
	return v.known && cmp.Or(cmp.Compare(v.major, major), cmp.Compare(v.minor, minor)) >= 0
}

// Compare orders versions by their three Kafka version numbers. Suffixes are ignored:
// 4.0.0-SNAPSHOT equals 4.0.0. An unknown version sorts first.
func (v Version) Compare(o Version) int {
	if v.known != o.known {
		if o.known {
			return -1
		}
		return 1
	}
	return cmp.Or(cmp.Compare(v.major, o.major), cmp.Compare(v.minor, o.minor), cmp.Compare(v.patch, o.patch))
}

// String returns the text as the worker reported it, or "unknown" where it
// reported none.
func (v Version) String() string {
	return cmp.Or(v.text, "unknown")
}

// MarshalText writes the text as the worker reported it.
func (v Version) MarshalText() ([]byte, error) { return []byte(v.text), nil }

// UnmarshalText never fails. An unrecognized text gives an unknown version, so that the
// rest of a response can still be decoded.
func (v *Version) UnmarshalText(b []byte) error {
	// The error is in the value: Known is false then.
	*v, _ = ParseVersion(string(b))
	return nil
}

// WithCapabilityQuestions probes for a feature when a call depends on the version and
// the worker's version is not recognized. A probe is a request that cannot succeed: it
// names a nonexistent connector (128 random bits) and an invalid state or an empty
// change. Probes change nothing, but an audit log may show them as writes.
//
// [WithAssumedVersion] takes precedence. By default, no probe is sent and the call
// fails.
func WithCapabilityQuestions() Option {
	return func(s *settings) error {
		s.askCapability = true
		return nil
	}
}

// errNoProbe means that there is no probe for a feature.
var errNoProbe = errors.New("the worker cannot be probed for this feature")

// capable probes the worker for f.
func (c *Client) capable(ctx context.Context, f feature) (bool, error) {
	name := "flinkmm2-question-" + rand.Text()
	switch f {
	case featureInitialState:
		return c.knowsInitialState(ctx, name)
	case featurePatchConfig:
		// 3.8 and later look for the connector, older ones have no such method.
		err := c.do(ctx, request{method: http.MethodPatch, body: Config{}}.on(name, "config"))
		switch {
		case errors.Is(err, ErrNotFound):
			return true, nil
		case errors.Is(err, ErrUnsupported):
			return false, nil
		default:
			return false, unclear(name, err)
		}
	default:
		return false, errNoProbe
	}
}

// knowsInitialState sends a create request with an invalid initial state and an empty
// configuration. A worker that supports the field names the class
// CreateConnectorRequest.InitialState in its error. An older worker names the unknown
// field (recorded from 3.5 to 4.3). A worker that ignores unknown fields rejects the
// configuration.
func (c *Client) knowsInitialState(ctx context.Context, name string) (bool, error) {
	err := c.do(ctx, request{
		method: http.MethodPost, path: []string{"connectors"}, connector: name,
		body: createBody{Name: name, Config: map[string]string{}, InitialState: "NONE_SUCH"},
	})
	e, ok := errors.AsType[*Error](err)
	switch {
	case ok && e.Code != 0 && strings.Contains(e.Message, "InitialState.NONE_SUCH"):
		return true, nil
	case ok && e.Code != 0 && (strings.Contains(e.Message, `Unrecognized field "initial_state"`) || strings.Contains(e.Message, "contains no connector type")):
		return false, nil
	default:
		return false, unclear(name, err)
	}
}

func unclear(name string, err error) error {
	if err == nil {
		return fmt.Errorf("the worker accepted a probe request that should have failed: check whether connector %q was created by mistake", name)
	}
	return fmt.Errorf("the worker's response to the probe is inconclusive: %w", err)
}

package connectrest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Config is a connector's configuration as the worker stores it: a flat map of strings
// that includes the key "name". Config provider references such as
// ${file:/run/secrets/mm2:password} are not resolved. Keys that begin with "__internal."
// belong to the worker, and are left out of its responses.
//
// When a Config is printed, logged or written as JSON, it appears as [Config.Redacted].
// Convert it to a map[string]string to get the real values. Calls that send a Config
// reject a redacted one, because the worker would store the redaction mark.
type Config map[string]string

// checkValues rejects a redacted configuration.
func (c Config) checkValues() error {
	for k, v := range c {
		if strings.Contains(v, offsetmap.SecretMark) {
			return fmt.Errorf("the value of %s is redacted: it contains %s", k, offsetmap.SecretMark)
		}
	}
	return nil
}

// Redacted returns a copy without secrets: see [offsetmap.RedactConfig].
func (c Config) Redacted() Config {
	if c == nil {
		return nil
	}
	return offsetmap.RedactConfig(c)
}

// quotedText matches the quoted parts of a value such as sasl.jaas.config. An error
// message may echo just one such part.
var quotedText = regexp.MustCompile(`"([^"]*)"`)

// secrets returns the values that Redacted hides, in the forms that a worker may echo.
// It skips values such as "true", because redacting them would make messages
// unreadable.
func (c Config) secrets() []string {
	var s []string
	for k, v := range c {
		if !offsetmap.IsSecretSetting(k) || offsetmap.RedactSetting(k, v) == v || len(v) < 4 || v == "true" || v == "false" {
			continue
		}
		s = append(s, v)
		for _, m := range quotedText.FindAllStringSubmatch(v, -1) {
			if len(m[1]) >= 4 && offsetmap.RedactSetting(k, m[1]) != m[1] {
				s = append(s, m[1])
			}
		}
	}
	return s
}

// Scrub removes from text the values that [Config.Redacted] hides. A worker's errors
// and stack traces may contain them.
func (c Config) Scrub(text string) string { return restapi.NewScrubber(c.secrets()...)(text) }

// String returns the redacted configuration, sorted by key.
func (c Config) String() string {
	var pairs []string
	for k, v := range collect.InOrder(c.Redacted()) {
		pairs = append(pairs, fmt.Sprintf("%s=%q", k, v))
	}
	return "{" + strings.Join(pairs, " ") + "}"
}

// GoString returns the same text as [Config.String].
func (c Config) GoString() string { return c.String() }

// LogValue returns the redacted configuration.
func (c Config) LogValue() slog.Value {
	// A plain map: a Config would be asked for its LogValue again.
	return slog.AnyValue(map[string]string(c.Redacted()))
}

// A CreateRequest describes the connector that [Client.Create] creates. Secrets in
// Config are redacted when the request is printed, logged or written as JSON.
type CreateRequest struct {
	// Name must pass [CheckName]. If Config has the key "name", the two must be equal.
	Name   string `json:"name"`
	Config Config `json:"config"`
	// InitialState is [StateStopped], [StatePaused] or [StateRunning] (Kafka 3.7,
	// KIP-980). If it is empty, the worker starts the connector immediately.
	InitialState State `json:"initial_state,omitempty"`
}

// createBody is the body of POST /connectors.
type createBody struct {
	Name         string            `json:"name"`
	Config       map[string]string `json:"config"`
	InitialState State             `json:"initial_state,omitempty"`
}

// LogValue returns the request with its configuration redacted.
func (r CreateRequest) LogValue() slog.Value {
	return slog.GroupValue(slog.String("name", r.Name), slog.Any("config", r.Config), slog.String("initial_state", string(r.InitialState)))
}

// ReplaceConfig replaces the configuration of an existing connector. A running
// connector restarts. A STOPPED or PAUSED connector keeps its state.
//
// The error is:
//
//   - [ErrNotFound] if the connector does not exist. The update is not sent, because
//     the worker would create and start the connector.
//   - a [*StartedError] if the connector was deleted concurrently and the update
//     recreated it. ReplaceConfig then stops the connector.
//   - [ErrBadRequest], with all validation errors, if the configuration is invalid.
func (c *Client) ReplaceConfig(ctx context.Context, name string, config Config) (ConnectorInfo, error) {
	if err := (CreateRequest{Name: name, Config: config}).check(); err != nil {
		return ConnectorInfo{}, err
	}
	if _, err := c.Connector(ctx, name); err != nil {
		return ConnectorInfo{}, err
	}
	return c.change(ctx, name, request{
		method: http.MethodPut, body: map[string]string(config), secrets: config.secrets(),
	}, func(Config) Config { return named(config, name) }, config)
}

// A ConfigPatch changes some keys of a configuration. Secrets are redacted when the
// patch is printed, logged or written as JSON.
type ConfigPatch struct {
	Set    Config   `json:"set,omitempty"`
	Remove []string `json:"remove,omitempty"`
}

// LogValue returns the patch, redacted.
func (p ConfigPatch) LogValue() slog.Value {
	return slog.GroupValue(slog.Any("set", p.Set), slog.Any("remove", p.Remove))
}

// body returns the request body: the values to set, and null for each removed key.
func (p ConfigPatch) body(name string) (map[string]*string, error) {
	body := make(map[string]*string, len(p.Set)+len(p.Remove))
	for k, v := range p.Set {
		body[k] = &v
	}
	for _, k := range p.Remove {
		if _, ok := body[k]; ok {
			return nil, fmt.Errorf("key %q is set and removed, or removed twice", k)
		}
		body[k] = nil
	}
	if len(body) == 0 {
		return nil, errors.New("the patch changes nothing")
	}
	if to, changed := body["name"]; changed && (to == nil || *to != name) {
		return nil, errors.New("the name cannot be changed")
	}
	return body, p.Set.checkValues()
}

func (p ConfigPatch) apply(to Config) Config {
	out := maps.Clone(to)
	maps.Copy(out, p.Set)
	for _, k := range p.Remove {
		delete(out, k)
	}
	return out
}

// PatchConfig sets and removes keys of a connector's configuration and keeps the other
// keys (Kafka 3.8, KIP-477). It returns [ErrUnsupported] for an older worker. In all
// other respects it behaves like [Client.ReplaceConfig].
func (c *Client) PatchConfig(ctx context.Context, name string, patch ConfigPatch) (ConnectorInfo, error) {
	if err := CheckName(name); err != nil {
		return ConnectorInfo{}, err
	}
	body, err := patch.body(name)
	if err != nil {
		return ConnectorInfo{}, fmt.Errorf("%w: patch of connector %q: %w", ErrBadRequest, name, err)
	}
	if err := c.require(ctx, featurePatchConfig); err != nil {
		return ConnectorInfo{}, err
	}
	return c.change(ctx, name, request{
		method: http.MethodPatch, body: body, secrets: patch.Set.secrets(), needs: featurePatchConfig,
	}, patch.apply, patch.Set)
}

// change sends a configuration change and reads it back if the response is lost. want
// computes the expected configuration from the stored one.
func (c *Client) change(ctx context.Context, name string, r request, want func(Config) Config, config Config) (ConnectorInfo, error) {
	var out ConnectorInfo
	code := 0
	r.out = &out
	r.answered = func(status int) { code = status }
	err := c.settle(ctx, 2, r.on(name, "config"), func(ctx context.Context, _ time.Duration) (err error) {
		code = 0
		if out, err = c.Connector(ctx, name); err != nil {
			return err
		}
		if !maps.Equal(want(out.Config), out.Config) {
			return fmt.Errorf("%w: the stored configuration differs from the one that was sent", errNotSeen)
		}
		return nil
	})
	if err != nil {
		return ConnectorInfo{}, err
	}
	if code == http.StatusCreated {
		return out, c.stopStarted(ctx, CreateRequest{Name: name, Config: config}, Status{Name: name})
	}
	return out, nil
}

// named returns a configuration as the worker stores it.
func named(config Config, name string) Config {
	out := maps.Clone(config)
	out["name"] = name
	return out
}

// MarshalJSON writes the redacted configuration.
func (c Config) MarshalJSON() ([]byte, error) { return json.Marshal(map[string]string(c.Redacted())) }

// UnmarshalJSON reads a configuration in the format that the REST API accepts. Like a
// worker, it converts numbers and booleans to their literal text: 4 becomes "4".
// Objects, arrays and null are invalid as values. The error lists their keys but not
// their values. A JSON null in place of the whole configuration gives a nil Config.
func (c *Config) UnmarshalJSON(b []byte) error {
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(b, &raw); err != nil {
		return fmt.Errorf("configuration of a connector: %w", err)
	}
	if raw == nil {
		*c = nil
		return nil
	}
	read := make(Config, len(raw))
	var errs []error
	for k, v := range collect.InOrder(raw) {
		text := string(v)
		if kind := invalidValues[v[0]]; kind != "" {
			errs = append(errs, fmt.Errorf("configuration of a connector: the value of %q is %s, want a string, a number or a boolean", k, kind))
		} else if v[0] == '"' {
			errs = append(errs, json.Unmarshal(v, &text))
		}
		read[k] = text
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	*c = read
	return nil
}

// invalidValues names the JSON values that a configuration cannot have, by their first byte.
var invalidValues = map[byte]string{'{': "an object", '[': "an array", 'n': "null"}

// storedConfig is a configuration in a worker's answer. A connector may give its
// tasks a null, which reads as empty.
type storedConfig map[string]string

// UnmarshalJSON leaves out the worker's own keys.
func (c *storedConfig) UnmarshalJSON(b []byte) error {
	var read map[string]string
	if err := json.Unmarshal(b, &read); err != nil {
		return err
	}
	restapi.DropWorkerKeys(read)
	*c = read
	return nil
}

// UnmarshalJSON reads a worker's response, in which every configuration value is a
// string. A null value becomes an empty string.
func (c *ConnectorInfo) UnmarshalJSON(b []byte) error {
	type plain ConnectorInfo
	read := struct {
		plain
		Config storedConfig `json:"config"`
	}{}
	if err := json.Unmarshal(b, &read); err != nil {
		return err
	}
	*c = ConnectorInfo(read.plain)
	c.Config = Config(read.Config)
	return nil
}

// UnmarshalJSON reads a worker's response, like [ConnectorInfo.UnmarshalJSON].
func (t *TaskInfo) UnmarshalJSON(b []byte) error {
	type plain TaskInfo
	read := struct {
		plain
		Config storedConfig `json:"config"`
	}{}
	if err := json.Unmarshal(b, &read); err != nil {
		return err
	}
	*t = TaskInfo(read.plain)
	t.Config = Config(read.Config)
	return nil
}

// Validation is the result of [Client.Validate].
type Validation struct {
	// ErrorCount is the total number of errors in all keys. Zero does not prove that
	// the connector will work. For example, the topics of a MirrorSourceConnector are
	// not checked.
	ErrorCount int
	// Keys lists the keys that the connector or the framework defines, in the worker's
	// order. Undefined keys in the configuration are silently omitted.
	Keys []ConfigKey
}

// ConfigKey is one configuration key that a connector class defines. The value that was given
// is left out, since it may be a secret.
type ConfigKey struct {
	Name     string
	Type     string // as Kafka's ConfigDef.Type: STRING, INT, PASSWORD, …
	Required bool
	// Default is nil where the key has none.
	Default *string
	// Errors lists the problems with the value. It is always empty in the result of
	// [Client.PluginConfig].
	Errors []string
}

// keyDefinition is Kafka's ConfigKeyInfo.
type keyDefinition struct {
	Name     string   `json:"name"`
	Type     string   `json:"type"`
	Required bool     `json:"required"`
	Default  *string  `json:"default_value"`
	Errors   []string `json:"-"`
}

// Validate asks the worker to validate a configuration for a connector class, given by
// its full or short name. It creates nothing.
func (c *Client) Validate(ctx context.Context, class string, config Config) (Validation, error) {
	out, err := fetch[validated](ctx, c, request{
		method: http.MethodPut, path: []string{"connector-plugins", class, "config", "validate"}, harmless: true,
		body: map[string]string(config), secrets: config.secrets(), part: class, invalid: checkPart("connector class", class),
	})
	if err != nil {
		return Validation{}, err
	}
	v := Validation{ErrorCount: *out.ErrorCount, Keys: make([]ConfigKey, 0, len(out.Configs))}
	for _, k := range out.Configs {
		key := ConfigKey(k.Definition)
		key.Name = cmp.Or(key.Name, k.Value.Name)
		key.Errors = k.Value.Errors
		v.Keys = append(v.Keys, key)
	}
	return v, nil
}

// validated is the response to a validation (Kafka's ConfigInfos).
type validated struct {
	ErrorCount *int `json:"error_count"`
	Configs    []struct {
		Definition keyDefinition `json:"definition"`
		Value      struct {
			// The definition is missing for a key that the plugin does not define,
			// such as a client override that the worker's policy rejects.
			Name   string   `json:"name"`
			Errors []string `json:"errors"`
		} `json:"value"`
	} `json:"configs"`
}

func (v *validated) check(string) error {
	return missing(v.ErrorCount == nil || v.Configs == nil, "error_count or configs")
}

func (v *validated) clean(scrub func(string) string) {
	for _, k := range v.Configs {
		for i, text := range k.Value.Errors {
			k.Value.Errors[i] = plainText(scrub(text))
		}
	}
}

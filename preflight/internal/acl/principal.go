package acl

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/auth/jaas"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Client is one of the clients that act for the connector.
type Client struct {
	what   string // a description, including its article
	client mm2config.Client
	// worker means that the client inherits the worker's settings, which no API shows,
	// unless the connector overrides them.
	worker bool
}

// The clients of a MirrorSourceConnector (MirrorConnectorConfig), and the clients that the
// worker creates for the connector (Worker.baseProducerConfigs).
var (
	SourceConsumer = Client{what: "the replication consumer", client: mm2config.SourceConsumer}
	SourceAdmin    = Client{what: "the source admin client", client: mm2config.SourceAdmin}
	SourceProducer = Client{what: "the producer of offset-syncs", client: mm2config.SourceSyncsProducer}
	TargetAdmin    = Client{what: "the target admin client", client: mm2config.TargetAdmin}
	TargetProducer = Client{what: "the producer of offset-syncs", client: mm2config.TargetSyncsProducer}
	DataProducer   = Client{what: "the data producer", client: mm2config.DataProducer, worker: true}
	Worker         = Client{what: "the worker", worker: true}
)

// setting returns a client setting and its key. The key is empty if the setting is not set
// under any prefix.
func (of Client) setting(s mm2config.Settings, name string) (value, key string) {
	if key, set := of.client.Key(s.Config, name); set {
		return userfile.Trim(s.Config[key]), key
	}
	return "", ""
}

var errWorkerPrincipal = errors.New("its principal is set in the worker's config file, which no API shows")

// Identify derives a client's principal from the connector's config
// (DefaultKafkaPrincipalBuilder), and returns the key that it came from.
func (of Client) Identify(s mm2config.Settings) (principal, from string, err error) {
	protocol, protocolKey := of.setting(s, "security.protocol")
	mechanism, mechanismKey := of.setting(s, "sasl.mechanism")
	line, jaasKey := of.setting(s, "sasl.jaas.config")
	switch {
	case of.worker && protocolKey == "" && jaasKey == "":
		return "", "", errWorkerPrincipal
	case mm2config.Reference(protocol) != "" || mm2config.Reference(mechanism) != "":
		return "", "", fmt.Errorf("%s or %s refers to a config provider, which only the worker resolves", protocolKey, mechanismKey)
	case !of.worker && protocolKey == "", strings.EqualFold(protocol, "PLAINTEXT"):
		return anonymous, "security.protocol PLAINTEXT", nil // CommonClientConfigs.DEFAULT_SECURITY_PROTOCOL
	case strings.EqualFold(protocol, "SSL"):
		return "", "", fmt.Errorf("%s is SSL, so the principal comes from the client certificate", protocolKey)
	case jaasKey == "" && of.worker:
		return "", "", errWorkerPrincipal
	case jaasKey == "":
		return "", "", fmt.Errorf("%s is %s, but sasl.jaas.config is not set", protocolKey, protocol)
	}
	switch strings.ToUpper(mechanism) {
	case "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512":
	case "":
		if !of.worker {
			return "", "", fmt.Errorf("sasl.mechanism is not set and defaults to GSSAPI, so the principal comes from Kerberos and not from %s", jaasKey)
		}
	default:
		return "", "", fmt.Errorf("%s is %s, so the principal cannot be read from %s", mechanismKey, mechanism, jaasKey)
	}
	user, err := jaasUser(line)
	if err != nil {
		return "", "", fmt.Errorf("%s: %w", jaasKey, err)
	}
	return "User:" + user, jaasKey, nil
}

// providerReference matches a config provider reference (ConfigTransformer.DEFAULT_PATTERN). The
// worker replaces it before the JAAS config is parsed, so it may be unquoted.
var providerReference = regexp.MustCompile(`\$\{[^}]*:[^}]*\}`)

// jaasUser returns the user name in a PLAIN or SCRAM JAAS config (JaasConfig). Its errors
// never quote the config.
func jaasUser(line string) (string, error) {
	if strings.Contains(line, offsetmap.SecretMark) {
		return "", errors.New("its value is redacted")
	}
	const standIn = "$_$" // a placeholder, padded to the reference's length because errors give character positions
	login, err := jaas.Parse(providerReference.ReplaceAllStringFunc(line, func(ref string) string {
		return standIn + strings.Repeat("_", len(ref)-len(standIn))
	}))
	switch user := login.Options["username"]; {
	case err != nil:
		return "", err
	case login.Name() != "PlainLoginModule" && login.Name() != "ScramLoginModule":
		return "", errors.New("it uses neither PlainLoginModule nor ScramLoginModule")
	case strings.EqualFold(login.Options["tokenauth"], "true"):
		return "", errors.New("it uses a delegation token, which does not name its owner")
	case user == "":
		return "", errors.New("it has no username")
	case strings.Contains(user, standIn):
		return "", errors.New("its username refers to a config provider, which only the worker resolves")
	default:
		return user, nil
	}
}

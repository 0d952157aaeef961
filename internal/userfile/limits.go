package userfile

// The size limits of all inputs. Each is well above real use. docs/configuration.md lists them.
var (
	// ConfigFile fits a connector that names 50,000 topics several times over.
	ConfigFile = Limit{"a configuration file", 8 << 20}

	// CredentialFile far exceeds a bundle of all public CAs, or a ticket cache for a thousand hosts.
	CredentialFile = Limit{"a credential file", 16 << 20}
)

// ConfigValues limits the values and lines of a YAML or JSON [ConfigFile], which take far more
// memory than bytes.
const ConfigValues = 500_000

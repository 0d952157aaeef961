package userfile

// The size limits of all inputs. Each is well above real use. docs/limits.md lists them.
var (
	// ConfigFile fits a connector that names 50,000 topics several times over.
	ConfigFile = Limit{"a configuration file", 8 << 20}

	// CredentialFile far exceeds a bundle of all public CAs, or a ticket cache for a thousand hosts.
	CredentialFile = Limit{"a credential file", 16 << 20}

	// OffsetsExport has room for about a million partitions.
	OffsetsExport = Limit{"an export of offsets", 64 << 20}

	// StateFile applies to the plan, the journal, a proof and every other file that the program
	// stores. A plan of 100,000 partitions has about 60 MB, and so do its proof and its report.
	StateFile = Limit{"a file of the state directory", 512 << 20}

	// EvidenceArchive holds several files of a state directory.
	EvidenceArchive = Limit{"an evidence archive", 2 << 30}
)

// ConfigValues limits the values and lines of a YAML or JSON [ConfigFile], which take far more
// memory than bytes.
const ConfigValues = 250_000

// PropertyKeys limits the distinct keys of a properties file.
const PropertyKeys = 50_000

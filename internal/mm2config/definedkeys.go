package mm2config

import (
	"slices"
	"strings"
)

// DefinedKeys holds the keys that MirrorSourceConnector and its Kafka clients read.
type DefinedKeys struct {
	Version   Release
	Worker    map[string]bool   // the keys that the worker's plugin defines; nil if it was not queried
	WorkerErr error             // why the request to the worker failed, if it did
	Source    map[string][]Span // what any version of the connector defines
	Clients   map[Definition]map[string]Span
}

// KeysOf returns the keys of the built-in tables. An unknown version has the keys of all versions.
func KeysOf(v Release) DefinedKeys {
	d := DefinedKeys{Version: v, Source: map[string][]Span{}, Clients: Names()}
	for _, k := range Source() {
		d.Source[k.Name] = append(d.Source[k.Name], k.Span)
	}
	return d
}

// ClientPrefix is a key prefix under which settings are passed to a client
// (MirrorConnectorConfig, ConnectorConfig.CONNECTOR_CLIENT_PRODUCER_OVERRIDES_PREFIX).
type ClientPrefix struct {
	Prefix string
	Of     Definition
}

// clientPrefixes lists the prefixes.
var clientPrefixes = []ClientPrefix{
	{"source.consumer.", Consumer},
	{"consumer.", Consumer},
	{ProducerPrefix, Producer},
	{"source.admin.", Admin},
	{"target.admin.", Admin},
	{"admin.override.", Admin},
	{"admin.", Admin},
	{"source.cluster.", Admin}, // config/unread-prefix reports the other unread keys
	{"target.cluster.", Admin},
}

// ownPrefixes are the prefixes of keys that are read by a class named in the config. The
// connector's definition does not list those keys.
var ownPrefixes = []string{"key.converter.", "value.converter.", "header.converter.", "transforms.", "predicates.", "topic.creation.", "config.providers."}

// Has reports whether the connector itself reads a key.
func (d DefinedKeys) Has(key string) bool {
	if d.Worker != nil {
		return d.Worker[key]
	}
	return d.inVersion(key)
}

func (d DefinedKeys) inVersion(key string) bool {
	return slices.ContainsFunc(d.Source[key], func(s Span) bool { return s.Holds(d.Version) })
}

// EverHad reports whether any version of the connector has a key.
func (d DefinedKeys) EverHad(key string) bool { return len(d.Source[key]) > 0 }

// ClientSetting returns the client setting that a key names, and false if the key has none of
// the prefixes of a client.
func ClientSetting(key string) (p ClientPrefix, name string, ok bool) {
	for _, p := range clientPrefixes {
		if name, ok := strings.CutPrefix(key, p.Prefix); ok {
			return p, name, true
		}
	}
	return ClientPrefix{}, "", false
}

// ClientHas reports whether a client of the version has a setting.
func (d DefinedKeys) ClientHas(of Definition, name string) bool {
	s, known := d.Clients[of][name]
	return known && s.Holds(d.Version)
}

// OwnKey reports whether a key belongs to a class that the config names.
func OwnKey(key string) bool {
	return slices.ContainsFunc(ownPrefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// Origin describes the source of the key definitions, for the text of a finding.
func (d DefinedKeys) Origin() string {
	newest := Newest()
	switch {
	case d.Worker != nil:
		return "according to the worker's plugin"
	case !d.Version.Known():
		return "in any version up to " + newest.String()
	case d.Version.AtLeast(newest[0], newest[1]+1):
		return "as of " + newest.String() + ", the newest version whose keys this program knows"
	default:
		return "in MirrorMaker 2 " + d.Version.String()
	}
}

// MissingInVersion reports whether the MirrorMaker 2 version is known and lacks a config key that other
// versions have.
func (d DefinedKeys) MissingInVersion(key string) bool { return d.Version.Known() && !d.inVersion(key) }

// Bounds returns the version that added a key, and the version that removed it.
func (d DefinedKeys) Bounds(key string) (since, until Version) {
	spans := d.Source[key]
	return spans[0].Since, spans[len(spans)-1].Until
}

package preflight

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/jaas"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The ACL wildcards for any name, host or user (StandardAuthorizerData).
const (
	aclAny       = "*"
	aclAnyone    = "User:*"
	aclAnonymous = "User:ANONYMOUS" // the principal of an unauthenticated connection (KafkaPrincipal)
)

// action is an operation on one resource, which is identified by its full name.
type action struct {
	kind kmsg.ACLResourceType
	name string
	op   kmsg.ACLOperation
}

// permit is the decision of a cluster's ACLs for one action.
type permit struct {
	// The sorted hosts from which the action is allowed and refused. aclAny represents
	// all hosts that no ACL names.
	allowed, refused []string
	// deny is an ACL that denies the action, if there is one.
	deny *kadm.DescribedACL
	// bare means that the resource has no ACL. Then allow.everyone.if.no.acl.found
	// decides, and its default is to deny.
	bare bool
}

func (p permit) allowedFromAllHosts() bool { return len(p.refused) == 0 }
func (p permit) refusedFromAllHosts() bool { return len(p.allowed) == 0 }

// acls indexes a cluster's ACLs the way its brokers look them up.
type acls struct {
	all  aclTable            // the ACLs of all principals
	user map[string]aclTable // by principal: its own ACLs and the wildcard ACLs
	list []kadm.DescribedACL
}

// aclTable finds the ACLs on a resource: those on its name, those on every name, and
// those on a prefix.
type aclTable struct {
	literal  map[aclResource][]kadm.DescribedACL
	prefixed map[kmsg.ACLResourceType][]kadm.DescribedACL
}

type aclResource struct {
	kind kmsg.ACLResourceType
	name string
}

func newACLs(list []kadm.DescribedACL) *acls {
	everybody := func(kadm.DescribedACL) bool { return true }
	return &acls{all: newACLTable(list, everybody), user: map[string]aclTable{}, list: list}
}

func newACLTable(list []kadm.DescribedACL, of func(kadm.DescribedACL) bool) aclTable {
	t := aclTable{literal: map[aclResource][]kadm.DescribedACL{}, prefixed: map[kmsg.ACLResourceType][]kadm.DescribedACL{}}
	for _, a := range list {
		switch {
		case !of(a):
		case a.Pattern == kadm.ACLPatternLiteral:
			at := aclResource{a.Type, a.Name}
			t.literal[at] = append(t.literal[at], a)
		case a.Pattern == kadm.ACLPatternPrefixed:
			t.prefixed[a.Type] = append(t.prefixed[a.Type], a)
		}
	}
	return t
}

// on returns the ACLs on a resource.
func (t aclTable) on(kind kmsg.ACLResourceType, name string) []kadm.DescribedACL {
	out := slices.Clone(t.literal[aclResource{kind, name}])
	if name != aclAny {
		out = append(out, t.literal[aclResource{kind, aclAny}]...)
	}
	for _, a := range t.prefixed[kind] {
		if strings.HasPrefix(name, a.Name) {
			out = append(out, a)
		}
	}
	return out
}

// permits returns the hosts from which a principal, such as "User:mm2", may perform an action.
// It follows StandardAuthorizer and the older AclAuthorizer: one DENY overrides every ALLOW,
// and an action with neither is denied. Super users do not appear in ACLs.
func (a *acls) permits(principal string, do action) permit {
	table, known := a.user[principal]
	if !known {
		table = newACLTable(a.list, func(one kadm.DescribedACL) bool { return one.Principal == principal || one.Principal == aclAnyone })
		a.user[principal] = table
	}
	p := permit{bare: len(a.all.on(do.kind, do.name)) == 0}
	matching := slices.DeleteFunc(table.on(do.kind, do.name), func(one kadm.DescribedACL) bool { return !covers(one, do.op) })
	hosts := []string{aclAny}
	for _, one := range matching {
		hosts = append(hosts, one.Host)
	}
	for _, host := range sortedUnique(hosts) {
		allow := false
		var deny *kadm.DescribedACL
		for i, one := range matching {
			switch {
			case one.Host != aclAny && one.Host != host:
			case one.Permission == kmsg.ACLPermissionTypeAllow:
				allow = true
			default: // any other permission type counts as a denial
				deny = &matching[i]
			}
		}
		if allow && deny == nil {
			p.allowed = append(p.allowed, host)
			continue
		}
		p.refused = append(p.refused, host)
		if deny != nil {
			p.deny = deny
		}
	}
	return p
}

// covers reports whether an ACL applies to an operation. Allowing Read, Write, Delete or
// Alter implies Describe, and allowing AlterConfigs implies DescribeConfigs. A denial
// applies only to its own operation.
func covers(a kadm.DescribedACL, op kmsg.ACLOperation) bool {
	if a.Operation == kmsg.ACLOperationAll || a.Operation == op {
		return true
	}
	if a.Permission != kmsg.ACLPermissionTypeAllow {
		return false
	}
	switch op {
	case kmsg.ACLOperationDescribe:
		return slices.Contains([]kmsg.ACLOperation{kmsg.ACLOperationRead, kmsg.ACLOperationWrite, kmsg.ACLOperationDelete, kmsg.ACLOperationAlter}, a.Operation)
	case kmsg.ACLOperationDescribeConfigs:
		return a.Operation == kmsg.ACLOperationAlterConfigs
	default:
		return false
	}
}

// Principals holds the configured principals of the connector's and the worker's clients,
// in the form TYPE:NAME, such as User:mm2 (KafkaPrincipal). If a field is empty, the
// principal is derived from the connector's config, if possible.
type Principals struct {
	Source, Target string
}

// Check returns an error for a principal that has no type or no name.
func (p Principals) Check() error {
	var errs []error
	for _, one := range []struct{ side, name string }{{"source", p.Source}, {"target", p.Target}} {
		kind, name, found := strings.Cut(one.name, ":")
		if one.name != "" && (!found || kind == "" || name == "") {
			errs = append(errs, fmt.Errorf("the principal on the %s is %q, which is not TYPE:NAME, such as User:mm2", one.side, one.name))
		}
	}
	return errors.Join(errs...)
}

// clientOf is one of the clients that act for the connector.
type clientOf struct {
	what   string // a description, including its article
	client mm2config.Client
	// worker means that the client inherits the worker's settings, which no API shows,
	// unless the connector overrides them.
	worker bool
}

// The clients of a MirrorSourceConnector (MirrorConnectorConfig), and the clients that the
// worker creates for the connector (Worker.baseProducerConfigs).
var (
	sourceConsumer = clientOf{what: "the replication consumer", client: mm2config.SourceConsumer}
	sourceAdmin    = clientOf{what: "the source admin client", client: mm2config.SourceAdmin}
	sourceProducer = clientOf{what: "the producer of offset-syncs", client: mm2config.SourceSyncsProducer}
	targetAdmin    = clientOf{what: "the target admin client", client: mm2config.TargetAdmin}
	targetProducer = clientOf{what: "the producer of offset-syncs", client: mm2config.TargetSyncsProducer}
	dataProducer   = clientOf{what: "the data producer", client: mm2config.DataProducer, worker: true}
	workerClient   = clientOf{what: "the worker", worker: true}
)

// setting returns a client setting and its key. The key is empty if the setting is not set
// under any prefix.
func (of clientOf) setting(s mm2config.Settings, name string) (value, key string) {
	if key, set := of.client.Key(s.Config, name); set {
		return userfile.Trim(s.Config[key]), key
	}
	return "", ""
}

var errWorkerPrincipal = errors.New("its principal is set in the worker's config file, which no API shows")

// identify derives a client's principal from the connector's config
// (DefaultKafkaPrincipalBuilder), and returns the key that it came from.
func (of clientOf) identify(s mm2config.Settings) (principal, from string, err error) {
	protocol, protocolKey := of.setting(s, "security.protocol")
	mechanism, mechanismKey := of.setting(s, "sasl.mechanism")
	line, jaasKey := of.setting(s, "sasl.jaas.config")
	switch {
	case of.worker && protocolKey == "" && jaasKey == "":
		return "", "", errWorkerPrincipal
	case mm2config.Reference(protocol) != "" || mm2config.Reference(mechanism) != "":
		return "", "", fmt.Errorf("%s or %s refers to a config provider, which only the worker resolves", protocolKey, mechanismKey)
	case !of.worker && protocolKey == "", strings.EqualFold(protocol, "PLAINTEXT"):
		return aclAnonymous, "security.protocol PLAINTEXT", nil // CommonClientConfigs.DEFAULT_SECURITY_PROTOCOL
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

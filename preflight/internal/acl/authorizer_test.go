package acl

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

const (
	topicACL = kmsg.ACLResourceTypeTopic
	allow    = kmsg.ACLPermissionTypeAllow
	deny     = kmsg.ACLPermissionTypeDeny
	literal  = kadm.ACLPatternLiteral
	prefixed = kadm.ACLPatternPrefixed
)

func one(permission kmsg.ACLPermissionType, principal, host string, op kmsg.ACLOperation, pattern kadm.ACLPattern, name string) kadm.DescribedACL {
	return kadm.DescribedACL{Principal: principal, Host: host, Type: topicACL, Name: name, Pattern: pattern, Operation: op, Permission: permission}
}

func TestACLsPermitWhatKafkasAuthorizersPermit(t *testing.T) {
	t.Parallel()
	const me, read, describe, write = "User:mm2", kadm.OpRead, kadm.OpDescribe, kadm.OpWrite
	orders := func(op kmsg.ACLOperation) Action { return Action{topicACL, "orders", op} }
	for name, c := range map[string]struct {
		acls             []kadm.DescribedACL
		do               Action
		allowed, refused string
		bare             bool
	}{
		"no ACL":                                      {do: orders(read), refused: "*", bare: true},
		"its own":                                     {[]kadm.DescribedACL{one(allow, me, "*", read, literal, "orders")}, orders(read), "*", "", false},
		"that of another":                             {[]kadm.DescribedACL{one(allow, "User:mm", "*", read, literal, "orders")}, orders(read), "", "*", false},
		"that of another type of principal":           {[]kadm.DescribedACL{one(allow, "Group:mm2", "*", read, literal, "orders")}, orders(read), "", "*", false},
		"everybody's":                                 {[]kadm.DescribedACL{one(allow, "User:*", "*", read, literal, "orders")}, orders(read), "*", "", false},
		"of every name":                               {[]kadm.DescribedACL{one(allow, me, "*", read, literal, "*")}, orders(read), "*", "", false},
		"of a prefix":                                 {[]kadm.DescribedACL{one(allow, me, "*", read, prefixed, "ord")}, orders(read), "*", "", false},
		"of a prefix that is the name":                {[]kadm.DescribedACL{one(allow, me, "*", read, prefixed, "orders")}, orders(read), "*", "", false},
		"of a longer prefix":                          {[]kadm.DescribedACL{one(allow, me, "*", read, prefixed, "orders-")}, orders(read), "", "*", true},
		"of a name that is a prefix":                  {[]kadm.DescribedACL{one(allow, me, "*", read, literal, "ord")}, orders(read), "", "*", true},
		"of another type of resource":                 {[]kadm.DescribedACL{{Principal: me, Host: "*", Type: kmsg.ACLResourceTypeGroup, Name: "orders", Pattern: literal, Operation: read, Permission: allow}}, orders(read), "", "*", true},
		"a prefix * is no wildcard":                   {[]kadm.DescribedACL{one(allow, me, "*", read, prefixed, "*")}, orders(read), "", "*", true},
		"all operations":                              {[]kadm.DescribedACL{one(allow, me, "*", kadm.OpAll, literal, "orders")}, orders(write), "*", "", false},
		"reading describes":                           {[]kadm.DescribedACL{one(allow, me, "*", read, literal, "orders")}, orders(describe), "*", "", false},
		"describing reads nothing":                    {[]kadm.DescribedACL{one(allow, me, "*", describe, literal, "orders")}, orders(read), "", "*", false},
		"creating does not describe":                  {[]kadm.DescribedACL{one(allow, me, "*", kadm.OpCreate, literal, "orders")}, orders(describe), "", "*", false},
		"altering configs describes them":             {[]kadm.DescribedACL{one(allow, me, "*", kadm.OpAlterConfigs, literal, "orders")}, orders(kadm.OpDescribeConfigs), "*", "", false},
		"altering configs does not describe":          {[]kadm.DescribedACL{one(allow, me, "*", kadm.OpAlterConfigs, literal, "orders")}, orders(describe), "", "*", false},
		"a denial outweighs":                          {[]kadm.DescribedACL{one(deny, me, "*", read, literal, "orders"), one(allow, me, "*", kadm.OpAll, literal, "orders")}, orders(read), "", "*", false},
		"a denial on a prefix outweighs":              {[]kadm.DescribedACL{one(allow, me, "*", read, literal, "orders"), one(deny, "User:*", "*", kadm.OpAll, prefixed, "o")}, orders(read), "", "*", false},
		"a denial to read does not deny to describe":  {[]kadm.DescribedACL{one(allow, me, "*", write, literal, "orders"), one(deny, me, "*", read, literal, "orders")}, orders(describe), "*", "", false},
		"a denial to everybody else's type":           {[]kadm.DescribedACL{one(allow, me, "*", read, literal, "orders"), one(deny, "Group:*", "*", read, literal, "orders")}, orders(read), "*", "", false},
		"from one host":                               {[]kadm.DescribedACL{one(allow, me, "10.0.0.1", read, literal, "orders")}, orders(read), "10.0.0.1", "*", false},
		"denied from one host":                        {[]kadm.DescribedACL{one(allow, me, "*", read, literal, "orders"), one(deny, me, "10.0.0.1", read, literal, "orders")}, orders(read), "*", "10.0.0.1", false},
		"from one host, denied from another":          {[]kadm.DescribedACL{one(allow, me, "10.0.0.1", read, literal, "orders"), one(deny, me, "10.0.0.2", read, literal, "orders")}, orders(read), "10.0.0.1", "* 10.0.0.2", false},
		"from one host, for which another one denies": {[]kadm.DescribedACL{one(allow, me, "10.0.0.1", read, literal, "orders"), one(deny, me, "10.0.0.1", read, prefixed, "")}, orders(read), "", "* 10.0.0.1", false},
	} {
		p := New(c.acls).Permits(me, c.do)
		if got := strings.Join(p.Allowed, " "); got != c.allowed {
			t.Errorf("%s: allowed from %q, want %q", name, got, c.allowed)
		}
		if got := strings.Join(p.Refused, " "); got != c.refused {
			t.Errorf("%s: refused from %q, want %q", name, got, c.refused)
		}
		if p.bare != c.bare {
			t.Errorf("%s: bare is %t", name, p.bare)
		}
	}
}

// authorize is StandardAuthorizer's decision, ACL by ACL, for one host.
func authorize(all []kadm.DescribedACL, principal, host string, do Action) bool {
	implied := map[kmsg.ACLOperation][]kmsg.ACLOperation{
		kadm.OpDescribe:        {kadm.OpDescribe, kadm.OpRead, kadm.OpWrite, kadm.OpDelete, kadm.OpAlter},
		kadm.OpDescribeConfigs: {kadm.OpDescribeConfigs, kadm.OpAlterConfigs},
	}
	allowed := false
	for _, a := range all {
		onName := a.Pattern == literal && (a.Name == do.Name || a.Name == "*") || a.Pattern == prefixed && len(a.Name) <= len(do.Name) && do.Name[:len(a.Name)] == a.Name
		if a.Type != do.Kind || !onName || a.Principal != principal && a.Principal != "User:*" || a.Host != "*" && a.Host != host {
			continue
		}
		switch {
		case a.Permission == deny:
			if a.Operation == do.Op || a.Operation == kadm.OpAll {
				return false
			}
		case a.Operation == do.Op || a.Operation == kadm.OpAll || slices.Contains(implied[do.Op], a.Operation):
			allowed = true
		}
	}
	return allowed
}

func TestACLsPermitAsOneByOneForEveryHost(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		kinds := rapid.SampledFrom([]kmsg.ACLResourceType{topicACL, kmsg.ACLResourceTypeGroup})
		names := rapid.SampledFrom([]string{"a", "ab", "abc", "b", "*"})
		principals := rapid.SampledFrom([]string{"User:me", "User:*", "User:you"})
		ops := rapid.SampledFrom([]kmsg.ACLOperation{kadm.OpAll, kadm.OpRead, kadm.OpWrite, kadm.OpDescribe, kadm.OpAlterConfigs, kadm.OpDescribeConfigs, kadm.OpCreate})
		var all []kadm.DescribedACL
		for range rapid.IntRange(0, 8).Draw(t, "acls") {
			all = append(all, kadm.DescribedACL{
				Principal: principals.Draw(t, "principal"), Host: rapid.SampledFrom([]string{"*", "1", "2"}).Draw(t, "host"),
				Type: kinds.Draw(t, "kind"), Name: names.Draw(t, "name"), Pattern: rapid.SampledFrom([]kadm.ACLPattern{literal, prefixed}).Draw(t, "pattern"),
				Operation: ops.Draw(t, "operation"), Permission: rapid.SampledFrom([]kmsg.ACLPermissionType{allow, deny}).Draw(t, "permission"),
			})
		}
		do := Action{kinds.Draw(t, "of kind"), rapid.SampledFrom([]string{"a", "ab", "abc", "abcd", "b", "c"}).Draw(t, "of name"), ops.Filter(func(op kmsg.ACLOperation) bool { return op != kadm.OpAll }).Draw(t, "do")}
		p := New(all).Permits("User:me", do)
		for _, host := range []string{"1", "2", "3"} { // no ACL names the last
			at := host
			if !slices.Contains(p.Allowed, host) && !slices.Contains(p.Refused, host) {
				at = Any
			}
			want := authorize(all, "User:me", host, do)
			if got := slices.Contains(p.Allowed, at); got != want || slices.Contains(p.Refused, at) == got {
				t.Fatalf("from %s it is %t, want %t: %+v", host, got, want, p)
			}
		}
		if p.refusedFromAllHosts() && p.deny != nil && p.deny.Permission != deny {
			t.Fatalf("%+v denies", p.deny)
		}
	})
}

func TestAClientsPrincipalComesFromItsConfig(t *testing.T) {
	t.Parallel()
	const jaas, plain = "org.apache.kafka.common.security.plain.PlainLoginModule required ", `username="mm2" password="secret";`
	for name, c := range map[string]struct {
		of     Client
		config map[string]string
		want   string // the principal, or what the error says
	}{
		"no login":                       {SourceConsumer, nil, "User:ANONYMOUS"},
		"plaintext by name":              {TargetAdmin, map[string]string{"target.cluster.security.protocol": "plaintext"}, "User:ANONYMOUS"},
		"a line that is not used":        {SourceConsumer, map[string]string{"source.cluster.sasl.jaas.config": jaas + plain}, "User:ANONYMOUS"},
		"a certificate":                  {SourceConsumer, map[string]string{"source.cluster.security.protocol": "SSL"}, "source.cluster.security.protocol is SSL, so the principal comes from the client certificate"},
		"PLAIN":                          {SourceConsumer, map[string]string{"source.cluster.security.protocol": "SASL_SSL", "source.cluster.sasl.mechanism": "PLAIN", "source.cluster.sasl.jaas.config": jaas + plain}, "User:mm2"},
		"the consumer's own":             {SourceConsumer, map[string]string{"source.cluster.security.protocol": "SASL_SSL", "source.cluster.sasl.mechanism": "PLAIN", "source.cluster.sasl.jaas.config": jaas + plain, "source.consumer.sasl.jaas.config": jaas + `username=reader password=x;`}, "User:reader"},
		"not the consumer's":             {SourceAdmin, map[string]string{"source.cluster.security.protocol": "SASL_SSL", "source.cluster.sasl.mechanism": "PLAIN", "source.cluster.sasl.jaas.config": jaas + plain, "source.consumer.sasl.jaas.config": jaas + `username=reader password=x;`}, "User:mm2"},
		"SCRAM":                          {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_PLAINTEXT", "admin.sasl.mechanism": "scram-sha-512", "admin.sasl.jaas.config": "ScramLoginModule required password=\"a=b;\" username='m\\'m 2';"}, "User:m'm 2"},
		"a token":                        {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_PLAINTEXT", "admin.sasl.mechanism": "SCRAM-SHA-512", "admin.sasl.jaas.config": `ScramLoginModule required username="id" password="x" tokenauth="true";`}, "delegation token"},
		"Kerberos by default":            {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_PLAINTEXT", "admin.sasl.jaas.config": jaas + plain}, "GSSAPI"},
		"another mechanism":              {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_SSL", "admin.sasl.mechanism": "OAUTHBEARER", "admin.sasl.jaas.config": jaas + plain}, "admin.sasl.mechanism is OAUTHBEARER"},
		"no line":                        {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_SSL", "admin.sasl.mechanism": "PLAIN"}, "sasl.jaas.config is not set"},
		"a password by reference":        {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_SSL", "admin.sasl.mechanism": "PLAIN", "admin.sasl.jaas.config": jaas + `username="mm2" password="${file:/run/s:p}";`}, "User:mm2"},
		"a user by reference":            {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_SSL", "admin.sasl.mechanism": "PLAIN", "admin.sasl.jaas.config": jaas + `username="${env:U}" password="x";`}, "refers to a config provider"},
		"the whole line by reference":    {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_SSL", "admin.sasl.mechanism": "PLAIN", "admin.sasl.jaas.config": "${file:/run/s:jaas}"}, `does not end with ";"`},
		"the protocol by reference":      {TargetAdmin, map[string]string{"admin.security.protocol": "${env:P}"}, "refers to a config provider"},
		"a redacted line":                {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_SSL", "admin.sasl.mechanism": "PLAIN", "admin.sasl.jaas.config": "<secret>"}, "redacted"},
		"another module":                 {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_SSL", "admin.sasl.mechanism": "PLAIN", "admin.sasl.jaas.config": `com.example.Login required username="mm2";`}, "neither PlainLoginModule"},
		"no username":                    {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_SSL", "admin.sasl.mechanism": "PLAIN", "admin.sasl.jaas.config": jaas + `password="x";`}, "no username"},
		"an open quote":                  {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_SSL", "admin.sasl.mechanism": "PLAIN", "admin.sasl.jaas.config": jaas + `username="mm2`}, "a quote is not closed"},
		"no key and value":               {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_SSL", "admin.sasl.mechanism": "PLAIN", "admin.sasl.jaas.config": jaas + `username "mm2" "x";`}, `KEY="VALUE"`},
		"the worker's producer":          {DataProducer, map[string]string{"target.cluster.security.protocol": "PLAINTEXT"}, "no API shows"},
		"a producer with a line":         {DataProducer, map[string]string{"producer.override.sasl.jaas.config": jaas + plain}, "User:mm2"},
		"a producer with a protocol":     {DataProducer, map[string]string{"producer.override.security.protocol": "SASL_SSL"}, "no API shows"},
		"a producer without a login":     {DataProducer, map[string]string{"producer.override.security.protocol": "PLAINTEXT"}, "User:ANONYMOUS"},
		"the worker":                     {Worker, map[string]string{"security.protocol": "PLAINTEXT"}, "no API shows"},
		"a name with what a shell takes": {TargetAdmin, map[string]string{"admin.security.protocol": "SASL_SSL", "admin.sasl.mechanism": "PLAIN", "admin.sasl.jaas.config": jaas + `username="$(id)";`}, "User:$(id)"},
	} {
		principal, _, err := c.of.Identify(mm2config.Settings{Config: c.config})
		if err != nil {
			principal = err.Error()
			if strings.Contains(principal, "secret\"") || strings.Contains(principal, "mm2") {
				t.Errorf("%s: the line is repeated: %s", name, principal)
			}
		}
		if !strings.Contains(principal, c.want) || err == nil && principal != c.want {
			t.Errorf("%s: %q, want %q", name, principal, c.want)
		}
	}
}

func TestTheUserOfALogin(t *testing.T) {
	const plain = "org.apache.kafka.common.security.plain.PlainLoginModule"
	for name, c := range map[string]struct{ line, user, err string }{
		"plain":                       {plain + ` required username="me" password="x";`, "me", ""},
		"scram, in single quotes":     {`ScramLoginModule required password='x' username='me';`, "me", ""},
		"an escaped quote":            {plain + ` required username="m\"e" password="x";`, `m"e`, ""},
		"nothing but the module":      {plain + ` required;`, "", "it has no username"},
		"a name without a value":      {plain + ` required username=;`, "", "a value is expected"},
		"an empty name":               {plain + ` required username="" password="x";`, "", "it has no username"},
		"no flag":                     {plain + `;`, "", "a control flag"},
		"another module":              {`com.sun.security.auth.module.Krb5LoginModule required username="me";`, "", "it uses neither"},
		"a module whose name is more": {`NotPlainLoginModule required username="me";`, "", "it uses neither"},
		"no end":                      {plain + ` required username="me" password="x"`, "", `the JAAS config does not end with ";"`},
		"a quote without an end":      {plain + ` required username="me`, "", "a quote is not closed"},
		"a backslash at the end":      {plain + ` required username="me\`, "", "a quote is not closed"},
		"no equals sign":              {plain + ` required username "me" password;`, "", `written as KEY="VALUE"`},
		"a delegation token":          {`ScramLoginModule required username="id" password="x" tokenauth="true";`, "", "it uses a delegation token"},
		"a reference without quotes":  {plain + ` required username=me password=${file:/run/s:p};`, "me", ""},
		"a fault behind a reference":  {`M required a=${env:A} =;`, "", "character 23:"},
		"a name in a comment":         {plain + ` required username="me" /* username="old" */;`, "me", ""},
		"a reference":                 {plain + ` required username="${env:USER}" password="x";`, "", "refers to a config provider"},
	} {
		user, err := jaasUser(c.line)
		if user != c.user || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: %q, %v; want %q, %q", name, user, err, c.user, c.err)
		}
	}
}

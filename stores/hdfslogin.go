package stores

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/auth/krb5"
)

const keyNameNodePrincipal = "dfs.namenode.kerberos.principal"

// hdfsLogin reads the variables that Hadoop's UserGroupInformation reads.
func hdfsLogin(getenv func(string) string) (*krb5.Login, error) {
	conf, err := krb5.ReadConf(cmp.Or(getenv("KRB5_CONFIG"), "/etc/krb5.conf"))
	if err != nil {
		return nil, fmt.Errorf("the cluster uses Kerberos, which needs a krb5.conf at the path in KRB5_CONFIG or else at /etc/krb5.conf: %w", err)
	}
	login := &krb5.Login{Conf: conf, Now: time.Now, Keytab: strings.TrimPrefix(getenv("KRB5KEYTAB"), "FILE:"), Settings: krb5.Settings{
		Principal: "the HDFS user", Keytab: "the keytab in KRB5KEYTAB", Cache: "without KRB5KEYTAB and KRB5PRINCIPAL, HDFS",
		Service: "check " + keyNameNodePrincipal + " and the reverse DNS entry of the NameNode; _HOST must become the host name in the NameNode's principal",
	}}
	if name, realm, _ := strings.Cut(getenv("KRB5PRINCIPAL"), "@"); name != "" {
		login.User = krb5.Principal{Name: name, Realm: cmp.Or(realm, conf.DefaultRealm())}
	}
	if login.Keytab != "" {
		if login.User.Name == "" {
			return nil, errors.New("KRB5KEYTAB needs KRB5PRINCIPAL, as NAME@REALM")
		}
		if _, err := os.Stat(login.Keytab); err != nil {
			return nil, errors.New("KRB5KEYTAB is not the path of a file (its text is withheld, since it may be the keytab itself)")
		}
		return login, nil
	}
	byDefault := fmt.Sprintf("/tmp/krb5cc_%d", os.Getuid())
	login.Cache = cmp.Or(strings.TrimPrefix(getenv("KRB5CCNAME"), "FILE:"), byDefault)
	if kind, _, ok := strings.Cut(login.Cache, ":"); ok && len(kind) > 1 && !strings.Contains(kind, "/") {
		return nil, fmt.Errorf("KRB5CCNAME names a ticket cache of type %s, but only FILE is supported: run %s, and `export KRB5CCNAME=FILE:%s`", kind, krb5.Kinit(byDefault, ""), byDefault)
	}
	return login, nil
}

// resolver is the part of [net.Resolver] that finds a canonical host name.
type resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
	LookupAddr(ctx context.Context, addr string) ([]string, error)
}

// servicePrincipals returns the principals that a NameNode may have, in the order in which to try
// them. Hadoop replaces _HOST with the canonical host name. The host as it is written comes second,
// because reverse DNS outside the cluster often differs, for example through a tunnel.
func servicePrincipals(ctx context.Context, dns resolver, pattern, address string) []string {
	service, ok := strings.CutSuffix(pattern, "/_HOST")
	if !ok {
		return []string{pattern}
	}
	host, _, _ := net.SplitHostPort(address)
	principal := func(host string) string { return service + "/" + strings.ToLower(strings.TrimSuffix(host, ".")) }
	return slices.Compact([]string{principal(canonicalHost(ctx, dns, host)), principal(host)})
}

// canonicalHost returns the name that reverse DNS gives for a host's first address, or else that
// address. Like Java, it prefers IPv4. A host without an address is returned unchanged.
func canonicalHost(ctx context.Context, dns resolver, host string) string {
	ctx, cancel := context.WithTimeout(ctx, hdfsDialTimeout)
	defer cancel()
	all, err := dns.LookupNetIP(ctx, "ip", host)
	if err != nil || len(all) == 0 {
		return host
	}
	first := max(0, slices.IndexFunc(all, func(a netip.Addr) bool { return a.Unmap().Is4() }))
	ip := all[first].Unmap().String()
	if names, _ := dns.LookupAddr(ctx, ip); len(names) > 0 { // an error may come with the valid names
		return names[0]
	}
	return ip
}

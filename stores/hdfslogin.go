package stores

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/krb5"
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
		Service: "check " + keyNameNodePrincipal + "; _HOST is replaced with the host of the NameNode's address",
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

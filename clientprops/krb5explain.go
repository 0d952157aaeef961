package clientprops

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/escape"
)

// kerberosError is a login failure that occurs before the broker is asked. Explain returns its hint.
type kerberosError struct {
	err  error
	hint string
}

func (e *kerberosError) Error() string { return "kerberos: " + e.err.Error() }
func (e *kerberosError) Unwrap() error { return e.err }

// refused matches the error text, because gokrb5 reports the KDC's code only there (RFC 4120, section 7.5.9).
func (s *tickets) refused(of principal, err error) error {
	says := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(err.Error(), w) })
	}
	var hint string
	switch {
	case says("Networking_Error"):
		hint = fmt.Sprintf("no KDC of the realm %s responds: check the realm of the principal in sasl.jaas.config, and kdc under [realms] in %s (set KRB5_CONFIG to use another file)", of.realm, s.conf.files)
	case says("KRB_AP_ERR_SKEW", "KRB_AP_ERR_TKT_NYV", "KDC_ERR_NEVER_VALID", "clock skew"):
		hint = "the clocks of this machine and the KDC differ by more than the allowed skew (5 minutes by default): correct the clock"
	case says("KDC_ERR_S_PRINCIPAL_UNKNOWN"):
		hint = fmt.Sprintf("the KDC does not know %s: compare %s with the brokers' principal; the host is taken literally from bootstrap.servers or advertised.listeners, so an alias or IP address does not work; the realm comes from [domain_realm] in %s", of, keyService, s.conf.files)
	case says("KDC_ERR_C_PRINCIPAL_UNKNOWN", "KDC_ERR_CLIENT_REVOKED", "KDC_ERR_NAME_EXP", "KDC_ERR_KEY_EXPIRED"):
		hint = "the principal in sasl.jaas.config is unknown to the KDC, locked or expired"
	case says("KDC_ERR_ETYPE_NOSUPP"):
		hint = fmt.Sprintf("only AES is supported: the KDC has no AES key for %s, or its key types differ from those of the keyTab in sasl.jaas.config", of)
	case of == s.user && says("KDC_ERR_PREAUTH_FAILED", "KRB_AP_ERR_BAD_INTEGRITY", "Decrypting_Error", "matching key not found"):
		hint = s.keytabHint()
	case s.cache != "" && says("KRB_AP_ERR_TKT_EXPIRED", "KRB_AP_ERR_BAD_INTEGRITY", "KDC_ERR_TGT_REVOKED"):
		hint = s.cacheHint()
	default:
		hint = "the KDC issued no ticket for the login in sasl.jaas.config: see the KDC's log for the reason"
	}
	return &kerberosError{fmt.Errorf("%s: %w", of, err), hint}
}

func (s *tickets) garbled() error {
	return &kerberosError{errors.New("the KDC's reply cannot be decoded"), "the server is not a working KDC: check kdc under [realms] in " + s.conf.files}
}

func (s *tickets) keytabHint() string {
	return fmt.Sprintf("the keyTab in sasl.jaas.config does not have the KDC's current key for %s; a password change or a later export replaces the key: run `klist -ke %s` to see the key version (KVNO)", s.user, escape.Argument(s.keytab))
}

func (s *tickets) cacheHint() string {
	return "useTicketCache in sasl.jaas.config needs a valid ticket, and this client does not renew tickets: run " + kinit(s.cache, s.user.String())
}

// kinit returns a command that names the cache, because the default cache may not be a file.
func kinit(cache, user string) string {
	command := "kinit -c " + escape.Argument("FILE:"+cache)
	if user != "" {
		command += " " + escape.Argument(user)
	}
	return "`" + command + "`"
}

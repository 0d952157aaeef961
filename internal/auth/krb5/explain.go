package krb5

import (
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// Error is a login failure that occurs before the service is asked.
type Error struct {
	err error
	// Hint says how to fix the problem. It is not part of the error's text.
	Hint string
}

// Error says what failed.
func (e *Error) Error() string { return "kerberos: " + e.err.Error() }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.err }

// refused matches the error text, because gokrb5 reports the KDC's code only there (RFC 4120, section 7.5.9).
func (s *Login) refused(of Principal, err error) error {
	says := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(err.Error(), w) })
	}
	var hint string
	switch {
	case says("Networking_Error"):
		hint = fmt.Sprintf("no KDC of the realm %s responds: check the realm of %s, and kdc under [realms] in %s (set KRB5_CONFIG to use another file)", of.Realm, s.Settings.Principal, s.Conf.Files)
	case says("KRB_AP_ERR_SKEW", "KRB_AP_ERR_TKT_NYV", "KDC_ERR_NEVER_VALID", "clock skew"):
		hint = "the clocks of this machine and the KDC differ by more than the allowed skew (5 minutes by default): correct the clock"
	case says("KDC_ERR_S_PRINCIPAL_UNKNOWN"):
		hint = fmt.Sprintf("the KDC does not know %s: %s; the realm comes from [domain_realm] in %s", of, s.Settings.Service, s.Conf.Files)
	case says("KDC_ERR_C_PRINCIPAL_UNKNOWN", "KDC_ERR_CLIENT_REVOKED", "KDC_ERR_NAME_EXP", "KDC_ERR_KEY_EXPIRED"):
		hint = s.Settings.Principal + " is unknown to the KDC, locked or expired"
	case says("KDC_ERR_ETYPE_NOSUPP"):
		hint = fmt.Sprintf("only AES is supported: the KDC has no AES key for %s, or its key types differ from those of %s", of, s.Settings.Keytab)
	case of == s.User && says("KDC_ERR_PREAUTH_FAILED", "KRB_AP_ERR_BAD_INTEGRITY", "Decrypting_Error", "matching key not found"):
		hint = s.keytabHint()
	case s.Cache != "" && says("KRB_AP_ERR_TKT_EXPIRED", "KRB_AP_ERR_BAD_INTEGRITY", "KDC_ERR_TGT_REVOKED"):
		hint = s.cacheHint()
	default:
		hint = "the KDC issued no ticket for " + s.Settings.Principal + ": see the KDC's log for the reason"
	}
	return &Error{fmt.Errorf("%s: %w", of, err), hint}
}

func (s *Login) keytabHint() string {
	return fmt.Sprintf(
		"%s does not have the KDC's current key for %s; a password change or a later export replaces the key: run `klist -ke %s` to see the key version (KVNO)",
		s.Settings.Keytab, s.User, escape.Argument(s.Keytab))
}

func (s *Login) cacheHint() string {
	return s.Settings.Cache + " needs a valid ticket, and this client does not renew tickets: run " + Kinit(s.Cache, s.User.String())
}

// Kinit returns a command that names the cache, because the default cache may not be a file.
func Kinit(cache, user string) string {
	command := "kinit -c " + escape.Argument("FILE:"+cache)
	if user != "" {
		command += " " + escape.Argument(user)
	}
	return "`" + command + "`"
}

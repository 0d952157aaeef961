package krb5

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/config"

	"github.com/flinkmm2/flinkmm2/internal/auth/credfile"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
)

// Conf holds the parts of krb5.conf(5) that a login needs. gokrb5's parser is not used: it
// ignores includes, keeps only the last [realms], rejects values that distributions ship
// (dns_canonicalize_hostname = fallback) and panics on a block inside a realm.
type Conf struct {
	Files    string            // as KRB5_CONFIG names them
	defaults map[string]string // [libdefaults]
	domains  map[string]string // [domain_realm]
	kdcs     map[string][]string
}

// maxIncludes limits the depth of includes, which may be circular.
const maxIncludes = 8

// ReadConf reads a list of files. Some may be missing, as in MIT's library.
func ReadConf(files string) (*Conf, error) {
	c := &Conf{Files: files, defaults: map[string]string{}, domains: map[string]string{}, kdcs: map[string][]string{}}
	all := filepath.SplitList(files)
	there := collect.Without(all, func(file string) bool {
		_, err := os.Stat(file)
		return os.IsNotExist(err)
	})
	if len(there) == 0 {
		there = all // for the error
	}
	for _, file := range there {
		if err := c.read(file, 0); err != nil {
			return nil, err
		}
	}
	return c, nil
}

var (
	includeLine  = regexp.MustCompile(`^include(dir)?\s+([^=\s].*)$`)
	includedName = regexp.MustCompile(`^([\w-]+|[^.].*\.conf)$`)
)

// read never quotes a line in an error, because the path may name a keytab by mistake.
func (c *Conf) read(file string, depth int) error {
	if depth > maxIncludes {
		return fmt.Errorf("%s: the files include each other in a cycle", file)
	}
	text, err := credfile.Read(file)
	if err != nil {
		return err
	}
	var section string
	var blocks []string // names of the open blocks
	var last string     // a name whose opening brace may be on the next line
	for n, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		name, value, isRelation := strings.Cut(line, "=")
		name = strings.TrimSpace(name)
		value = firstWord(value)
		switch include := includeLine.FindStringSubmatch(line); {
		case line == "" || line[0] == '#' || line[0] == ';':
		case include != nil && include[1] == "":
			err = c.read(include[2], depth+1)
		case include != nil:
			err = c.readDir(include[2], depth+1)
		case line[0] == '[':
			section, _, _ = strings.Cut(line[1:], "]")
			blocks = nil
		case section == "": // text before the first section is a comment
		case line[0] == '{':
			blocks = append(blocks, last)
		case line[0] == '}' && len(blocks) > 0:
			blocks = blocks[:len(blocks)-1]
		case !isRelation:
			err = fmt.Errorf("%s: line %d is not NAME = VALUE", file, n+1)
		case value == "{":
			blocks = append(blocks, name)
		case value == "":
			last = name
		default:
			c.take(section, blocks, name, value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// firstWord drops a comment after a value. No value that is used contains a space.
func firstWord(value string) string {
	if words := strings.Fields(value); len(words) > 0 {
		return strings.Trim(words[0], `"`)
	}
	return ""
}

// readDir ignores a missing directory, which is common when only krb5.conf is mounted into a container.
func (c *Conf) readDir(dir string, depth int) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !os.IsNotExist(err) {
		return err
	}
	for _, e := range entries {
		if e.IsDir() || !includedName.MatchString(e.Name()) {
			continue
		}
		// Distributions link files of other packages into it, which may be gone.
		if err := c.read(filepath.Join(dir, e.Name()), depth); err != nil && !os.IsNotExist(err) {
			return err
		}
	}
	return nil
}

// take keeps the first value of a setting, and all KDCs.
func (c *Conf) take(section string, blocks []string, name, value string) {
	switch {
	case section == "libdefaults" && len(blocks) == 0:
		c.defaults[name] = cmp.Or(c.defaults[name], value)
	case section == "domain_realm" && len(blocks) == 0:
		name = strings.ToLower(name)
		c.domains[name] = cmp.Or(c.domains[name], value)
	case section == "realms" && len(blocks) == 1 && name == "kdc":
		if strings.Contains(value, "://") { // a proxy (MS-KKDCP), which gokrb5 does not speak to
			return
		}
		if _, _, err := net.SplitHostPort(value); err != nil {
			value = net.JoinHostPort(strings.Trim(value, "[]"), "88")
		}
		c.kdcs[blocks[0]] = append(c.kdcs[blocks[0]], value)
	}
}

// DefaultRealm returns default_realm, which may be empty.
func (c *Conf) DefaultRealm() string { return c.defaults["default_realm"] }

// config returns a new value each time, because gokrb5 modifies the list of KDCs.
func (c *Conf) config() *config.Config {
	out := config.New()
	out.DomainRealm = c.domains
	for realm, kdcs := range c.kdcs {
		out.Realms = append(out.Realms, config.Realm{Realm: realm, KDC: slices.Clone(kdcs)})
	}
	out.LibDefaults.DefaultRealm = c.DefaultRealm()
	out.LibDefaults.DefaultTGSEnctypeIDs = aesTypes
	// On by default, as in Java and with MIT.
	out.LibDefaults.DNSLookupKDC = !slices.Contains([]string{"false", "no", "n", "off", "0"}, strings.ToLower(c.defaults["dns_lookup_kdc"]))
	if limit := c.defaults["udp_preference_limit"]; limit == "0" || limit == "1" {
		out.LibDefaults.UDPPreferenceLimit = 1 // TCP only
	}
	return out
}

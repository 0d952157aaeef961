package config

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/auth/credfile"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

const userAgent = "flinkmm2-runbook"

// Access holds the TLS settings and credentials of a REST API: Connect, Flink or a schema
// registry. Secrets are read from files.
type Access struct { //nolint:recvcheck // resolve alone changes one, while its file is read
	User         string `json:"user"`
	PasswordFile string `json:"passwordFile"`
	TokenFile    string `json:"tokenFile"`
	CAFile       string `json:"caFile"`
	CertFile     string `json:"certFile"`
	KeyFile      string `json:"keyFile"`
}

// Resolve makes the relative paths of x relative to dir.
func (x *Access) Resolve(dir string) {
	resolveIn(dir, &x.PasswordFile, &x.TokenFile, &x.CAFile, &x.CertFile, &x.KeyFile)
}

// check reports fields that conflict with each other or with the URLs. It reads no file.
func (x Access) check(urls ...string) error {
	plain := func(u string) bool { return strings.HasPrefix(strings.ToLower(u), "http://") }
	file := cmp.Or(x.PasswordFile, x.TokenFile)
	secured := func(u string) bool { return !plain(u) }
	exposed := func(u string) bool { return plain(u) && (file != "" || userInfo.MatchString(u)) }
	switch {
	case (x.User == "") != (x.PasswordFile == ""), x.User != "" && x.TokenFile != "":
		return errors.New("give either user and passwordFile, or tokenFile")
	case file != "" && slices.ContainsFunc(urls, userInfo.MatchString):
		return errors.New("a login is given twice: take it out of the URL, or leave out passwordFile and tokenFile")
	case (x.CertFile == "") != (x.KeyFile == ""):
		return errors.New("give both certFile and keyFile; they may be the same file")
	case x.CAFile+x.CertFile != "" && slices.ContainsFunc(urls, plain):
		return errors.New("caFile and certFile have no effect on an http:// URL: use https://, or leave them out")
	case slices.ContainsFunc(urls, secured) && slices.ContainsFunc(urls, exposed):
		return errors.New("http:// and https:// are mixed, so some workers would get the credentials unencrypted: use https:// for all")
	}
	return nil
}

// load reads the files for the given URLs. The secret is the user's password, or the token.
func (x Access) load(urls ...string) (config *tls.Config, secret string, err error) {
	if err := x.check(urls...); err != nil {
		return nil, "", err
	}
	file := cmp.Or(x.PasswordFile, x.TokenFile)
	config, err = x.tls()
	if err != nil || file == "" {
		return config, "", err
	}
	field, around, check := "tokenFile", " \t\r\n", restapi.CheckToken
	if x.User != "" { // a password may begin or end with a blank
		field, around, check = "passwordFile", "", restapi.CheckPassword
	}
	text, err := readField(field, file)
	if err != nil {
		return nil, "", err
	}
	secret = strings.Trim(strings.TrimRight(string(text), "\r\n"), around)
	if secret == "" {
		return nil, "", fmt.Errorf("%s: %s is empty", field, file)
	}
	if err := check(secret); err != nil {
		return nil, "", fmt.Errorf("%s: %s: %w", field, file, err)
	}
	return config, secret, nil
}

// accessFiles is shared by the whole process, because a pipe can be read only once. A section is
// read when it is validated, when it is used, and in each step of run.
var accessFiles credfile.Rereader

// readField omits an unreadable path from its error, because the path may be the secret itself.
func readField(field, path string) ([]byte, error) {
	text, err := accessFiles.Read(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", field, errors.Unwrap(err))
	}
	return credfile.Text(text), nil
}

func (x Access) tls() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if x.CAFile != "" {
		text, err := readField("caFile", x.CAFile)
		if err != nil {
			return nil, err
		}
		all, err := credfile.Authorities(text)
		if err != nil {
			return nil, fmt.Errorf("caFile: %s: %w", x.CAFile, err)
		}
		config.RootCAs = credfile.Pool(all)
	}
	if x.CertFile == "" {
		return config, nil
	}
	config.GetClientCertificate = x.certificate // for each connection: a watch may outlive a certificate
	_, err := x.certificate(nil)
	return config, err
}

func (x Access) certificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	cert, certErr := readField("certFile", x.CertFile)
	key, keyErr := readField("keyFile", x.KeyFile)
	if err := cmp.Or(certErr, keyErr); err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("certFile and keyFile: want a certificate and its key in PEM, not encrypted: %w", err)
	}
	return &pair, nil
}

// ConnectClient returns a client of one Connect cluster.
func (x Access) ConnectClient(urls []string, more ...connectrest.Option) (*connectrest.Client, error) {
	config, secret, err := x.load(urls...)
	if err != nil {
		return nil, err
	}
	opts := append([]connectrest.Option{connectrest.WithUserAgent(userAgent), connectrest.WithTLSConfig(config)}, more...)
	if x.User != "" {
		opts = append(opts, connectrest.WithBasicAuth(x.User, secret))
	} else if credfile.IsPipe(x.TokenFile) {
		opts = append(opts, connectrest.WithBearerToken(secret))
	} else if x.TokenFile != "" {
		opts = append(opts, connectrest.WithBearerTokenFile(x.TokenFile))
	}
	return connectrest.NewCluster(urls, opts...)
}

var (
	// nextHost matches a separator, and the beginning of the URL or the host that follows it.
	nextHost = regexp.MustCompile(`\s*[,;，；]\s*(https?://|[\w.-]+:\d)`)
	// bareHost matches HOST:PORT at the beginning of an entry of a list.
	bareHost = regexp.MustCompile(`(^|,)([\w.-]+:\d)`)
)

// FlinkURL returns an address of Flink with commas between its hosts, and with http:// if it has no scheme.
// It adds no scheme if there is a secret or a certificate, because the server may expect TLS.
func (x Access) FlinkURL(address string) string {
	afterLogin := strings.LastIndex(address, "@") + 1
	address = address[:afterLogin] + nextHost.ReplaceAllString(address[afterLogin:], ",$1")
	isSecured := afterLogin > 0 || x != Access{User: x.User}
	if isSecured || strings.Contains(address, "://") {
		return address
	}
	return bareHost.ReplaceAllString(address, "${1}http://$2")
}

// FlinkClient returns a client of a JobManager or a history server.
func (x Access) FlinkClient(url string, more ...flinkrest.Option) (*flinkrest.Client, error) {
	if err := fillPassword(&url); err != nil {
		return nil, err
	}
	x, yarnUser := x.withoutYARNUser()
	config, secret, err := x.load(url)
	if err != nil {
		return nil, err
	}
	opts := append([]flinkrest.Option{flinkrest.WithTLSConfig(config), flinkrest.WithYARNUser(yarnUser)}, more...)
	if x.User != "" {
		opts = append(opts, flinkrest.WithBasicAuth(x.User, secret))
	} else if x.TokenFile != "" {
		opts = append(opts, flinkrest.WithBearerToken(secret))
	}
	return flinkrest.New(url, opts...)
}

// withoutYARNUser takes a user without a secret out of Flink's settings. Such a name is for Hadoop's simple authentication.
func (x Access) withoutYARNUser() (_ Access, user string) {
	if x.PasswordFile == "" && x.TokenFile == "" {
		user = x.User
		x.User = ""
	}
	return x, user
}

// checkURLs validates a section that names a Connect cluster, without reading files or variables.
func (x Access) checkURLs(section string, urls []string, p *Problems) (sound bool) {
	before := len(*p)
	if len(urls) == 0 {
		p.Add(section+".urls", `missing: a list of workers of one Connect cluster, such as ["http://connect-1:8083"]`)
	}
	shapes := make([]string, len(urls))
	for i, u := range urls {
		field := fmt.Sprintf("%s.urls[%d]", section, i)
		shapes[i] = withAnyPassword(u)
		if !strings.Contains(u, "://") {
			p.Add(field, "want a URL that begins with http:// or https://, such as http://connect-1:8083")
			continue
		}
		_, err := connectrest.New(shapes[i])
		p.Check(field, err)
	}
	if len(*p) > before {
		return false
	}
	if len(shapes) > 1 {
		if _, err := connectrest.NewCluster(shapes); !p.Check(section+".urls", err) {
			return false
		}
	}
	return p.Check(section, x.check(urls...))
}

// CheckWorkers adds the problems of the workers' URLs and credentials to p. It also reads the
// login, and puts the passwords into the URLs. It returns a client, or nil after a problem.
func (x Access) CheckWorkers(section string, urls []string, p *Problems, opts ...connectrest.Option) *connectrest.Client {
	if !x.checkURLs(section, urls, p) {
		return nil
	}
	for i := range urls {
		if !p.Check(fmt.Sprintf("%s.urls[%d]", section, i), fillPassword(&urls[i])) {
			return nil
		}
	}
	client, err := x.ConnectClient(urls, opts...)
	p.Check(section, err)
	return client
}

// These are the environment variables for passwords in URLs. A generated migration file refers to them.
const (
	PasswordVariable      = "CONNECT_PASSWORD"
	FlinkPasswordVariable = "FLINK_PASSWORD"
)

var (
	userInfo     = regexp.MustCompile(`^([^/]*://)([^/]+)(@.*)$`)
	envReference = regexp.MustCompile(`^\$\{env:(\w+)\}$`)
)

// cutPassword splits a URL around its password, which is empty if there is none. A user name
// without a password is treated as a password, because many gateways accept a token that way.
func cutPassword(u string) (before, password, after string) {
	part := userInfo.FindStringSubmatch(u)
	if part == nil {
		return u, "", ""
	}
	user, password, _ := strings.Cut(part[2], ":")
	if token := strings.TrimSuffix(part[2], ":"); password == "" || envReference.MatchString(token) {
		return part[1], token, part[3]
	}
	return part[1] + user + ":", password, part[3]
}

// fillPassword resolves a URL of the form http://user:${env:NAME}@host or http://${env:NAME}@host.
func fillPassword(u *string) error {
	before, written, after := cutPassword(*u)
	name := envReference.FindStringSubmatch(written)
	if name == nil {
		return nil
	}
	password := os.Getenv(name[1])
	if password == "" {
		return fmt.Errorf("the variable %s is not set: export it with the password", name[1])
	}
	*u = before + url.User(password).String() + after
	return nil
}

// withAnyPassword returns a URL that can be validated while its password variable is not set.
func withAnyPassword(u string) string {
	if before, written, after := cutPassword(u); envReference.MatchString(written) {
		return before + "any" + after
	}
	return u
}

// WithoutPasswords replaces each password with a variable reference, and returns the variables in
// the order of the URLs. Each distinct password gets one variable, with a name that no URL already
// uses: the given name, or that name with a number.
func WithoutPasswords(variable string, urls ...string) (out, variables []string) {
	out = slices.Clone(urls)
	references := map[string]string{} // by password
	for i, u := range urls {
		before, password, after := cutPassword(u)
		if password == "" || envReference.MatchString(password) {
			continue
		}
		for n := 1; references[password] == ""; n++ {
			name := variable
			if n > 1 {
				name = fmt.Sprintf("%s_%d", name, n)
			}
			if reference := "${env:" + name + "}"; !strings.Contains(strings.Join(out, " "), reference) {
				references[password], variables = reference, append(variables, name)
			}
		}
		out[i] = before + references[password] + after
	}
	return out, variables
}

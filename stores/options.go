package stores

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// Option changes how a [Store] is opened.
type Option func(*options) error

type options struct {
	transport http.RoundTripper
	getenv    func(string) string
	dns       resolver
	read      []flinkstate.Option

	s3Endpoint, s3Region string
	s3Access, s3Secret   string

	gcsEndpoint  string
	gcsAnonymous bool

	hadoop    func() (*hadoopConf, error)
	hdfs      []*url.URL
	hdfsUser  string
	hdfsToken string

	// closes releases the directories and connections that were opened with these options.
	closes []func()
}

func newOptions(opts []Option) (*options, error) {
	o := &options{getenv: os.Getenv, dns: net.DefaultResolver}
	for _, opt := range opts {
		if err := opt(o); err != nil {
			return nil, fmt.Errorf("store of a savepoint: %w", err)
		}
	}
	o.hadoop = sync.OnceValues(func() (*hadoopConf, error) { return readHadoopConf(o.getenv) })
	return o, nil
}

// WithTransport sends all HTTP requests through t, for example to set a TLS configuration or
// a proxy. The default is a clone of [http.DefaultTransport], which takes HTTP proxies
// from the environment.
// If the program has wrapped that transport, the wrapper is not used.
func WithTransport(t http.RoundTripper) Option {
	return func(o *options) error {
		if t == nil {
			return errors.New("the transport is nil")
		}
		o.transport = t
		return nil
	}
}

// WithEnv sets the lookup function for environment variables. The default is [os.Getenv].
// The credential chains of AWS and Google always use the process's environment.
func WithEnv(getenv func(string) string) Option {
	return func(o *options) error {
		if getenv == nil {
			return errors.New("the lookup of environment variables is nil")
		}
		o.getenv = getenv
		return nil
	}
}

// WithReadOptions sets the options that [ReadSavepoint] passes to flinkstate. Pass a
// path map to ReadSavepoint itself, not in opts.
func WithReadOptions(opts ...flinkstate.Option) Option {
	return func(o *options) error {
		o.read = append(o.read, opts...)
		return nil
	}
}

// WithS3Endpoint sets the S3 endpoint, such as "https://minio.example:9000". The default
// is AWS_ENDPOINT_URL_S3, then AWS_ENDPOINT_URL, then https://s3.amazonaws.com.
func WithS3Endpoint(endpoint string) Option {
	return func(o *options) error {
		_, err := endpointURL("S3", endpoint)
		o.s3Endpoint = endpoint
		return err
	}
}

// WithS3Region sets the bucket's region. The default is AWS_REGION, then
// AWS_DEFAULT_REGION, then the region that the service reports.
func WithS3Region(region string) Option {
	return func(o *options) error {
		o.s3Region = region
		return nil
	}
}

// WithS3Keys sets the access key and secret that sign S3 requests. The package comment
// lists the default sources of credentials.
func WithS3Keys(access, secret string) Option {
	return func(o *options) error {
		if access == "" || secret == "" {
			return errors.New("an S3 key is empty")
		}
		o.s3Access = access
		o.s3Secret = secret
		return nil
	}
}

// WithGCSEndpoint sets the Google Cloud Storage endpoint. The default is
// https://storage.googleapis.com.
func WithGCSEndpoint(endpoint string) Option {
	return func(o *options) error {
		_, err := endpointURL("GCS", endpoint)
		o.gcsEndpoint = endpoint
		return err
	}
}

// WithGCSAnonymous sends no credentials to Google Cloud Storage, for public
// buckets and emulators. By default, application default credentials are needed.
func WithGCSAnonymous() Option {
	return func(o *options) error {
		o.gcsAnonymous = true
		return nil
	}
}

// WithWebHDFS sets the WebHDFS endpoints for all hdfs locations, such as
// "http://namenode:9870" or the gateway "https://knox.example/gateway/default". Given
// several NameNodes of one cluster, the first active one is used. A user and password in
// the URL are sent as basic authentication. Without this option, hdfs locations are read
// with the protocol of the NameNode. A webhdfs location names its own host.
func WithWebHDFS(endpoints ...string) Option {
	return func(o *options) error {
		if len(endpoints) == 0 {
			return errors.New("no WebHDFS endpoint is given")
		}
		for _, e := range endpoints {
			u, err := endpointURL("WebHDFS", e)
			if err != nil {
				return err
			}
			o.hdfs = append(o.hdfs, u)
		}
		return nil
	}
}

// WithWebHDFSUser sets user.name, which identifies the caller to a cluster without
// security. The default is HADOOP_USER_NAME, if set.
func WithWebHDFSUser(user string) Option {
	return func(o *options) error {
		o.hdfsUser = user
		return nil
	}
}

// WithWebHDFSToken authenticates with a delegation token. By default no token is sent.
func WithWebHDFSToken(token string) Option {
	return func(o *options) error {
		if token == "" {
			return errors.New("the delegation token is empty")
		}
		o.hdfsToken = token
		return nil
	}
}

// endpointURL does not quote an invalid URL in its error, because any part may be a password.
func endpointURL(of, s string) (*url.URL, error) {
	u, err := url.Parse(s)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s endpoint: not a valid URL (its text is withheld, since it may contain a password)", of)
	case u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "":
		return nil, fmt.Errorf("%s endpoint: want http://host:port or https://host:port", of)
	case u.RawQuery != "" || u.Fragment != "":
		return nil, fmt.Errorf("%s endpoint: %s: the URL must not have a query or fragment", of, u.Host)
	}
	u.Path = strings.TrimRight(u.Path, "/")
	u.RawPath = ""
	return u, nil
}

// httpTransport returns the transport of one client, which has the given secrets.
func (o *options) httpTransport(given ...string) *secrets {
	if o.transport != nil {
		return &secrets{in: o.transport, given: given}
	}
	t := restapi.Transport(nil)
	// Only the context limits the time to read a response body, because a file may be large.
	t.ResponseHeaderTimeout = time.Minute
	o.closes = append(o.closes, t.CloseIdleConnections)
	return &secrets{in: t, given: given}
}

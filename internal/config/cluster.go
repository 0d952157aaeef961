package config

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/clientprops"
	"github.com/flinkmm2/flinkmm2/internal/hint"
)

// ClusterSection says how the brokers of a cluster are reached.
type ClusterSection struct {
	// Bootstrap wins over bootstrap.servers of Properties.
	Bootstrap []string `commas:"true" json:"bootstrap"`
	// Properties is the file that Kafka's own tools take with --command-config. Without
	// it the brokers are reached in PLAINTEXT.
	Properties string `json:"properties"`
}

// Note is added to the error about an unknown field of the section.
func (ClusterSection) Note() string {
	return "put TLS and SASL settings in a Java client properties file, and name that file in properties"
}

// Cluster holds the connection settings from a cluster's section.
type Cluster struct { //nolint:recvcheck // only ReadProperties changes one
	Side  string // source or target
	File  string // of properties, empty without one
	Flag  string // the flag that named File, if no section did
	Props clientprops.Props

	Bootstrap []string
	Extra     []kgo.Opt // a Go caller's own options, which win over Props
}

// CheckCluster reads the properties of a section, and fills its bootstrap from them where
// it has none.
func CheckCluster(c *ClusterSection, side string, p *Problems) Cluster {
	out := Cluster{Side: side, File: c.Properties}
	problems := out.ReadProperties()
	for _, one := range problems {
		p.Add(side+".properties", "%s: %w", c.Properties, one)
	}
	if len(c.Bootstrap) == 0 {
		c.Bootstrap = out.Props.Bootstrap()
	}
	switch {
	case len(c.Bootstrap) > 0 || c.Properties == "":
		c.Bootstrap = p.Bootstrap(side+".bootstrap", c.Bootstrap)
	case len(problems) == 0:
		p.Add(side+".bootstrap", "missing: list the brokers here, or in bootstrap.servers of %s", c.Properties)
	}
	out.Bootstrap = c.Bootstrap
	return out
}

// CheckClusters reads the sections of the source and the target.
func (m *Migration) CheckClusters(p *Problems) {
	m.SourceCluster = CheckCluster(&m.Source, "source", p)
	m.TargetCluster = CheckCluster(&m.Target, "target", p)
}

// ReadProperties sets Props from the cluster's file, if it has one. It returns one error for each problem.
func (c *Cluster) ReadProperties() []error {
	if c.File == "" {
		return nil
	}
	props, err := clientprops.Read(c.File)
	if err == nil {
		c.Props = *props
	}
	return each(err)
}

// Options returns the client options. A person is waiting, so the timeouts are shorter than
// a service would use, unless the properties file sets its own.
func (c Cluster) Options() []kgo.Opt {
	defaults := []kgo.Opt{kgo.ClientID(userAgent), kgo.DialTimeout(5 * time.Second), kgo.RetryTimeout(15 * time.Second)}
	return append(slices.Concat(defaults, c.Props.Options(), c.Extra), kgo.SeedBrokers(c.Bootstrap...))
}

// NewClient returns a client that has not connected yet.
func (c Cluster) NewClient() (*kgo.Client, error) {
	client, err := kgo.NewClient(c.Options()...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.Side, err)
	}
	return client, nil
}

// Dial returns a client, after it has tested the TLS and SASL settings.
func (c Cluster) Dial(ctx context.Context) (*kgo.Client, error) {
	client, err := c.NewClient()
	if err != nil {
		return nil, err
	}
	if err := c.Reach(ctx, client); err != nil {
		client.Close()
		return nil, err
	}
	return client, nil
}

// Ask calls do with a temporary client from [Cluster.Dial].
func (c Cluster) Ask(ctx context.Context, do func(*kadm.Client) error) error {
	client, err := c.Dial(ctx)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := do(kadm.NewClient(client)); err != nil {
		return fmt.Errorf("%s: %w", c.Side, err)
	}
	return nil
}

// Refusal returns err with its fix, if the TLS or SASL settings explain it. Otherwise it returns nil.
func (c Cluster) Refusal(err error) error {
	if fix := c.Props.Explain(err); fix != "" {
		return hint.Fix(fmt.Errorf("%s: %w", c.Side, err), "%s; the file is %s", fix, c.File)
	}
	return nil
}

// Reach sends one request to a cluster that has a properties file, so that a wrong setting
// is named before a step begins. Each step reports other failures itself.
func (c Cluster) Reach(ctx context.Context, client *kgo.Client) error {
	if c.File == "" {
		return nil
	}
	_, err := kadm.NewClient(client).ListBrokers(ctx)
	return c.Refusal(err)
}

package config

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// predecessorFields lists the required and optional fields of positions for each value of
// positions.from other than Flink's.
var predecessorFields = map[offsetmap.PredecessorKind]struct{ needs, takes []string }{
	offsetmap.PredecessorCSV:        {[]string{"file"}, []string{"group"}},
	offsetmap.PredecessorGroup:      {[]string{"group"}, []string{"groupWindow"}},
	offsetmap.PredecessorConnector:  {[]string{"connector"}, []string{"urls"}},
	offsetmap.PredecessorReplicator: {[]string{"connector"}, []string{"urls"}},
	offsetmap.PredecessorDriver:     {[]string{"file", "flow"}, nil},
}

// Kind returns positions.from as the kind of the previous replicator.
func (s PositionsSection) Kind() offsetmap.PredecessorKind { return offsetmap.PredecessorKind(s.From) }

// OfPredecessor reports whether the offsets come from a previous replicator other than Flink.
func (s PositionsSection) OfPredecessor() bool {
	_, is := predecessorFields[s.Kind()]
	return is
}

func predecessorKinds() string {
	return english.Join(collect.SortedKeys(predecessorFields))
}

// CheckPredecessor adds the problems of a previous replicator's settings to p. A field that
// would be ignored is a problem too, because the user expects it to have an effect.
func (m *Migration) CheckPredecessor(p *Problems) {
	s := m.Positions
	set := map[string]bool{"file": s.File != "", "connector": s.Connector != "", "urls": s.URLs != nil, "flow": s.Flow != ""}
	if s.OfPredecessor() {
		maps.Copy(set, map[string]bool{
			"savepoint": s.Savepoint != "", "operator": s.Operator != "", "cluster": s.Cluster != "", "pathMap": len(s.PathMap) > 0,
			"group": s.Group != "", "groupWindow": s.Window != "",
		})
		if m.Flink.Configured() {
			p.Add("flink", "with positions.from: %s there is no Flink job: leave this field out", s.From)
		}
	}
	fields := predecessorFields[s.Kind()]
	for name, isSet := range collect.InOrder(set) {
		switch needed := slices.Contains(fields.needs, name); {
		case needed && !isSet:
			p.Add("positions."+name, "missing: this field is required with positions.from: %s", s.From)
		case !needed && isSet && !slices.Contains(fields.takes, name):
			p.Add("positions."+name, "this field is not used with positions.from: %s; leave it out", s.From)
		}
	}
	if s.URLs != nil {
		s.checkURLs("positions", s.URLs, p)
	} else if s.Access != (Access{}) {
		p.Add("positions", "a login or certificates are set, but they only apply to positions.urls, which is missing")
	}
	if s.Connector == "" {
		return
	}
	shared := slices.ContainsFunc(PlainURLs(m.OldWorkers()), func(u string) bool { return slices.Contains(PlainURLs(m.Connect.URLs), u) })
	if p.Check("positions.connector", connectrest.CheckName(s.Connector)) && shared && s.Connector == m.Connector.Name {
		p.Add("positions.connector", "names the new connector: list the old connector's workers in positions.urls, or give the new connector another name")
	}
}

// OldWorkers returns the URLs of the workers that run the previous replicator.
func (m *Migration) OldWorkers() []string {
	if m.Positions.URLs == nil {
		return m.Connect.URLs
	}
	return m.Positions.URLs
}

// PlainURLs returns worker URLs as a plan records them: sorted, and without user and password.
func PlainURLs(urls []string) []string {
	out := make([]string, len(urls))
	for i, u := range urls {
		out[i] = strings.Replace(offsetmap.RedactSetting("location", strings.TrimSuffix(withAnyPassword(u), "/")), offsetmap.SecretMark+"@", "", 1)
	}
	slices.Sort(out)
	return out
}

// OpenOldWorkers returns a client of [Migration.OldWorkers].
func (m *Migration) OpenOldWorkers(opts ...connectrest.Option) (*connectrest.Client, error) {
	if m.Positions.URLs == nil { // other workers never get the login of the new ones
		return m.Connect.ConnectClient(m.Connect.URLs, opts...)
	}
	var p Problems
	client := m.Positions.CheckWorkers("positions", slices.Clone(m.Positions.URLs), &p, opts...)
	return client, errors.Join(p...)
}

package workspace

import (
	"context"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file finds the connectors that do not have exactly one migration in a directory.

// openConnectors is open for the methods that work on running connectors. Two migrations of one connector
// would undo each other's updates, so both get an error. Different waves share their connector on purpose.
func (s Set) openConnectors() ([]member, error) {
	members, err := s.open()
	type connector struct {
		worker, name string
		wave         int
	}
	first := map[connector]int{}
	for i, m := range members {
		if m.Value == nil {
			continue
		}
		file := m.Value.session()
		for _, url := range file.Connect.URLs {
			key := connector{strings.TrimSuffix(url, "/"), file.Connector.Name, len(file.Earlier)}
			other, found := first[key]
			if !found || other == i {
				first[key] = i
				continue
			}
			twice := hint.Next(hint.Blockedf("the migrations %s and %s both describe connector %s, so neither is applied",
				escape.Name(members[other].Name), escape.Name(m.Name), key.name), "{again}, after you move one of them out of the directory")
			members[other].Err, members[i].Err = twice, twice
		}
	}
	return members, err
}

func sessionsOf(members []member) (sessions []*session.Session) {
	for _, m := range members {
		if m.Value != nil {
			sessions = append(sessions, m.Value.session())
		}
	}
	return sessions
}

// withoutFiles returns the connectors in service that no member names. It also looks at the servers of earlier members.
// It returns none if it cannot know which connectors the directory names.
func (s Set) withoutFiles(ctx context.Context, round *session.Round, members, earlier []member) []string {
	sessions := sessionsOf(members)
	if s.Only != nil || len(sessions) < len(members) {
		return nil
	}
	return round.WithoutFiles(ctx, sessions, sessionsOf(earlier))
}

func errNoFiles(connector string) error {
	finding := offsetmap.Finding{
		Check: checkid.ConnectorNoFiles, Severity: offsetmap.Block, Scope: connector, Acceptable: offsetmap.Exact, Detail: session.NoFilesDetail(connector),
	}
	return hint.Next(preflight.Blocked([]offsetmap.Finding{finding}), "{again}, after you restore its files")
}

// rowWithoutFiles returns the status of a connector in service that has no files.
func rowWithoutFiles(connector string) Result[*migration.Status] {
	return Result[*migration.Status]{Name: connector, Value: session.StatusWithoutFiles(connector), Err: errNoFiles(connector)}
}

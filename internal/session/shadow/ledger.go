package shadow

import (
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const ledgerKind = "RehearsalLedger"

// ledger lists what a rehearsal has created, or was about to.
type ledger struct {
	APIVersion string   `json:"apiVersion"`
	Kind       string   `json:"kind"`
	Name       Name     `json:"name"`
	Target     string   `json:"target"` // cluster id
	Workers    []string `json:"workers"`
	Topics     []entry  `json:"topics"`
}

type entry struct {
	Name string `json:"name"`
	// Created is set once the brokers have confirmed the topic and returned its id.
	Created bool              `json:"created"`
	ID      offsetmap.TopicID `json:"id"`
}

// readLedger returns nil if there is no such file.
func readLedger(path string) (*ledger, error) {
	l, err := statedir.Read[ledger](path, ledgerKind)
	if l == nil {
		return nil, err
	}
	if err := l.check(); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return l, nil
}

// check validates every name, so that an edit of the file cannot make a cleanup delete other topics.
func (l *ledger) check() error {
	if !nameForm.MatchString(string(l.Name)) {
		return fmt.Errorf("%q is not the name of a rehearsal", l.Name)
	}
	for _, t := range l.Topics {
		if !l.Name.owns(t.Name) {
			return fmt.Errorf("%q is not a scratch topic of %s", t.Name, l.Name)
		}
		if err := offsetmap.ValidateTopic(t.Name); err != nil {
			return fmt.Errorf("scratch topic: %w", err)
		}
	}
	return nil
}

func (l *ledger) topics() (names []string) {
	for _, t := range l.Topics {
		names = append(names, t.Name)
	}
	return names
}

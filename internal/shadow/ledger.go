package shadow

import (
	"encoding/json"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/migration"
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

func (l *ledger) write(path string) error {
	text, err := json.MarshalIndent(l, "", "  ")
	if err != nil {
		return err
	}
	return migration.WriteFile(path, append(text, '\n'))
}

// readLedger validates every name in the file, so that an edit cannot make it delete other topics.
func readLedger(path string) (*ledger, error) {
	text, err := userfile.ReadStored(path)
	if err != nil {
		return nil, err
	}
	l := new(ledger)
	if err := offsetmap.DecodeKind(text, ledgerKind, l); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if err := l.check(); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return l, nil
}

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

func (l *ledger) topics() []string {
	names := make([]string, len(l.Topics))
	for i, t := range l.Topics {
		names[i] = t.Name
	}
	return names
}

package ledger

import (
	"encoding/json"
	"fmt"
	"slices"
)

// stored is the format of a [Ledger].
type stored struct {
	Owed     int64    `json:"owed"`
	Due      int64    `json:"due"`
	Spans    []span   `json:"spans,omitempty"`
	Position Position `json:"position"`
	Earlier  int64    `json:"earlier,omitempty"`
	Early    int64    `json:"early,omitempty"`
	Table    Table    `json:"table,omitzero"`
	Repairs  int      `json:"repairs,omitempty"`
}

// MarshalJSON writes null for a ledger that is not open.
func (l Ledger) MarshalJSON() ([]byte, error) {
	if !l.isOpen {
		return []byte("null"), nil
	}
	return json.Marshal(stored{l.owed, l.due, l.spans, l.position, l.earlier, l.early, l.table, l.repairs})
}

// UnmarshalJSON refuses ranges that do not follow each other, because a hole would count as settled.
func (l *Ledger) UnmarshalJSON(text []byte) error {
	var s *stored
	if err := json.Unmarshal(text, &s); err != nil || s == nil {
		return err
	}
	next := s.Owed
	for _, one := range s.Spans {
		if one.From != next || one.To <= one.From {
			return fmt.Errorf("the ledger's range from %d to %d does not continue at offset %d", one.From, one.To, next)
		}
		next = one.To
	}
	*l = Ledger{true, s.Owed, s.Due, s.Spans, s.Position, s.Earlier, s.Early, s.Table, s.Repairs}
	return nil
}

var kindNames = []string{Unknown: "unknown", Matched: "matched", Accepted: "accepted", Uncompared: "uncompared", Doubtful: "doubtful", Missing: "missing"}

func (k Kind) String() string { return kindNames[k] }

// MarshalText returns the name of the kind.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText reads the name of a kind.
func (k *Kind) UnmarshalText(text []byte) error {
	i := slices.Index(kindNames, string(text))
	if i < 0 {
		return fmt.Errorf("the ledger has a range of the unknown kind %q", text)
	}
	*k = Kind(i)
	return nil
}

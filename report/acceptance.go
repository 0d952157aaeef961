package report

import (
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Acceptance lists the criteria for signing off a migration, each with its result.
type Acceptance struct {
	CreatedAt offsetmap.Time        `json:"createdAt"`
	Complete  bool                  `json:"complete"` // every criterion is verified or attested
	Points    []migration.Criterion `json:"points"`   // as in the list
}

func (s Sources) checkAcceptance() error {
	if s.Acceptance == nil {
		return nil
	}
	return s.sameHead("acceptance list", s.Acceptance.Plan, s.Acceptance.Connector)
}

// acceptanceOf converts an acceptance list for the document.
func acceptanceOf(l *migration.AcceptanceList) *Acceptance {
	if l == nil {
		return nil
	}
	out := &Acceptance{CreatedAt: l.CreatedAt, Complete: l.Complete, Points: make([]migration.Criterion, 0, len(l.Points))}
	for _, p := range l.Points {
		p.Evidence, p.Open = cleanAll(p.Evidence), cleanAll(p.Open)
		if p.Attested != nil {
			p.Attested = offsetmap.Attest(clean(p.Attested.Value), clean(p.Attested.By), clean(p.Attested.Reason))
		}
		out.Points = append(out.Points, p)
	}
	return out
}

func cleanAll(texts []string) []string {
	out := make([]string, 0, len(texts))
	for _, t := range texts {
		out = append(out, clean(t))
	}
	return out
}

// shownPoint is a criterion prepared for display.
type shownPoint struct {
	migration.Criterion
	Tone tone
	Word string
	Seen []string // the evidence, what is missing, and who attested it
}

func pointsOf(a *Acceptance) []shownPoint {
	if a == nil {
		return nil
	}
	out := make([]shownPoint, 0, len(a.Points))
	for _, p := range a.Points {
		s := shownPoint{Criterion: p, Word: string(p.State), Seen: slices.Clone(p.Evidence)}
		switch p.State {
		case migration.Verified:
			s.Tone = good
		case migration.Attested:
			s.Tone = plain
		default:
			s.Tone, s.Word = open, "not proven"
		}
		for _, o := range p.Open {
			s.Seen = append(s.Seen, "open: "+o)
		}
		if w := p.Attested; w != nil {
			s.Seen = append(s.Seen, fmt.Sprintf("attested by %s: %s (%s)", w.By, w.Value, w.Reason))
		}
		if p.Next != "" {
			s.Seen = append(s.Seen, "next: "+p.Next)
		}
		out = append(out, s)
	}
	return out
}

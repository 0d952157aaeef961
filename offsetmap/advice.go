package offsetmap

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
)

// nextSteps gives the next step after a blocking finding, by check. The first row that applies counts.
var nextSteps = []struct{ check, next string }{
	{checkid.ConnectorTopicsWidened, "{run:widen}"},
	{checkid.WidenOtherSetting, hint.ReviewUpdate},
	{checkid.ConnectorAbsent, "{run:create}"},
	{checkid.ConnectorOtherConfig, hint.MatchConfig},
	{checkid.JournalStarted, "{run:status}: this plan was already started"},
}

// Is matches nothing. It gives the exit status and the next step to package advice.
func (e *BlockedError) Is(target error) bool {
	return hint.Offer(target, hint.Hint{Kind: hint.Finding, Usual: e.next()})
}

func (e *BlockedError) next() hint.Text {
	for _, row := range nextSteps {
		if slices.ContainsFunc(e.Findings, func(f Finding) bool { return f.Check == row.check }) {
			return hint.Plain(row.next)
		}
	}
	if len(e.Findings) > 0 && e.Remedies[e.Findings[0].Check] != "" { // a built-in check
		return hint.Explain(e.Findings[0].Check)
	}
	return hint.Textf("{again}, after you fix the findings")
}

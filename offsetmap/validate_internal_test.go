package offsetmap

import (
	"errors"
	"strings"
	"testing"
)

func TestValidateListsOnlyTheFirstProblems(t *testing.T) {
	t.Parallel()
	b := Body{}
	b.Connector.ActiveTopics = make([]string, 10*maxProblems)
	err := b.validate()
	if !errors.Is(err, ErrPlan) || strings.Count(err.Error(), "\n") != maxProblems || !strings.HasSuffix(err.Error(), " more") {
		t.Errorf("got %v, want %d problems and a count of the others", err, maxProblems)
	}
}

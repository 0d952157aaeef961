package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Copying says which records a MirrorSourceConnector reads, and where its flow keeps its
// own. It follows from the config alone, so no worker has to be alive.
type Copying struct {
	Isolation offsetmap.Isolation
	// SyncsTopic and SyncsOnTarget are what [OffsetSyncsOf] says for an unknown version.
	SyncsTopic       string
	SyncsOnTarget    bool
	CheckpointsTopic string
}

// CopyingOf reads a connector's config. One that may change or drop records, by transforms
// or errors.tolerance, is an error, and so is an unknown policy ([ErrPolicy]).
func CopyingOf(config connectrest.Config) (Copying, error) {
	s := settings{m: config}
	p, errPolicy := policyOf(s)
	level, _, errLevel := s.consumer(keyIsolation)
	syncs, errSyncs := p.offsetSyncs(s, connectrest.Version{})
	errs := []error{errPolicy, errLevel, errSyncs}
	for _, must := range [][2]string{{"transforms", ""}, {"errors.tolerance", "none"}} {
		if v, err := s.or(must[0], must[1]); err != nil || !strings.EqualFold(v, must[1]) {
			errs = append(errs, fmt.Errorf("%s is set, so the target may not hold every record unchanged", must[0]))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return Copying{}, err
	}
	return Copying{
		Isolation:  cmp.Or(offsetmap.Isolation(level), offsetmap.ReadUncommitted),
		SyncsTopic: syncs.Topic, SyncsOnTarget: syncs.OnTarget, CheckpointsTopic: p.flowTopics().Checkpoints,
	}, nil
}

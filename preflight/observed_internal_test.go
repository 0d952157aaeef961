package preflight

import (
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestWhatWasSeenIsCounted(t *testing.T) {
	a, b := offsetmap.TopicPartition{Topic: "a"}, offsetmap.TopicPartition{Topic: "b"}
	c := pairCase(nil, nil, nil)
	c.stored = offsetmap.Known(connectrest.MirrorOffsets{Stored: map[offsetmap.TopicPartition]offsetmap.SourceOffset{a: {}, b: {}}, Foreign: make([]connectrest.ForeignOffset, 1)})
	c.Facts.Surroundings.Delivery = offsetmap.Known(map[offsetmap.TopicPartition]Delivery{a: {Looked: 5, Ahead: 1}, b: {Looked: 2, Ahead: 3}})
	c.Facts.GroupID, c.Facts.Group = "g", offsetmap.Known(map[offsetmap.TopicPartition]offsetmap.NextOffset{a: offset0})
	for want, got := range map[string]string{
		"3 stored offsets": sawStored(c), "7 records before the cutover offset and 4 from that offset on": sawBoundary(c), "group g: offsets of 1 ": sawGroup(c),
	} {
		if !strings.HasPrefix(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestWhatWasSeenIsBounded(t *testing.T) {
	if most := strings.Repeat("é", 80); brief(most) != most || brief(most+"x") != most+"..." {
		t.Errorf("%q, %q", brief(most), brief(most+"x"))
	}
	var r Reporter
	for i := range maxObservations + 1 {
		r.Saw("", "%d", i)
	}
	if saw := r.result().Saw; saw[maxObservations] != "and 1 more" {
		t.Errorf("saw %q", saw)
	}
}

func TestNothingIsAddedToWhatACheckSaysThatItSaw(t *testing.T) {
	for want, add := range map[string]func(*Reporter){
		"all":          func(r *Reporter) { r.defaultObservation("all") },
		"a is not set": func(r *Reporter) { r.sawSettings(mm2config.Settings{Read: &[]string{"a"}}) },
	} {
		var silent, speaking Reporter
		speaking.Saw("", "its own")
		add(&silent)
		add(&speaking)
		if !slices.Equal(silent.observations, []string{want}) || !slices.Equal(speaking.observations, []string{"its own"}) {
			t.Errorf("%s: %q and %q", want, silent.observations, speaking.observations)
		}
	}
}

func TestKnownVersionsAreListedWithConfirmedOnes(t *testing.T) {
	c := &Case{Question: Question{MetadataVersion: 4}, Facts: Facts{Plugins: offsetmap.Known([]connectrest.PluginInfo{{Class: mirrorSource, Version: "4.3.1"}})}}
	word := offsetmap.Attest("so", "ann", "seen")
	c.Question.Attestations.Confirm = offsetmap.Confirmations{FlinkVersions: word, Image: word}
	_, saw := findings(func(r *Reporter) {
		confirmFlinkVersions(c, r)
		confirmImage(c, r)
	})
	agree(t, "versions", saw, []string{"answered by ann", "metadata version 4", "version 4.3.1"})
}

func TestWhatTheWorkerDoesNotTellOfAConnectorIsNotCalledAbsent(t *testing.T) {
	c := &Case{Facts: Facts{Status: offsetmap.NotKnown[connectrest.Status](errUnread), Active: offsetmap.NotKnown[[]string](errUnread)}}
	for name, judge := range map[string]func(*Case, mm2config.Settings, *Reporter){"state": connectorState, "topics": activeTopics} {
		got, _ := findings(func(r *Reporter) { judge(c, mm2config.Settings{}, r) })
		agree(t, name, got, []string{"could not be checked"})
	}
}

func TestWhatOnlyResemblesAFaultOfAConfigIsNone(t *testing.T) {
	old := &Case{Facts: Facts{Plugins: offsetmap.Known([]connectrest.PluginInfo{{Class: mirrorSource, Version: "3.8.1"}})}}
	for name, c := range map[string]struct {
		id, key, value string
	}{
		"two odd names are not all": {"config/topics-wide", "topics", "Y,3_._-P"},
		"a whole quantifier":        {"config/topics-comma", "topics", "a,b{2}"},
		"a key of a later release":  {"config/invalid-value", "emit.offset-syncs.enabled", "perhaps"},
	} {
		old.Facts.Connector = offsetmap.Known(connectrest.ConnectorInfo{Config: connectrest.Config{c.key: c.value}})
		got, _ := findings(func(r *Reporter) { builtIn[c.id](old, r) })
		agree(t, name, got, nil)
	}
}

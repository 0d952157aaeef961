package life

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
)

// This file holds the event in which the program loses its ACLs on a source topic, and the connector keeps its own.

const giveACLs = "after you have given this login the ACLs"

// A hiddenTopic is a source topic that the program may not describe. The list of all topics lacks it.
type hiddenTopic struct {
	name   string
	denial *kfake.FaultHandle
}

// hideSourceTopic hides a topic, which may have a known gap, while the commands are asked.
func (l *life) hideSourceTopic() bool {
	if !l.isVerified() {
		return false
	}
	p := pick(l, l.allPartitions(l.drawTopic())...)
	if l.oneIn(2) {
		l.hideGap(p)
	} else {
		l.hide(p.topic)
	}
	l.pass()
	l.ask()
	if l.oneIn(2) {
		l.visit()
	}
	l.showSourceTopic()
	return true
}

// hide hides a topic, and holds that no comparison succeeds without it, and no repair that has nothing else to do.
func (l *life) hide(topic string) {
	l.deny(topic)
	l.askStatus()
	if l.watch(migration.Until{}) == nil {
		l.t.Fatalf("watch exits with 0, although it cannot read topic %s", topic)
	}
	if u, err := l.tryRepair(); err == nil && len(u.Rewinds) == 0 {
		l.t.Fatalf("the repair is not refused, although it cannot read topic %s", topic)
	}
}

func (l *life) deny(topic string) {
	l.note("the program loses its ACLs on source topic %s", topic)
	l.network.marksProgram.Store(true)
	denial := l.source.Fault(kfake.Fault{Keys: topicReads, Topic: topic, When: isMarked, Err: kerr.TopicAuthorizationFailed, Count: -1})
	l.hidden = &hiddenTopic{topic, denial}
}

// hideGap lets a comparison find a gap in a partition, hides its topic, and holds that the gap stays reported.
func (l *life) hideGap(p partition) {
	l.drop(l.endOf(p))
	l.compareRecords()
	l.wantFault("a record was dropped")
	l.hide(p.topic)
	if why := l.wantFault("the hidden topic has a known gap"); !strings.Contains(why, p.String()) {
		l.t.Fatalf("the status does not name the gap in %s", p)
	}
}

func (l *life) showSourceTopic() {
	if l.hidden == nil {
		return
	}
	l.note("the program gets its ACLs on source topic %s", l.hidden.name)
	l.hidden.denial.Remove()
	l.hidden = nil
	l.network.marksProgram.Store(false)
}

// checkHiddenIsReported holds that a status with a hidden topic is neither proven nor 0, and asks for the ACLs.
func (l *life) checkHiddenIsReported(s *migration.Status) {
	if l.hidden == nil {
		return
	}
	if saysProven(s) || s.Err() == nil {
		l.t.Fatalf("the status is proven or 0, although topic %s is hidden", l.hidden.name)
	}
	if !strings.Contains(s.Next.Why, giveACLs) {
		l.t.Fatalf("the hint does not ask for the ACLs on topic %s", l.hidden.name)
	}
}

func TestStatus_KeepsATopicThatItMayNotDescribe(t *testing.T) {
	for name, c := range variants(map[string]struct {
		seed                uint64
		topic               string
		usesPattern, hasGap bool
	}{
		"a gap in a topic of a pattern": {seed: newCopySeed, topic: "payments", usesPattern: true, hasGap: true},
		"a whole topic of a pattern":    {seed: newCopySeed, topic: "payments", usesPattern: true},
		"a gap after a cutover":         {seed: cutoverSeed, topic: "payments", hasGap: true},
		"a gap after an adoption":       {seed: adoptionSeed, topic: "orders", hasGap: true},
	}) {
		happen := func(l *life) {
			l.compareRecords()
			if c.hasGap {
				l.hideGap(partition{c.topic, 0})
			} else {
				l.hide(c.topic)
			}
			l.updateUnattended()
			l.askWatcher()
			l.visit()
			l.wantProven("the topic is visible and whole again")
		}
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { live(t, c.seed, happen, func(l *life) { l.usesPattern = c.usesPattern }) })
		})
	}
}

func TestStatus_FindsAHiddenTopicThatOnlyConnectNames(t *testing.T) {
	const topic = "orders-new"
	happen := func(l *life) {
		l.compareRecords()
		l.wantProven("every record was compared")
		l.must(l.source.CreateTopic(topic, partitions, nil))
		l.write(topic, 3)
		l.deny(topic)
		time.Sleep(2 * time.Minute) // the worker commits its offsets
		l.askWatcher()
		l.wantProblem("the connector copies a topic that the program has never seen")
	}
	synctest.Test(t, func(t *testing.T) { live(t, earliestSeed, happen, func(l *life) { l.usesPattern = true }) })
}

func TestStatus_DoesNotProveAPatternWithoutConnectsOffsets(t *testing.T) {
	happen := func(l *life) {
		l.compareRecords()
		l.wantProven("every record was compared")
		l.worker.Inject(connecttest.UnreadableOffsets{Path: "/connectors/*/offsets"})
		l.wantProblem("only Connect's offsets could name a hidden topic")
	}
	synctest.Test(t, func(t *testing.T) { live(t, earliestSeed, happen, func(l *life) { l.usesPattern = true }) })
}

func TestRepair_IsNotHeldUpByAHiddenTopic(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.drop(l.endOf(firstOrders))
		l.compareRecords()
		l.hide("payments")
		_ = l.update(migration.UpdateOptions{Repair: true}, &process{}) // its comparison names the hidden topic
		l.showSourceTopic()
		l.compareRecords()
		l.wantProven("the gap was repaired while the other topic was hidden")
	})
}

package life

import (
	"testing"
	"testing/synctest"
)

// cutoverSeed draws a cutover of two topics, with a window of an hour.
const cutoverSeed = 20

// This file holds lives that have shown a fault. Their events are written out, so that they stay when the drawn events change.

// afterCutover lets events happen within the rollback window, and then lets the operator come.
func afterCutover(t *testing.T, happen func(*life)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		live(t, cutoverSeed, func(l *life) {
			if l.flink == nil {
				t.Fatal("the seed draws a new copy, want a cutover")
			}
			happen(l)
			l.pass()
			l.visit()
		})
	})
}

func TestWatch_StopsNoCopyForTheEarlyRecordsOfARestartedJob(t *testing.T) {
	afterCutover(t, func(l *life) { l.must(l.flink.Submit(l.ctx, nil)) })
}

func TestWatch_ComparesAStoppedConnectorThatWasResumedByHand(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.setState(stopped)
		l.visit()
		l.restartOldJob()
		l.pass()
		l.visit()
		l.cancelJob()
		l.setState(running)
		l.must(l.connect.Resume(l.ctx, connector))
	})
}

func TestStatus_RecreatesAConnectorThatWasDeletedInARollback(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.beginRollback()
		l.must(l.connect.Delete(l.ctx, connector))
	})
}

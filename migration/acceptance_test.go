package migration_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// copied is a migration that has copied a record of each partition, with its proof.
func copied(t *testing.T, on *fixture) (*fixture, *migration.Proof) {
	t.Helper()
	w := on
	ctx := t.Context()
	if _, err := w.steps.Create(ctx); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	w.applyAndStart("ana")
	for p := range int32(3) {
		w.source.produce(t, p, 3)
	}
	proof, err := w.steps.Watch(ctx, w.plan, migration.WatchOptions{Within: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	w.awaitFlush(proof)
	return w, proof
}

// awaitFlush waits until Connect stores the offset of the last copied record.
func (w *fixture) awaitFlush(proof *migration.Proof) {
	w.Helper()
	for _, p := range proof.Partitions {
		for end, _ := p.End.Value(); ; {
			all, err := w.connect.Offsets(w.Context(), "mm2")
			if err != nil {
				w.Fatal(err)
			}
			if slices.ContainsFunc(all, func(o connectrest.Offset) bool {
				return strings.Contains(string(o.Partition), fmt.Sprintf(`"partition":%d`, p.Partition)) && strings.Contains(string(o.Offset), strconv.FormatInt(end-1, 10))
			}) {
				break
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
}

// criterionAttestations are the attestations for the criteria that cannot be observed here.
func criterionAttestations() map[migration.AcceptanceID]offsetmap.Attestation[string] {
	return map[migration.AcceptanceID]offsetmap.Attestation[string]{
		migration.AcceptRestart: *offsetmap.Attest("all workers were replaced one by one", "ana", "seen on the dashboard"),
	}
}

// states returns the criteria of a list that have the given state.
func states(l *migration.AcceptanceList, state migration.CriterionState) (out []migration.AcceptanceID) {
	for _, p := range l.Points {
		if p.State == state {
			out = append(out, p.ID)
		}
	}
	return out
}

func point(t *testing.T, l *migration.AcceptanceList, id migration.AcceptanceID) migration.Criterion {
	t.Helper()
	for _, p := range l.Points {
		if p.ID == id {
			return p
		}
	}
	t.Fatalf("there is no point %s", id)
	return migration.Criterion{}
}

func TestAMigrationIsAccepted(t *testing.T) {
	t.Parallel()
	w, proof := copied(t, prepared(t))
	list, err := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Proof: proof, Attested: criterionAttestations()})
	if err != nil {
		t.Fatal(err)
	}
	raw, err := list.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if err := schematest.Check(migration.AcceptanceListSchema(), raw); err != nil {
		t.Errorf("%v\n%s", err, raw)
	}
	want := []migration.AcceptanceID{
		migration.AcceptImported, migration.AcceptFirstRecord, migration.AcceptNothingMissing, migration.AcceptRunning,
		migration.AcceptOneWriter, migration.AcceptNoCompanions, migration.AcceptNoSynchronisation, migration.AcceptAsBefore,
	}
	if got := states(list, migration.Verified); !slices.Equal(got, want) || !list.Complete {
		t.Errorf("shown are %s, complete %t\n%s", got, list.Complete, raw)
	}
	for _, p := range list.Points {
		if len(p.Evidence) == 0 && p.State == migration.Verified {
			t.Errorf("%s is shown by nothing", p.ID)
		}
	}
	for id, by := range map[migration.AcceptanceID]string{migration.AcceptImage: "test", migration.AcceptRestart: "ana"} {
		if p := point(t, list, id); p.State != migration.Attested || p.Attested == nil || p.Attested.By != by {
			t.Errorf("%s: %s by %v", id, p.State, p.Attested)
		}
	}
}

// Nothing is verified for a migration that was not started or has no proof.
func TestAcceptanceListVerifiesOnlyWhatWasObserved(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	list, err := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Attested: criterionAttestations()})
	if !errors.Is(err, migration.ErrNotProven) || migration.ExitStatus(err) != migration.ExitNotProven {
		t.Fatal(err)
	}
	want := []migration.AcceptanceID{
		migration.AcceptImported, migration.AcceptFirstRecord, migration.AcceptNothingMissing, migration.AcceptRunning,
		migration.AcceptOneWriter, migration.AcceptNoSynchronisation, migration.AcceptAsBefore,
	}
	if got := states(list, migration.NotProven); !slices.Equal(got, want) || list.Complete {
		t.Errorf("not proven are %s", got)
	}
	for _, p := range list.Points {
		if (p.State == migration.NotProven) != (p.Next != "") {
			t.Errorf("%s is %s, and next comes %q", p.ID, p.State, p.Next)
		}
		if p.State == migration.NotProven && !strings.Contains(err.Error(), string(p.ID)+": ") {
			t.Errorf("the error does not name %s: %v", p.ID, err)
		}
	}
}

// companion adds one connector to the worker's list.
type companion struct {
	fastConnect
	class string
}

func (c companion) ListConnectors(ctx context.Context, expand ...connectrest.Expansion) (connectrest.ConnectorList, error) {
	all, err := c.fastConnect.ListConnectors(ctx, expand...)
	if err == nil {
		all["beside"] = connectrest.ListedConnector{Info: connectrest.ConnectorInfo{Name: "beside", Config: connectrest.Config{"connector.class": c.class}}}
	}
	return all, err
}

// journalWithoutBaseline is a journal whose start records have no baseline.
type journalWithoutBaseline struct{ journal.Journal }

func (j journalWithoutBaseline) Read(ctx context.Context) ([]journal.Entry, error) {
	all, err := j.Journal.Read(ctx)
	for i := range all {
		all[i].Baseline = nil
	}
	return all, err
}

func TestAcceptanceListNamesEachUnmetCriterion(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		happens func(*testing.T, *fixture, *migration.AcceptanceRequest)
		id      migration.AcceptanceID
		want    string
		old     bool // the journal was written by an earlier version
	}{
		"the offsets were altered": {
			happens: func(t *testing.T, w *fixture, _ *migration.AcceptanceRequest) {
				if err := w.connect.Stop(t.Context(), "mm2"); err != nil {
					t.Fatal(err)
				}
				if _, err := w.connect.AwaitStopped(t.Context(), "mm2"); err != nil {
					t.Fatal(err)
				}
				w.alter(0, 7)
			}, id: migration.AcceptImported, want: "Connect's offset is below the planned offset in 1 partition: orders-0 (7, planned 19)",
		},
		"the connector is paused": {
			happens: func(t *testing.T, w *fixture, _ *migration.AcceptanceRequest) {
				if err := w.connect.Pause(t.Context(), "mm2"); err != nil {
					t.Fatal(err)
				}
				w.await(connectrest.StatePaused)
			}, id: migration.AcceptRunning, want: "connector mm2 is PAUSED",
		},
		"the proof lacks a record": {
			happens: func(_ *testing.T, _ *fixture, r *migration.AcceptanceRequest) {
				r.Proof.Outcome, r.Proof.Missing = "failed", 1
			}, id: migration.AcceptNothingMissing, want: "ended with failed: 1 missing",
		},
		"a partition is not proven": {
			happens: func(_ *testing.T, _ *fixture, r *migration.AcceptanceRequest) {
				r.Proof.Outcome, r.Proof.Partitions[1].Outcome = "not-proven", "pending"
			}, id: migration.AcceptFirstRecord, want: "1 partition is not proven: orders-1 (pending)",
		},
		"records from before C": {
			happens: func(_ *testing.T, _ *fixture, r *migration.AcceptanceRequest) {
				r.Proof.Outcome, r.Proof.Partitions[0].Early = "failed", 2
			}, id: migration.AcceptFirstRecord, want: "orders-0 (2 records from before the cutover offset 20)",
		},
		"the proof reaches to the boundary": {
			happens: func(_ *testing.T, _ *fixture, r *migration.AcceptanceRequest) {
				r.Proof.Until = migration.UntilFirst(1)
			},
			id: migration.AcceptNothingMissing, want: `was limited to "boundary"`,
		},
		"the proof reaches to a number of records": {
			happens: func(_ *testing.T, _ *fixture, r *migration.AcceptanceRequest) {
				r.Proof.Until = migration.UntilRecords(3)
			},
			id: migration.AcceptAsBefore, want: `was limited to "records=3"`,
		},
		"the target is behind again": {
			happens: func(_ *testing.T, _ *fixture, r *migration.AcceptanceRequest) {
				r.Proof.Partitions[0].Lag, r.Proof.CreatedAt = 7, offsetmap.At(r.Proof.CreatedAt.Add(time.Minute)) // the proof took long
			},
			id: migration.AcceptRunning, want: "the lag was then 7 records",
		},
		"the proof is of some partitions": {
			happens: func(_ *testing.T, _ *fixture, r *migration.AcceptanceRequest) {
				r.Proof.Partitions = r.Proof.Partitions[:2]
			},
			id: migration.AcceptNothingMissing, want: "omits 1 partition of the plan, or has a different cutover offset for them: orders-2",
		},
		"the target has another number of partitions": {
			happens: func(t *testing.T, w *fixture, _ *migration.AcceptanceRequest) {
				if _, err := w.target.admin.CreatePartitions(t.Context(), 1, "orders"); err != nil {
					t.Fatal(err)
				}
			}, id: migration.AcceptAsBefore, want: "orders has 4, but source topic orders has 3",
		},
		"another config": {
			happens: func(t *testing.T, w *fixture, _ *migration.AcceptanceRequest) {
				config := w.config()
				config["sync.topic.configs.enabled"] = "true"
				if _, err := w.connect.ReplaceConfig(t.Context(), "mm2", config); err != nil {
					t.Fatal(err)
				}
			}, id: migration.AcceptNoSynchronisation, want: "the connector's config differs from the approved one in sync.topic.configs.enabled",
		},
		"a checkpoint connector": {
			happens: func(_ *testing.T, w *fixture, _ *migration.AcceptanceRequest) {
				w.otherConnect = companion{fastConnect{w.connect}, "org.apache.kafka.connect.mirror.MirrorCheckpointConnector"}
			}, id: migration.AcceptNoCompanions, want: "connector beside is a MirrorCheckpointConnector",
		},
		"a heartbeat connector, by its short name": {
			happens: func(_ *testing.T, w *fixture, _ *migration.AcceptanceRequest) {
				w.otherConnect = companion{fastConnect{w.connect}, "MirrorHeartbeat"}
			}, id: migration.AcceptNoCompanions, want: "connector beside is a MirrorHeartbeatConnector",
		},
		"a checkpoint connector, and a group that moved": {
			happens: func(t *testing.T, w *fixture, _ *migration.AcceptanceRequest) {
				w.target.commits(t, "report", 4)
				w.otherConnect = companion{fastConnect{w.connect}, "MirrorCheckpoint"}
			}, id: migration.AcceptNoSynchronisation, want: "the offsets of 1 empty group have changed",
		},
		"a journal of an earlier version": {
			happens: func(*testing.T, *fixture, *migration.AcceptanceRequest) {}, old: true,
			id: migration.AcceptNoSynchronisation, want: "has no snapshot of topic configs",
		},
		"nobody was there at a restart": {
			happens: func(_ *testing.T, _ *fixture, r *migration.AcceptanceRequest) { r.Attested = nil },
			id:      migration.AcceptRestart, want: "nothing was recorded before and after a restart",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, proof := copied(t, prepared(t))
			r := migration.AcceptanceRequest{Proof: proof, Attested: criterionAttestations()}
			c.happens(t, w, &r)
			var records journal.Journal = w.journal
			if c.old {
				records = journalWithoutBaseline{w.journal}
			}
			list, err := w.migrationWith(w.source.admin, records).AcceptanceList(t.Context(), w.plan, r)
			if list == nil || !errors.Is(err, migration.ErrNotProven) {
				t.Fatal(err)
			}
			if got := point(t, list, c.id); got.State != migration.NotProven || !strings.Contains(strings.Join(got.Open, "\n"), c.want) {
				t.Errorf("%s: %q, want %q", got.State, got.Open, c.want)
			}
		})
	}
}

// A busy source always has a record on its way when a proof ends.
func TestAcceptanceListTakesAQuickProofForCaughtUp(t *testing.T) {
	t.Parallel()
	w, proof := copied(t, prepared(t))
	proof.Partitions[0].Lag, proof.Lag = 7, []migration.LagPoint{{MeasuredAt: proof.CreatedAt.Add(-2 * time.Second)}}
	if _, err := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Proof: proof, Attested: criterionAttestations()}); err != nil {
		t.Error(err)
	}
}

func TestAnIdlePartitionNeedsAnAttestation(t *testing.T) {
	t.Parallel()
	w := started(t)
	proof, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	w.awaitFlush(&migration.Proof{Partitions: proof.Partitions[:1]})
	r := migration.AcceptanceRequest{Proof: proof, Attested: criterionAttestations()}
	list, err := w.steps.AcceptanceList(t.Context(), w.plan, r)
	if got := states(list, migration.NotProven); !errors.Is(err, migration.ErrNotProven) || !slices.Equal(got, []migration.AcceptanceID{migration.AcceptFirstRecord}) {
		t.Fatalf("%v, not proven are %s", err, got)
	}
	if got := point(t, list, migration.AcceptFirstRecord).Open; !strings.Contains(strings.Join(got, ""), "2 partitions have had no records since the cutover offset") {
		t.Error(got)
	}
	r.Attested[migration.AcceptFirstRecord] = *offsetmap.Attest("nobody writes to them", "ana", "asked the producers")
	if _, err := w.steps.AcceptanceList(t.Context(), w.plan, r); err != nil {
		t.Error(err)
	}
}

func TestAcceptanceListRefusesAnInvalidRequest(t *testing.T) {
	t.Parallel()
	w, proof := copied(t, prepared(t))
	other := *proof
	other.Plan = "sha256:" + strings.Repeat("0", 64)
	attestation := func(id migration.AcceptanceID, a offsetmap.Attestation[string]) map[migration.AcceptanceID]offsetmap.Attestation[string] {
		return map[migration.AcceptanceID]offsetmap.Attestation[string]{id: a}
	}
	for name, c := range map[string]struct {
		r    migration.AcceptanceRequest
		want string
	}{
		"proof of another plan":         {migration.AcceptanceRequest{Proof: &other}, "the proof is for plan sha256:000"},
		"attested observable criterion": {migration.AcceptanceRequest{Attested: attestation(migration.AcceptNothingMissing, *offsetmap.Attest("fine", "ana", "trust me"))}, "cannot be attested"},
		"attested unknown criterion":    {migration.AcceptanceRequest{Attested: attestation("weather", *offsetmap.Attest("fine", "ana", "seen"))}, `no criterion "weather"`},
		"attested without a name":       {migration.AcceptanceRequest{Attested: attestation(migration.AcceptRestart, *offsetmap.Attest("done", " ", "seen"))}, "without a name and a reason"},
		"blank attestation":             {migration.AcceptanceRequest{Attested: attestation(migration.AcceptRestart, *offsetmap.Attest("", "ana", "seen"))}, "is blank or is not valid UTF-8"},
		"attestation with a password":   {migration.AcceptanceRequest{Attested: attestation(migration.AcceptRestart, *offsetmap.Attest("see https://ana:geheim@wiki/1", "ana", "seen"))}, "user name or password"},
	} {
		list, err := w.steps.AcceptanceList(t.Context(), w.plan, c.r)
		if list != nil || err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "geheim") {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	if _, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Proof: proof}); !errors.Is(err, migration.ErrDrift) {
		t.Errorf("after the rollback: %v", err)
	}
}

// The criteria about records fail here because of the worker's behavior, and not because a
// proof was edited.
func TestAcceptanceListRejectsAnInexactCopy(t *testing.T) {
	t.Parallel()
	record := connecttest.Record{Topic: "orders", Partition: 0, Offset: 45}
	for name, c := range map[string]struct {
		fault connecttest.Fault
		want  map[migration.AcceptanceID]string
	}{
		"it begins two records too early": {connecttest.WrongSeek{By: -2}, map[migration.AcceptanceID]string{
			migration.AcceptFirstRecord: "orders-0 (2 records from before the cutover offset 20)",
		}},
		"it begins one record too late": {connecttest.WrongSeek{By: 1}, map[migration.AcceptanceID]string{
			migration.AcceptFirstRecord: "partitions are not proven: orders-0 (failed)", migration.AcceptNothingMissing: "ended with failed",
		}},
		"it drops a record": {connecttest.DropRecord{Record: record}, map[migration.AcceptanceID]string{
			migration.AcceptNothingMissing: "ended with failed: 1 missing",
		}},
		"it alters a record": {connecttest.AlterRecord{Record: record}, map[migration.AcceptanceID]string{
			migration.AcceptAsBefore: "ended with failed, 1 record altered",
		}},
		"a partition is silent": {connecttest.SilencePartition{Topic: "orders", Partition: 1}, map[migration.AcceptanceID]string{
			migration.AcceptFirstRecord: "orders-1 (",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := startedUnder(t, c.fault, 0, 1, 2)
			proof, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute, Quiet: 5 * time.Second})
			if err == nil || proof == nil {
				t.Fatalf("it is proven: %v", err)
			}
			list, err := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Proof: proof, Attested: criterionAttestations(), Between: time.Second})
			if list == nil || !errors.Is(err, migration.ErrNotProven) {
				t.Fatal(err)
			}
			for id, want := range c.want {
				if got := point(t, list, id); got.State != migration.NotProven || !strings.Contains(strings.Join(got.Open, "\n"), want) {
					t.Errorf("%s: %s: %q, want %q", id, got.State, got.Open, want)
				}
			}
		})
	}
}

package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/translate"
)

// Site is a cluster, with the MirrorSourceConnector that copies from it to the other site.
type Site struct {
	// Client holds the options for connecting to the cluster: seed brokers, TLS and SASL.
	Client []kgo.Opt

	Connect   *connectrest.Client
	Connector string
	Config    connectrest.Config
	// Attestations, Acceptances and Options apply to the connector's offset plan.
	// Attestations about Flink are ignored.
	Attestations offsetmap.Attestations
	Acceptances  []offsetmap.Acceptance
	Options      []migration.Option
}

// The defaults of a [Config].
const (
	DefaultWindow = 10 * time.Second
	DefaultWithin = 10 * time.Minute
)

// Config describes a drill. It must stay the same from the first call to the last.
type Config struct {
	// The connector of Primary must be running. The connector of Standby must be STOPPED or absent.
	Primary, Standby Site
	// Topics lists every topic that the connectors copy.
	Topics []string
	// Groups lists the groups to fail over. The default is every group on the primary that
	// has offsets for the topics.
	Groups []string
	// Dir is the directory for the report, plans and journals. Each drill needs its own.
	Dir string
	// Recording is the latest recording of the primary, or nil. Its offset syncs shorten the proof.
	Recording *translate.Recording
	// Flows returns the current flows outside the two sites' workers: third clusters, other
	// workers and Flink jobs. If it is nil, only the sites' workers are checked for loops.
	Flows func(context.Context) (flow.Set, error)
	// Window is how long the end offsets must stay unchanged. The default is 10 seconds.
	Window time.Duration
	// Within limits each wait for replication or for a connector. The default is 10 minutes.
	Within time.Duration
	// Progress is called with each gate before the gate is checked. It may be nil.
	Progress func(Gate)
}

// A Consent holds the operator's approval and waivers for one call.
type Consent struct {
	// By names the operator in the journal. It is required if Digest is set.
	By string
	// Digest approves the plan that an [ApprovalError] named.
	Digest      string
	Acceptances []offsetmap.Acceptance
}

// An ApprovalError reports that a plan needs approval. Either Groups or Offsets is set.
type ApprovalError struct {
	Digest, File string
	Groups       *translate.Plan
	Offsets      *offsetmap.Plan
}

// Error names the plan's file.
func (e *ApprovalError) Error() string { return "the plan " + e.File + " waits for approval" }

// A Drill is one failover and failback. All its state is stored in [Config.Dir].
type Drill struct {
	cfg              Config
	primary, standby *side
}

type side struct {
	Site
	name   string
	flow   translate.Flow
	client *kgo.Client
	admin  *kadm.Client
}

// New validates c without contacting a cluster. It fails if a required field is missing, or
// if a connector renames topics or may change or drop records. Call [Drill.Close] after use.
func New(c Config) (*Drill, error) {
	if c.Dir == "" || c.Window < 0 || c.Within < 0 {
		return nil, errors.New("a drill needs a directory, and durations that are not negative")
	}
	c.Window, c.Within = cmp.Or(c.Window, DefaultWindow), cmp.Or(c.Within, DefaultWithin)
	c.Topics, c.Groups = slices.Sorted(slices.Values(c.Topics)), slices.Sorted(slices.Values(c.Groups))
	primary, err := newSide("primary", c.Primary, c.Topics)
	if err != nil {
		return nil, err
	}
	standby, err := newSide("standby", c.Standby, c.Topics)
	if err != nil {
		primary.client.Close()
		return nil, err
	}
	return &Drill{c, primary, standby}, nil
}

func newSide(name string, s Site, topics []string) (*side, error) {
	if len(s.Client) == 0 || s.Connect == nil || s.Connector == "" {
		return nil, fmt.Errorf("the %s needs client options, a Connect client and a connector", name)
	}
	copied, err := translate.FlowOf(s.Config, topics...)
	if err != nil {
		return nil, fmt.Errorf("connector %s: %w", s.Connector, err)
	}
	for _, topic := range topics {
		if copied.Topics[topic] != topic {
			return nil, fmt.Errorf("connector %s copies %s to %s: a drill needs the same names on both sides (IdentityReplicationPolicy)",
				s.Connector, topic, copied.Topics[topic])
		}
	}
	client, err := kgo.NewClient(s.Client...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return &side{s, name, copied, client, kadm.NewClient(client)}, nil
}

// Close closes the drill's clients.
func (d *Drill) Close() {
	d.primary.client.Close()
	d.standby.client.Close()
}

// run is one call on one leg.
type run struct {
	cfg      Config
	consent  Consent
	from, to *side
	report   *Report
	leg      *Leg
	waived   []offsetmap.Finding // at the present gate
}

// gate checks or performs one step, and describes the result.
type gate struct {
	name Gate
	pass func(context.Context) (string, error)
}

// Switch starts or continues a failover or failback, and returns a nil error once every step
// ([Gate]) has passed. If a step fails, Switch returns both the report and the error. The error
// wraps:
//   - [*ApprovalError] if a plan needs approval;
//   - [*offsetmap.BlockedError] if findings block the step;
//   - [migration.ErrProofFailed] or [migration.ErrNotProven] if the copy is wrong or incomplete;
//   - [migration.ErrDrift] if the clusters, topics or groups differ from the first call;
//   - [ErrFlowsLeftOut] if [Config.Flows] was set earlier and is now nil.
func (d *Drill) Switch(ctx context.Context, way Way, c Consent) (*Report, error) {
	if way != There && way != Back {
		return nil, fmt.Errorf("way %q is neither %s nor %s", way, There, Back)
	}
	return d.locked(ctx, way, c, func(r *run) error {
		if err := r.reopenAfterWrites(ctx); err != nil {
			return err
		}
		return r.runGates(ctx, []gate{
			{Ready, r.ready},
			{WritesStopped, r.writesStopped},
			{Copied, r.copied},
			{GroupsTranslated, r.groupsTranslated},
			{CopyStopped, r.copyStopped},
			{ConsumersSwitched, r.consumersSwitched},
			{CopyReversed, r.copyReversed},
		})
	})
}

// Rehearse runs the steps that are safe while applications run. It checks the [Ready] step and
// compares source and target up to the current end offsets. It then commits translated offsets
// to temporary consumer groups, and deletes those groups. A rehearsal is journaled, but does
// not advance the drill.
func (d *Drill) Rehearse(ctx context.Context, c Consent) (*Report, error) {
	return d.locked(ctx, Rehearsal, c, func(r *run) error {
		return r.runGates(ctx, []gate{{Ready, r.ready}, {Copied, r.copiedSoFar}, {GroupsTranslated, r.shadowsTranslated}})
	})
}

func (d *Drill) locked(ctx context.Context, way Way, c Consent, do func(*run) error) (*Report, error) {
	if c.Digest != "" && strings.TrimSpace(c.By) == "" {
		return nil, fmt.Errorf("%w: the approver's name is missing", migration.ErrApproval)
	}
	r := &run{cfg: d.cfg, consent: c, from: d.primary, to: d.standby}
	if err := os.MkdirAll(d.cfg.Dir, 0o700); err != nil {
		return nil, err
	}
	release, err := statedir.TakeLock(ctx, d.cfg.Dir, r.from.Connector, c.By)
	if err != nil {
		return nil, err
	}
	defer release()
	if err := r.load(ctx, way); err != nil {
		return nil, err
	}
	return r.report, do(r)
}

func (r *run) runGates(ctx context.Context, gates []gate) error {
	for _, g := range gates {
		if r.leg.Has(g.name) {
			continue
		}
		if r.cfg.Progress != nil {
			r.cfg.Progress(g.name)
		}
		r.waived = nil
		if err := r.journal(ctx, string(g.name), journal.PhaseBegin, ""); err != nil {
			return err
		}
		seen, err := g.pass(ctx)
		if err != nil {
			phase := journal.PhaseFailed
			if ctx.Err() != nil || errors.Is(err, translate.ErrIncomplete) || migration.ExitStatus(err) == migration.ExitUnknown {
				phase = journal.PhaseUnknown
			}
			return errors.Join(fmt.Errorf("gate %s: %w", g.name, err), r.journal(ctx, string(g.name), phase, err.Error()))
		}
		r.leg.Passed = append(r.leg.Passed, Passed{Gate: g.name, At: offsetmap.At(time.Now()), Seen: seen, Accepted: r.waived})
		if err := errors.Join(r.save(), r.journal(ctx, string(g.name), journal.PhaseDone, seen)); err != nil {
			return err
		}
	}
	return nil
}

package offsetmap

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/usertime"
)

// An Attestation is a fact that no API can verify, confirmed by a named person.
type Attestation[T any] struct {
	Value  T      `json:"value"`
	By     string `json:"by"`
	Reason string `json:"reason"`
}

// Attest returns an attestation of value, with the person's name and reason.
func Attest[T any](value T, by, reason string) *Attestation[T] {
	return &Attestation[T]{Value: value, By: by, Reason: reason}
}

// Check returns an error if the name or the reason is missing or is not UTF-8, or if any
// field contains a URL with credentials.
func (a Attestation[T]) Check() error {
	switch {
	case a.By == "" && a.Reason == "":
		return errors.New("not filled in: it needs a name (by) and a reason")
	case strings.TrimSpace(a.By) == "" || strings.TrimSpace(a.Reason) == "":
		return fmt.Errorf("attested without a name and a reason (by %q, reason %q)", a.By, a.Reason)
	case !utf8.ValidString(a.By) || !utf8.ValidString(a.Reason):
		return fmt.Errorf("the name %q or the reason %q is not UTF-8", a.By, a.Reason)
	case hasUser(a.By) || hasUser(a.Reason) || hasUser(fmt.Sprint(a.Value)):
		return errors.New("it contains a URL with a user name or password, which the plan would store: remove the credentials")
	}
	return nil
}

// Attestations are the facts about the old job that a person confirms. The fields that are
// always required come first. Evidence that contradicts an attestation blocks the plan.
type Attestations struct {
	CopyOnly       *Attestation[bool]          `json:"copyOnly"`       // the job neither filters nor changes records
	FlinkStopped   *Attestation[FlinkEnd]      `json:"flinkStopped"`   // how the job ended
	AutoRestartOff *Attestation[bool]          `json:"autoRestartOff"` // nothing restarts the job automatically
	SinkGuarantee  *Attestation[SinkGuarantee] `json:"sinkGuarantee"`  // the sink's delivery guarantee
	Isolation      *Attestation[Isolation]     `json:"isolation"`      // the source consumer's isolation.level
	Checkpointing  *Attestation[string]        `json:"checkpointing"`  // interval such as "1m30s", or "off"; required when planning from a group
	RollbackWindow *Attestation[string]        `json:"rollbackWindow"` // how long a rollback must stay possible, such as "72h"; Confirm.Limits requires it
	MaxDuplicates  *Attestation[int64]         `json:"maxDuplicates"`  // the number of duplicates that consumers tolerate; Confirm.Limits requires it
	Confirm        Confirmations               `json:"confirm"`        // the checklist to complete before a migration
	// PredecessorStopped confirms that every instance of a [Predecessor] has stopped. It
	// replaces the attestations about Flink when the positions come from a predecessor.
	PredecessorStopped *Attestation[bool] `json:"predecessorStopped,omitempty"`
}

// FlinkEnd says how the old job ended.
type FlinkEnd string

const (
	StoppedWithSavepoint FlinkEnd = "stopped-with-savepoint"
	Canceled             FlinkEnd = "canceled"
	Failed               FlinkEnd = "failed"
)

// SinkGuarantee is the delivery guarantee of the old job's KafkaSink
// (org.apache.flink.connector.base.DeliveryGuarantee), whose default is none.
type SinkGuarantee string

const (
	SinkNone        SinkGuarantee = "none"
	SinkAtLeastOnce SinkGuarantee = "at-least-once"
	SinkExactlyOnce SinkGuarantee = "exactly-once"
)

var sinkGuarantees = []SinkGuarantee{SinkNone, SinkAtLeastOnce, SinkExactlyOnce}

// Valid reports whether g is [SinkNone], [SinkAtLeastOnce] or [SinkExactlyOnce].
func (g SinkGuarantee) Valid() bool { return slices.Contains(sinkGuarantees, g) }

// CheckSinkNone is the only finding of [Attestations.Check] that evidence can resolve. With
// the guarantee none, the job's positions may be ahead of the target. A caller that has
// found the record before each cutover offset on the target replaces the finding with a
// [Warn] finding of this check that gives the evidence. [Seal] requires that warning.
const CheckSinkNone = checkid.AttestSinkNone

// Check returns a blocking finding for each:
//
//   - required attestation that is missing
//   - attestation without a name or a reason, or with a value that rules out a migration
//   - item of Confirm that is not confirmed
//
// These findings cannot be waived.
func (a Attestations) Check() []Finding {
	var out blocks
	require(&out, checkid.AttestCopyOnly, a.CopyOnly, notAttested,
		isTrue("a job that does more than copy cannot be replaced by MirrorMaker 2"))
	require(&out, checkid.AttestFlinkStopped, a.FlinkStopped, notAttested, oneOf(StoppedWithSavepoint, Canceled, Failed))
	require(&out, checkid.AttestAutoRestartOff, a.AutoRestartOff, notAttested,
		isTrue("if the job can restart automatically, the target can have two writers"))
	require(&out, checkid.AttestSinkGuarantee, a.SinkGuarantee, notAttested, oneOf(sinkGuarantees...))
	if a.SinkGuarantee != nil && a.SinkGuarantee.Value == SinkNone {
		out.block(checkid.AttestSinkNone, "",
			"with the sink guarantee none, the job's positions may be ahead of the target; this blocks until the records before C are found on the target")
	}
	require(&out, checkid.AttestIsolation, a.Isolation, notAttested, oneOf(isolations...))
	optional(&out, checkid.AttestCheckpointing, a.Checkpointing, func(v string) string {
		if v == "off" {
			return ""
		}
		return duration(v)
	})
	optional(&out, checkid.AttestPredecessorStopped, a.PredecessorStopped, isTrue(
		"while the previous replicator runs, the target would have two writers"))
	optional(&out, checkid.AttestRollbackWindow, a.RollbackWindow, duration)
	optional(&out, checkid.AttestMaxDuplicates, a.MaxDuplicates, func(v int64) string {
		return problem(v < 0, "the number of records must not be negative")
	})
	return append(out, a.unconfirmed()...)
}

// CheckGroupPlan returns a finding for each missing attestation that a plan made only from
// a consumer group needs, in addition to those of [Attestations.Check].
func (a Attestations) CheckGroupPlan() []Finding {
	var out blocks
	if a.Checkpointing == nil {
		out.block(checkid.AttestCheckpointing, "",
			"not attested; a plan from a consumer group needs the checkpoint interval, or off: without checkpoints the group's offsets are ahead of the target")
	}
	return out
}

const notAttested = "not attested; no API can verify this, so a person must attest it"

// require is like optional, but blocks with the text missing if there is no attestation.
func require[T any](out *blocks, check string, a *Attestation[T], missing string, wrong func(T) string) {
	if a == nil {
		out.block(check, "", "%s", missing)
	}
	optional(out, check, a, wrong)
}

func optional[T any](out *blocks, check string, a *Attestation[T], wrong func(T) string) {
	switch {
	case a == nil:
	case a.Check() != nil:
		out.block(check, "", "%v", a.Check())
	default:
		if w := wrong(a.Value); w != "" {
			out.block(check, "", "attested %v by %s: %s", a.Value, a.By, w)
		}
	}
}

func problem(wrong bool, text string) string {
	if wrong {
		return text
	}
	return ""
}

func isTrue(otherwise string) func(bool) string {
	return func(v bool) string { return problem(!v, otherwise) }
}

func oneOf[T ~string](values ...T) func(T) string {
	return func(v T) string { return problem(!slices.Contains(values, v), fmt.Sprintf("want one of %q", values)) }
}

func duration(v string) string {
	d, err := usertime.ParseDuration(v)
	return problem(err != nil || d <= 0, "want a duration such as 90s or 72h")
}

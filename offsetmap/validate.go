package offsetmap

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
)

var (
	digestForm = regexp.MustCompile(`^sha256:[0-9a-f]{64}$`)
	sha256Form = regexp.MustCompile(`^[0-9a-f]{64}$`)
)

// validator collects the problems of a body, each with its location.
type validator struct {
	errs     []error
	unlisted int
}

// maxProblems bounds the memory and the message for a large plan in which every row is damaged.
const maxProblems = 100

func (v *validator) bad(place, format string, args ...any) {
	if len(v.errs) >= maxProblems {
		v.unlisted++
		return
	}
	v.errs = append(v.errs, &PlaceError{"body." + place, fmt.Sprintf(format, args...)})
}

// text requires UTF-8, because JSON would silently replace other bytes with U+FFFD. Each
// text is checked separately, because two invalid halves could join into a valid character.
func (v *validator) text(place string, texts ...string) {
	for _, s := range texts {
		if !utf8.ValidString(s) {
			v.bad(place, "%q is not UTF-8", s)
		}
	}
}

func (v *validator) need(place, s string) {
	v.text(place, s)
	if strings.TrimSpace(s) == "" {
		v.bad(place, "empty")
	}
}

// wholeSeconds refuses a fraction, which the digest would not cover.
func (v *validator) wholeSeconds(place string, t Time) {
	if t.Nanosecond() != 0 {
		v.bad(place, "%s and a fraction of a second", t)
	}
}

// validate checks the body against the rules that Resolve follows, so that plans from other
// sources obey them too. The error wraps ErrPlan and lists the first problems.
func (b *Body) validate() error {
	var v validator
	v.head(b)
	v.attestations(b)
	v.findings(b)
	v.earlier(b.Earlier)
	v.rows(b)
	if v.errs == nil {
		return nil
	}
	if v.unlisted > 0 {
		v.errs = append(v.errs, fmt.Errorf("and %d more", v.unlisted))
	}
	return fmt.Errorf("%w: %w", ErrPlan, errors.Join(v.errs...))
}

func (v *validator) head(b *Body) {
	v.need("tool.name", b.Tool.Name)
	v.need("tool.version", b.Tool.Version)
	v.need("source.id", b.Source.ID)
	v.need("target.id", b.Target.ID)
	v.need("connector.name", b.Connector.Name)
	v.need("connector.sourceAlias", b.Connector.SourceAlias)
	v.need("worker.version", b.Worker.Version)
	v.text("worker.commit", b.Worker.Commit)
	v.text("worker.clusterId", b.Worker.ClusterID)
	v.text("worker.pluginVersion", b.Worker.PluginVersion)
	if !digestForm.MatchString(b.Connector.Config) {
		v.bad("connector.configDigest", "%q is not a digest", b.Connector.Config)
	}
	active := b.Connector.ActiveTopics
	for i, t := range active {
		place := fmt.Sprintf("connector.activeTopics[%d]", i)
		if err := ValidateTopic(t); err != nil {
			v.bad(place, "%v", err)
		}
		if i > 0 && active[i-1] >= t {
			v.bad(place, "%s after %s: not sorted, or listed twice", t, active[i-1])
		}
	}
	if b.Source.ID != "" && b.Source.ID == b.Target.ID {
		v.bad("target.id", "the same cluster as the source")
	}
	if b.Worker.ProducerClusterID != b.Target.ID {
		v.bad("worker.producerClusterId", "the data producer reaches cluster %q, the target is %q", b.Worker.ProducerClusterID, b.Target.ID)
	}
	v.wholeSeconds("createdAt", b.CreatedAt)
	v.wholeSeconds("expiresAt", b.ExpiresAt)
	if b.CreatedAt.Year() < 1970 {
		v.bad("createdAt", "%s is not a valid creation time", b.CreatedAt)
	}
	if !b.ExpiresAt.After(b.CreatedAt.Time) || b.ExpiresAt.Year() > 9999 {
		v.bad("expiresAt", "%s is not a time after createdAt, %s", b.ExpiresAt, b.CreatedAt)
	}
	if b.Predecessor != nil {
		v.predecessor(b)
	} else if b.Savepoint == nil && b.Group == nil {
		v.bad("savepoint", "neither a savepoint nor a group")
	}
	if b.Group != nil {
		v.need("group.id", b.Group.ID)
	}
	if s := b.Savepoint; s != nil {
		v.need("savepoint.location", s.Location)
		v.need("savepoint.operatorId", s.OperatorID)
		v.text("savepoint.uid", s.UID)
		if s.MetadataVersion < 0 || s.CheckpointID < 0 {
			v.bad("savepoint", "metadata version %d or checkpoint id %d is negative", s.MetadataVersion, s.CheckpointID)
		}
		if len(s.Files) == 0 {
			v.bad("savepoint.files", "no file")
		}
		for i, f := range s.Files {
			v.need(fmt.Sprintf("savepoint.files[%d].name", i), f.Name)
			if !sha256Form.MatchString(f.SHA256) {
				v.bad(fmt.Sprintf("savepoint.files[%d].sha256", i), "%q is not a SHA-256 in hex", f.SHA256)
			}
		}
	}
}

// attestations checks the required attestations. With the sink guarantee none, it requires
// the finding that gives the evidence.
func (v *validator) attestations(b *Body) {
	for _, f := range b.Attestations.CheckFor(b.Origin()) {
		answered := f.Check == CheckSinkNone && slices.ContainsFunc(b.Findings, func(o Finding) bool { return o.Check == CheckSinkNone })
		if !answered {
			v.bad("attestations", "%s: %s", f.Check, f.Detail)
		}
	}
	if !slices.Contains(isolations, b.Isolation) {
		v.bad("isolation", "%q is not one of %q", b.Isolation, isolations)
	}
	if a := b.Attestations.Isolation; a != nil && a.Value != b.Isolation {
		v.bad("isolation", "%q, but the attested value is %q", b.Isolation, a.Value)
	}
}

// findings checks that no finding blocks, and that each waived finding has a waiver in
// this plan.
func (v *validator) findings(b *Body) {
	for i, a := range b.Acceptances {
		place := fmt.Sprintf("acceptances[%d]", i)
		for _, p := range a.problems() {
			v.bad(place, "%s", p)
		}
		v.text(place, a.Check, a.Scope, a.By, a.Reason)
	}
	index := indexWaivers(b.Acceptances)
	for i, f := range b.Findings {
		place := fmt.Sprintf("findings[%d]", i)
		if i > 0 && b.Findings[i-1].Compare(f) > 0 {
			v.bad(place, "not sorted")
		}
		v.need(place+".check", f.Check)
		v.text(place, f.Scope, f.Detail)
		if !slices.Contains([]Acceptable{Never, Exact, ByScope}, f.Acceptable) {
			v.bad(place+".acceptable", "%q", f.Acceptable)
		}
		switch {
		case f.Severity == Block:
			v.bad(place, "%s blocks, and was not waived", f.Check)
		case f.Severity != Warn && f.Severity != Info:
			v.bad(place+".severity", "%q", f.Severity)
		case !slices.Contains([]Severity{"", Warn, Block}, f.SinceDraft):
			v.bad(place+".sinceDraft", "%q", f.SinceDraft)
		case f.Accepted == nil && f.Unmade && f.SinceDraft != Block:
			v.bad(place, "%s could not run, and was not waived", f.Check)
		case f.Accepted == nil:
		case f.Severity != Warn, !slices.ContainsFunc(index.covering(f), func(i int) bool { return b.Acceptances[i] == *f.Accepted }):
			v.bad(place+".accepted", "no waiver in the plan covers %s for %q", f.Check, f.Scope)
		}
	}
}

func (v *validator) earlier(plans []EarlierPlan) {
	for i, e := range plans {
		place := fmt.Sprintf("earlier[%d]", i)
		if !digestForm.MatchString(e.Digest) {
			v.bad(place+".digest", "%q is not a digest", e.Digest)
		}
		for j, p := range e.Partitions {
			place := fmt.Sprintf("%s.partitions[%d]", place, j)
			if err := p.Validate(); err != nil {
				v.bad(place, "%v", err)
			}
			if j > 0 {
				v.order(place, e.Partitions[j-1].TopicPartition, p.TopicPartition)
			}
		}
	}
}

func (v *validator) order(place string, last, tp TopicPartition) {
	switch c := last.Compare(tp); {
	case c == 0:
		v.bad(place, "partition %s is listed twice", tp)
	case c > 0:
		v.bad(place, "not sorted by topic and partition: %s after %s", tp, last)
	}
}

func (v *validator) rows(b *Body) {
	accepted := make(map[[2]string]bool)
	for _, f := range b.Findings {
		tolerated := f.SinceDraft == Block && f.Check != checkid.SourceOffsetExpired // only a waiver may skip records
		if f.Accepted != nil || tolerated {
			accepted[[2]string{f.Check, f.Scope}] = true
		}
	}
	want := b.Origin()
	if len(b.Rows) == 0 {
		v.bad("rows", "no partition")
	}
	var topics topicChecker
	for i, r := range b.Rows {
		bad := func(format string, args ...any) {
			v.bad(fmt.Sprintf("rows[%d] (%s)", i, r), format, args...)
		}
		if i > 0 {
			v.order(fmt.Sprintf("rows[%d]", i), b.Rows[i-1].TopicPartition, r.TopicPartition)
		}
		for _, p := range r.problems() {
			bad("%s", p)
		}
		if text := topics.next(r.Topic, r.TopicID, r.TargetTopic); text != "" {
			bad("%s", text)
		}
		if r.Origin != want && r.Origin != FromNothing {
			bad("origin %q, but the plan is made from the %s", r.Origin, want)
		}
		if r.Next.Compare(r.LastStable) > 0 && b.Isolation != ReadUncommitted {
			bad("the cutover offset C = %s is above the last stable offset %s, which a %s job cannot have passed", r.Next, r.LastStable, b.Isolation)
		}
		if f, needed := r.needs(); needed && !accepted[[2]string{f.Check, f.Scope}] {
			bad("the rule %s needs a waiver of %s for %q, which is not among the findings", r.Rule, f.Check, f.Scope)
		}
	}
}

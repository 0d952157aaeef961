package schemaids

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// Registry is a schema registry. *sr.Client satisfies it.
type Registry interface {
	SchemaByID(ctx context.Context, id int) (sr.Schema, error)
	SchemaByGUID(ctx context.Context, guid string) (sr.SubjectSchema, error)
	SchemaByVersion(ctx context.Context, subject string, version int) (sr.SubjectSchema, error)
}

// maxReferences limits the traversal, in case a registry returns new references endlessly.
const maxReferences = 1000

type outcome struct {
	verdict    Verdict
	detail     string
	registered bool // on the source
}

type comparer struct {
	source, target Registry
	done           map[lookup]outcome
	down           string // why a registry cannot be reached; each further try would time out
}

// lookup is an id with its subject on each side. Each context of a registry has its own
// ids, and the registry picks the context by the subject.
type lookup struct {
	schemaID
	sourceSubject, targetSubject string
}

// in resolves an id as a deserializer does.
func (id schemaID) in(ctx context.Context, r Registry, subject string) (sr.Schema, error) {
	if id.guid != "" { // unique across contexts
		s, err := r.SchemaByGUID(ctx, id.guid)
		return inContextOf(s.Subject, s.Schema), err
	}
	withSubject := sr.WithParams(ctx, sr.Subject(subject))
	s, err := r.SchemaByID(withSubject, id.number)
	if notFound(err) { // with other subject name strategies, deserializers send no subject
		return r.SchemaByID(ctx, id.number)
	}
	// SchemaByID does not report the context in which the id was found. If this response does not
	// report it either, the registry searches its contexts for the references.
	if lister, ok := r.(versionLister); ok && err == nil && len(s.References) > 0 {
		if versions, err := lister.SchemaVersionsByID(sr.WithParams(withSubject, sr.ShowDeleted), id.number); err == nil && len(versions) > 0 {
			s = inContextOf(versions[0].Subject, s)
		}
	}
	return s, err
}

type versionLister interface {
	SchemaVersionsByID(ctx context.Context, id int) ([]sr.SubjectVersion, error)
}

// inContextOf assigns the context of the schema's subject to references without a context, as
// the registry does. A subject with a context has the form :.CONTEXT:NAME.
func inContextOf(subject string, s sr.Schema) sr.Schema {
	const marker = ":."
	rest, qualified := strings.CutPrefix(subject, marker)
	if !qualified {
		return s
	}
	name, _, _ := strings.Cut(rest, ":")
	s.References = slices.Clone(s.References)
	for i, ref := range s.References {
		if !strings.HasPrefix(ref.Subject, marker) {
			s.References[i].Subject = marker + name + ":" + ref.Subject
		}
	}
	return s
}

func (c *comparer) compare(ctx context.Context, id lookup) outcome {
	o, done := c.done[id]
	if done {
		return o
	} else if c.down != "" {
		return outcome{verdict: Unknown, detail: c.down}
	}
	switch ours, err := id.in(ctx, c.source, id.sourceSubject); {
	case notFound(err):
		o = outcome{
			verdict: Unresolved,
			detail:  "the source's registry does not know the schema id: the schema is lost, or the data only happens to begin with a zero byte",
		}
	case err != nil:
		o = c.unread("source", err)
	default:
		theirs, err := id.in(ctx, c.target, id.targetSubject)
		o = c.schemas(ctx, ours, theirs, err, map[[2]sr.SchemaReference]bool{})
		o.registered = true
	}
	c.done[id] = o
	return o
}

// schemas compares the source's schema with the target's response. It follows references,
// because the same subject and version can also hold different text.
func (c *comparer) schemas(ctx context.Context, ours, theirs sr.Schema, targetErr error, seen map[[2]sr.SchemaReference]bool) outcome {
	switch {
	case notFound(targetErr):
		return outcome{verdict: Missing, detail: "the target's registry does not have it"}
	case targetErr != nil:
		return c.unread("target", targetErr)
	case ours.Schema == "" || theirs.Schema == "":
		return outcome{verdict: Unknown, detail: "a registry answered without a schema: check its URL"}
	case ours.Type != theirs.Type || !sameText(ours.Schema, theirs.Schema):
		return outcome{verdict: Different, detail: fmt.Sprintf("the schemas differ: %s on the source, %s on the target", describe(ours), describe(theirs))}
	case len(ours.References) != len(theirs.References):
		return outcome{
			verdict: Different,
			detail:  fmt.Sprintf("%s on the source, %d on the target", english.Count(len(ours.References), "reference"), len(theirs.References)),
		}
	}
	for _, ref := range ours.References {
		i := slices.IndexFunc(theirs.References, func(r sr.SchemaReference) bool { return r.Name == ref.Name })
		if i < 0 {
			return outcome{verdict: Different, detail: "the target's schema has no reference " + ref.Name}
		}
		pair := [2]sr.SchemaReference{ref, theirs.References[i]}
		if seen[pair] {
			continue
		}
		if len(seen) == maxReferences {
			return outcome{verdict: Unknown, detail: fmt.Sprintf("the schema has more than %d references: compare it manually", maxReferences)}
		}
		seen[pair] = true
		deletedToo := sr.WithParams(ctx, sr.ShowDeleted) // as in a deserializer's request
		a, err := c.source.SchemaByVersion(deletedToo, ref.Subject, ref.Version)
		if err != nil {
			return c.unread("source", err)
		}
		b, err := c.target.SchemaByVersion(deletedToo, pair[1].Subject, pair[1].Version)
		if o := c.schemas(ctx, inContextOf(a.Subject, a.Schema), inContextOf(b.Subject, b.Schema), err, seen); o.verdict != Equal {
			if len(seen) < maxReferences { // otherwise the path could be just as long
				o.detail = "reference " + ref.Name + ": " + o.detail
			}
			return o
		}
	}
	return outcome{verdict: Equal}
}

// notFound uses the registry's own error codes, because a wrong URL also gives a plain 404.
func notFound(err error) bool {
	answer, ok := errors.AsType[*sr.ResponseError](err)
	return ok && slices.Contains([]int{sr.ErrSchemaNotFound.Code, sr.ErrSubjectNotFound.Code, sr.ErrVersionNotFound.Code}, answer.ErrorCode)
}

// unread quotes neither URL nor body, because they may contain credentials or the id.
func (c *comparer) unread(side string, err error) outcome {
	detail := "the " + side + "'s registry "
	if answer, ok := errors.AsType[*sr.ResponseError](err); ok {
		detail += fmt.Sprintf("answered with status %d (error code %d): check its URL and the credentials", answer.StatusCode, answer.ErrorCode)
	} else if cause, ok := errors.AsType[net.Error](err); ok {
		detail += "cannot be reached: " + unreached(cause)
		c.down = detail
	} else {
		detail += "returned a response that is not a schema: check its URL"
	}
	return outcome{verdict: Unknown, detail: detail}
}

// unreached quotes only errors that are known to contain no part of a response. net/http quotes
// a line that it cannot parse, and the credentials to redact from that line are not known here.
func unreached(err net.Error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Error()
	}
	if untrusted, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return untrusted.Error()
	}
	for _, known := range []error{http.ErrSchemeMismatch, context.Canceled, context.DeadlineExceeded, io.EOF, io.ErrUnexpectedEOF} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	if err.Timeout() {
		return "it does not answer in time"
	}
	return "the request got no valid HTTP response (the reason is hidden, because it may contain the credentials): check its URL"
}

// sameText ignores white space and member order in JSON. Any other text is Protobuf, and must be
// equal except for leading and trailing white space.
func sameText(a, b string) bool {
	parse := func(text string) any {
		var v any
		d := json.NewDecoder(strings.NewReader(text))
		d.UseNumber()
		if !json.Valid([]byte(text)) || d.Decode(&v) != nil {
			return []byte(strings.TrimSpace(text))
		}
		return v
	}
	return reflect.DeepEqual(parse(a), parse(b))
}

func describe(s sr.Schema) string {
	var named struct{ Name, Title string }
	_ = json.Unmarshal([]byte(s.Schema), &named) // not every schema has a name
	return fmt.Sprintf("%s %s (%d bytes)", s.Type, restapi.Line(cmp.Or(named.Name, named.Title, "schema"), 80), len(s.Schema))
}

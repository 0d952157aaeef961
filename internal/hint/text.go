package hint

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// A Text is a format with references, and its arguments. The zero Text is empty.
type Text struct {
	format string
	args   []any
}

// Textf returns a [Text]. The format must be the product's own, and never a user's text.
func Textf(format string, args ...any) Text {
	if false {
		_ = fmt.Errorf(format, args...) // makes go vet check the formats of all callers
	}
	return Text{format, args}
}

// Plain returns a [Text] without arguments. As with [Textf], the text must be the product's own.
func Plain(text string) Text { return Text{format: strings.ReplaceAll(text, "%", "%%")} }

// String words the text for a Go caller.
func (t Text) String() string { return Go.Text(t) }

// IsZero reports whether the text is empty.
func (t Text) IsZero() bool { return t.format == "" }

func (t Text) or(other Text) Text {
	if t.IsZero() {
		return other
	}
	return t
}

// A Step is a step whose arguments are only known at run time, such as {"start", "--digest", digest}.
type Step []string

// String returns the step's name in Go.
func (s Step) String() string { return Go.step(s) }

// A Field is a setting under the name that its user has written: a field of migration.yaml or of
// workspace.Setup. Unlike with {set:}, a Go caller reads it unchanged.
type Field string

// A File is the path of the migration file. A user of the chart has written the values file in its place.
type File string

var (
	reference = regexp.MustCompile(`\{(run|set|the):([^{}]+)\}|\{(again|file|program)\}`)
	variants  = regexp.MustCompile(`(?s)\[\[.*?\|\|.*?\]\]`)
	// stepOrVerb matches what may stand for a step in a format.
	stepOrVerb = regexp.MustCompile(`\{run:([^{}]+)\}|\{again\}|%`)
	// quotedStep matches a step in backticks, which mark a command. A Go name is not a command.
	quotedStep = regexp.MustCompile("`(\\{run:[^{}]+\\})`")
	// runStep matches a step with the verb before it. A user of the chart sets values instead, and the step's wording has that verb.
	runStep         = regexp.MustCompile("\\b(?:([Rr])un|use) [`\"]?(\\{run:[^{}]+\\})[`\"]?")
	stepOrReference = regexp.MustCompile(runStep.String() + "|" + reference.String())
	// placeholder matches what the user or preflight.Names still has to fill in, such as <GROUP>.
	placeholder = regexp.MustCompile(`^<[A-Z-]+>$`)
)

// Step returns the first step that the text names. It returns nil if there is none, or if that step is {again}.
func (t Text) Step() Step {
	args := t.args
	for _, m := range stepOrVerb.FindAllStringSubmatch(t.format, -1) {
		if m[0] != "%" {
			return slices.Collect(strings.FieldsSeq(m[1]))
		}
		if len(args) == 0 {
			continue
		}
		switch arg := args[0].(type) {
		case Step:
			return arg
		case Text:
			return arg.Step()
		}
		args = args[1:]
	}
	return nil
}

// Repeats reports whether the text refers to the command or the call that has failed.
func (t Text) Repeats() bool { return strings.Contains(t.format, "{again}") }

// setting returns the key of the first setting that the text names, or "".
func (t Text) setting() string {
	for _, m := range reference.FindAllStringSubmatch(Go.choose(t.format), -1) {
		if m[1] == "set" {
			return m[2]
		}
	}
	for _, arg := range t.args {
		if field, ok := arg.(Field); ok {
			return string(field)
		}
	}
	return ""
}

// An Audience is a column of names.txt.
type Audience int

// The audiences.
const (
	ForGo Audience = iota
	ForProgram
	ForChart
)

// A Reader words texts for one audience. The zero Reader is [Go].
type Reader struct {
	Audience Audience
	Name     string // the program's name
	// Command returns the command line that runs a step. Go needs none.
	Command func(Step) string
	// Again is the command line that repeats what has failed. It may be empty.
	Again string
	// NoFile says that the command takes flags in place of a migration file.
	NoFile bool
	// Facts gives the text of {the:KEY} by key, in place of the words in names.txt.
	Facts map[string]string
	// Word, if not nil, may word an error of another package, such as a list of findings.
	Word func(error) (text string, done bool)
}

// Go words texts for a caller of the library.
var Go Reader

// Program returns the reader for a user who calls the program by name, with file as -f. file may be empty.
func Program(name, file string) Reader {
	return Reader{Audience: ForProgram, Name: name, Command: func(step Step) string {
		if file != "" && step.readsFile() {
			step = slices.Concat(Step{"-f", file}, step)
		}
		words := []string{name}
		for _, word := range step {
			if !placeholder.MatchString(word) {
				word = escape.Argument(word)
			}
			words = append(words, word)
		}
		return strings.Join(words, " ")
	}}
}

// Expand replaces the references in a text of the product that has no arguments, such as a check's remedy.
func (r Reader) Expand(text string) string { return r.Text(Plain(text)) }

// format replaces the references in a format, and keeps its verbs.
func (r Reader) format(format string) string {
	format = r.choose(format)
	if r.Audience == ForGo {
		format = quotedStep.ReplaceAllString(format, "$1")
	}
	word := func(ref string) string { return strings.ReplaceAll(r.name(strings.Trim(ref, "{}")), "%", "%%") }
	if r.Audience != ForChart {
		return reference.ReplaceAllStringFunc(format, word)
	}
	return stepOrReference.ReplaceAllStringFunc(format, func(found string) string {
		m := runStep.FindStringSubmatch(found)
		switch {
		case m == nil:
			return word(found)
		case m[1] == "R":
			return "S" + strings.TrimPrefix(word(m[2]), "s")
		default:
			return word(m[2])
		}
	})
}

// choose keeps the reader's part of each [[Go||program||chart]].
func (r Reader) choose(text string) string {
	return variants.ReplaceAllStringFunc(text, func(found string) string {
		parts := strings.Split(found[2:len(found)-2], "||")
		return parts[min(int(r.Audience), len(parts)-1)]
	})
}

// name returns the reader's name for a reference without its braces.
func (r Reader) name(ref string) string {
	switch sort, key, _ := strings.Cut(ref, ":"); sort {
	case "run":
		return r.step(strings.Fields(key))
	case "set":
		return r.setting(key)
	case "the":
		return cmp.Or(r.Facts[key], names[ref][r.Audience])
	case "program":
		return cmp.Or(r.Name, "flinkmm2")
	case "again":
		return cmp.Or(r.Again, r.choose("the same [[call||command]]"))
	default:
		return cmp.Or(r.Facts["values"], r.choose("[[the migration's settings||the migration file||the values file]]"))
	}
}

// Text words a text.
func (r Reader) Text(t Text) string {
	args := slices.Clone(t.args)
	for i, arg := range args {
		switch arg := arg.(type) {
		case Step:
			args[i] = r.step(arg)
		case Field:
			if r.Audience != ForGo {
				args[i] = cmp.Or(names["set:"+string(arg)][r.Audience], string(arg))
			}
		case File:
			if r.Audience == ForChart {
				args[i] = r.name("file")
			}
		case Text:
			args[i] = r.Text(arg)
		case error:
			args[i] = errors.New(r.Message(arg))
		}
	}
	return fmt.Errorf(r.format(t.format), args...).Error() // only Errorf knows %w
}

// Sprintf words a format with references at once.
func (r Reader) Sprintf(format string, args ...any) string { return r.Text(Textf(format, args...)) }

// Message words the text of an error. A wrapper from [fmt.Errorf] or [errors.Join] does not keep its
// format, so the wording of each wrapped error is put where the wrapper has quoted that error in full.
func (r Reader) Message(err error) string {
	if r.Word != nil {
		if text, done := r.Word(err); done {
			return text
		}
	}
	var wrapped []error
	switch e := err.(type) { //nolint:errorlint // each level of the tree is worded separately
	case *hintError:
		if !e.hint.message.IsZero() {
			return r.Text(e.hint.message)
		}
		return r.Message(e.err)
	case interface{ Unwrap() []error }:
		wrapped = e.Unwrap()
	default:
		wrapped = []error{errors.Unwrap(err)}
	}
	var worded strings.Builder
	rest := err.Error()
	for _, inner := range wrapped {
		if inner == nil {
			continue
		}
		if before, after, quoted := strings.Cut(rest, inner.Error()); quoted {
			worded.WriteString(before + r.Message(inner))
			rest = after
		}
	}
	return worded.String() + rest
}

package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// docCommand is a line of a page that may be a command.
type docCommand struct {
	words  []string // never empty
	whole  bool     // the page offers the command for pasting, rather than only mentioning it
	output []string // what a console block shows below it
}

var (
	docWord    = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|\S)+`)
	docProgram = regexp.MustCompile(`^\s*(?:\$ |hint: |next: )?(?:[A-Z0-9_]+=\S* )*(?:go run \./(?:examples|cmd)/|\./)?`)
	docEnd     = regexp.MustCompile(`^(?:#|\d?>|[|&;]|<$)`)
)

// docWords splits the first command of a line as a shell does. It is no shell parser,
// since pages have placeholders such as <DIR>, which a shell takes for redirections.
func docWords(line string) (words []string) {
	for _, word := range docWord.FindAllString(docProgram.ReplaceAllString(line, ""), -1) {
		if docEnd.MatchString(word) {
			break
		}
		words = append(words, strings.Trim(word, `'"`))
	}
	return words
}

func (p docPage) commands() (all []docCommand) {
	add := func(line string, whole bool) {
		for part := range strings.SplitSeq(line, " && ") {
			if words := docWords(part); len(words) > 0 {
				all = append(all, docCommand{words: words, whole: whole})
			}
		}
	}
	for _, b := range p.blocks {
		first := len(all)
		for line := range strings.Lines(strings.ReplaceAll(b.text, "\\\n", " ")) {
			line = strings.TrimSpace(line)
			switch {
			case b.language == "sh", b.language == "bash", strings.HasPrefix(line, "$ "):
				add(line, true)
			case b.language == "console" && len(all) > first:
				all[len(all)-1].output = append(all[len(all)-1].output, line)
			default:
				command, _, _ := strings.Cut(line, "   ") // what follows explains it
				add(command, false)
			}
		}
	}
	for _, span := range p.spans {
		add(span, false)
	}
	return all
}

func (c docCommand) check(makefile string) error {
	switch c.words[0] {
	case program.Default, program.Earlier:
		return c.parse()
	case "make":
		for _, word := range c.words[1:] {
			want := "\n" + word + ":"
			if variable, _, is := strings.Cut(word, "="); is {
				want = "$(" + variable + ")"
			}
			if !strings.Contains(makefile, want) {
				return fmt.Errorf("the Makefile has no %s", strings.TrimSpace(want))
			}
		}
	}
	return nil
}

// parse validates the command against the program's command tree without running it.
// A command that is only mentioned may omit values and required flags.
func (c docCommand) parse() error {
	root := (&app{out: io.Discard, errs: io.Discard}).root()
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	cmd, rest, err := root.Find(slices.DeleteFunc(slices.Clone(c.words[1:]), func(word string) bool {
		return slices.Contains([]string{"STEP", "COMMAND", "SUBCOMMAND", "[flags]", "[command]"}, word)
	}))
	if err != nil {
		return err
	}
	cmd.InitDefaultHelpFlag()
	cmd.InitDefaultVersionFlag()
	if err := cmd.ParseFlags(rest); err != nil && (c.whole || !strings.HasPrefix(err.Error(), "flag needs an argument")) {
		return err
	}
	args, whole := cmd.Flags().Args(), c.whole && !cmd.Flags().Changed("help")
	if len(args) > 0 && cmd.HasSubCommands() {
		return fmt.Errorf("%s has no command %s", cmd.CommandPath(), args[0])
	}
	if err := cmd.ValidateArgs(args); err != nil && (whole || len(args) > 0) {
		return err
	}
	if whole {
		return cmd.ValidateRequiredFlags()
	}
	return nil
}

func TestDocsCommandsExist(t *testing.T) {
	t.Parallel()
	makefile, err := fs.ReadFile(docsRoot, "Makefile")
	if err != nil {
		t.Fatal(err)
	}
	count := map[string]int{}
	for name, page := range docPages(t, docsRoot) {
		for _, c := range page.commands() {
			count[c.words[0]]++
			if err := c.check(string(makefile)); err != nil {
				t.Errorf("%s: %s: %v", name, strings.Join(c.words, " "), err)
			}
		}
	}
	t.Logf("%d commands of the program and %d of make", count[program.Default]+count[program.Earlier], count["make"])
	for _, planted := range []string{
		"`flinkmm2 aply`", "```sh\ngo run ./cmd/flinkmm2 nope\n```", "`runbook aply`", "`runbook config generat`", "`runbook plan --nope`", "`runbook inspect <DIR>`", "`make nope`", "    make test NOPE=1",
		"```sh\nrunbook start\n```", "```sh\ncd x && A=1 ./runbook watch \\\n --within soon\n```", "```console\n$ go run ./examples/runbook nope\n```",
	} {
		if !slices.ContainsFunc(parseDocPage([]byte(planted)).commands(), func(c docCommand) bool { return c.check(string(makefile)) != nil }) {
			t.Errorf("the mistake in %q goes unnoticed", planted)
		}
	}
}

func TestDocsNameChecksThatExist(t *testing.T) {
	t.Parallel()
	pages, id := docPages(t, docsRoot), regexp.MustCompile(`^[a-z]+/[a-z-]+$`)
	for _, name := range []string{"docs/troubleshooting.md", "docs/limits.md", "docs/operators.md"} {
		for _, span := range pages[name].spans {
			if _, known := preflight.Explain(span); id.MatchString(span) && !known {
				t.Errorf("%s: there is no check %s", name, span)
			}
		}
	}
}

// A translation has the same commands as the English page, so they need no separate run.
func TestDocsInChineseHaveTheSameCommands(t *testing.T) {
	t.Parallel()
	pages := docPages(t, docsRoot)
	for _, name := range []string{
		"README", "chart/README", "docs/how-it-works", "docs/getting-started", "docs/running", "docs/rollback", "docs/troubleshooting", "docs/steps", "docs/consumers",
	} {
		if got, want := pages[name+".zh-CN.md"].outline(), pages[name+".md"].outline(); got != want {
			t.Errorf("%s.zh-CN.md has\n%s\n\nand the English page\n%s", name, got, want)
		}
	}
	english := parseDocPage([]byte("Run `update --repair`.\n```sh\nflinkmm2 status # a comment\n```"))
	for translation, same := range map[string]bool{
		"执行 `update --repair`。\n```sh\nflinkmm2 status # 注释\n```": true,
		"执行 `update`。\n```sh\nflinkmm2 status\n```":               false,
		"执行 `update --repair`。\n```sh\nflinkmm2 watch\n```":       false,
	} {
		if got := parseDocPage([]byte(translation)).outline() == english.outline(); got != same {
			t.Errorf("%q counts as the same: %t, want %t", translation, got, same)
		}
	}
}

// outline returns what a translation must keep: the number of headings, the commands in their order, and the code spans.
func (p docPage) outline() string {
	lines := []string{fmt.Sprint(len(p.anchors), " headings")}
	for _, c := range p.commands() {
		if c.whole {
			lines = append(lines, fmt.Sprint(c.words, c.output))
		}
	}
	return strings.Join(slices.Concat(lines, slices.Compact(slices.Sorted(slices.Values(p.spans)))), "\n")
}

var docsRoot = os.DirFS("../..")

// docPage is what the tests need of a Markdown file.
type docPage struct {
	anchors, links, spans []string
	blocks                []docBlock
}

type docBlock struct{ language, text string }

// GitHub drops these from a heading to make its anchor.
var notInAnchor = regexp.MustCompile(`[^\p{L}\p{M}\p{N}_ -]`)

func parseDocPage(source []byte) (page docPage) {
	seen := map[string]int{}
	tree := goldmark.New(goldmark.WithExtensions(extension.Table)).Parser().Parse(text.NewReader(source))
	ast.Walk(tree, func(node ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := node.(type) {
		case *ast.Heading:
			anchor := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(docText(n, source)), ""), " ", "-")
			if seen[anchor]++; seen[anchor] > 1 {
				anchor = fmt.Sprintf("%s-%d", anchor, seen[anchor]-1)
			}
			page.anchors = append(page.anchors, anchor)
		case *ast.Link:
			page.links = append(page.links, string(n.Destination))
		case *ast.Image:
			page.links = append(page.links, string(n.Destination))
		case *ast.CodeSpan:
			page.spans = append(page.spans, strings.ReplaceAll(docText(n, source), "\n", " "))
		case *ast.FencedCodeBlock:
			page.blocks = append(page.blocks, docBlock{string(n.Language(source)), string(n.Lines().Value(source))})
		case *ast.CodeBlock:
			page.blocks = append(page.blocks, docBlock{"", string(n.Lines().Value(source))})
		}
		return ast.WalkContinue, nil
	})
	return page
}

func docText(n ast.Node, source []byte) string {
	if leaf, ok := n.(*ast.Text); ok {
		return string(leaf.Value(source))
	}
	var b strings.Builder
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		b.WriteString(docText(child, source))
	}
	return b.String()
}

// docPages reads every Markdown file, by its path.
func docPages(t *testing.T, root fs.FS) map[string]docPage {
	t.Helper()
	pages := map[string]docPage{}
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && slices.Contains([]string{".git", ".cache", "dist"}, name) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, ".md") {
			return err
		}
		source, err := fs.ReadFile(root, name)
		pages[name] = parseDocPage(source)
		return err
	})
	if err != nil || len(pages) == 0 {
		t.Fatalf("%d pages: %v", len(pages), err)
	}
	return pages
}

func brokenDocLinks(t *testing.T, root fs.FS) (broken []string) {
	t.Helper()
	pages := docPages(t, root)
	for name, page := range pages {
		for _, link := range page.links {
			u, err := url.Parse(link)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if u.IsAbs() {
				continue
			}
			target := name
			if u.Path != "" {
				target = path.Join(path.Dir(name), u.Path)
			}
			info, err := fs.Stat(root, target)
			if err == nil && info.IsDir() {
				target = path.Join(target, "README.md")
			}
			if err != nil || u.Fragment != "" && !slices.Contains(pages[target].anchors, u.Fragment) {
				broken = append(broken, name+": "+link)
			}
		}
	}
	slices.Sort(broken)
	return broken
}

func TestDocsLinksLeadSomewhere(t *testing.T) {
	t.Parallel()
	for _, link := range brokenDocLinks(t, docsRoot) {
		t.Errorf("%s: no such file or heading", link)
	}
	planted := brokenDocLinks(t, fstest.MapFS{
		"a.md":        {Data: []byte("[.](d#1-is-c-0) [.](d/README.md#回滚-1) [.](d#comment) [.](#回滚) ![.](gone.png) `[.](code)`")},
		"d/README.md": {Data: []byte("# 1. Is `C'` 0?\n# 回滚\n# 回滚\n```\n# comment\n```\n[.](../a.md) [.](a.md)")},
	})
	if want := []string{"a.md: #回滚", "a.md: d#comment", "a.md: gone.png", "d/README.md: a.md"}; !slices.Equal(planted, want) {
		t.Errorf("of planted links %q are broken, want %q", planted, want)
	}
}

func TestDocsIndexListsEveryPage(t *testing.T) {
	t.Parallel()
	pages := docPages(t, docsRoot)
	for name := range pages {
		if dir, file := path.Split(name); dir == "docs/" && !strings.HasSuffix(file, ".zh-CN.md") && !slices.Contains(pages["README.md"].links, name) {
			t.Errorf("README.md does not link %s", name)
		}
	}
}

func TestDocsVersionsAreThoseOfTheConformanceTable(t *testing.T) {
	t.Parallel()
	versions := func(name, cells string) []string {
		source, err := fs.ReadFile(docsRoot, name)
		if err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(`\d[\d.]+`).FindAllString(strings.Join(regexp.MustCompile(cells).FindAllString(string(source), -1), " "), -1)
	}
	got, want := versions("docs/limits.md", `(?m)^\| \d[^|]*\| (yes|no)\b`), versions("connectrest/connecttest/conformance.md", `(?m)^\| case .*`)
	if len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("docs/limits.md lists the workers %v, want %v", got, want)
	}
}

// TestDocsCommandsRun runs the commands of the operator's pages on in-memory clusters.
// A script in testdata/pages prepares the clusters, with some commands of TestScripts
// and these:
//
//	page FILE                 opens a page; all of the program's commands in its code blocks must be run
//	[!] next WORD [FLAG...]   runs the next one, which must have WORD in it; FLAGs adapt it to the test clusters
//	omit WORD                 skips the next one, which must have WORD in it; another test must cover it
//	shown                     its stdout has the lines that the page shows below it
//	json PAGE FILE            the file has the same settings as the JSON block of a page
//
// The addresses of the pages' examples are replaced with those of the test's servers.
func TestDocsCommandsRun(t *testing.T) {
	t.Parallel()
	pages := docPages(t, docsRoot)
	fixtures, err := filepath.Abs("../../flinkstate/testdata/savepoints")
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata/pages",
		RequireExplicitExec: true,
		Setup: func(e *testscript.Env) error {
			e.Setenv("FIXTURES", fixtures)
			e.Setenv("TESTDATA", filepath.Join(fixtures, "../../../internal/cli/testdata"))
			e.Setenv("SAVEPOINT", filepath.Join(fixtures, "flink-1.20-stop-p2/savepoint"))
			r := &docReader{pages: pages}
			e.Values[key], e.Values[docReaderKey{}] = &story{t: e.T().(testing.TB)}, r
			e.Defer(func() {
				if len(r.left)+len(r.output) > 0 {
					t.Errorf("commands that were not run: %v; output that was not compared: %q", r.left, r.output)
				}
			})
			return usualMigration(e, "testdata")
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"page": openDocPage, "next": nextDocCommand, "omit": omitDocCommand, "shown": shownInDocs, "json": jsonInDocs, "job": jobCommand,
			"stage": startStage, "topic": topicCommand, "copied": copiedCommand, "produce": produceCommand, "committed": committedCommand, "stored": storedCommand,
			"fill": fillCommand, "edit": editCommand, "runbook": runbookCommand, "status": statusCommand, "writes": writesCommand,
			"commit": commitCommand, "fault": faultCommand, "connector": connectorCommand, "record": recordCommand, "clusterstate": clusterStateCommand,
		},
	})
}

var docAddresses = strings.NewReplacer(
	"kafka-a:9092", "$SOURCE", "kafka-b:9092", "$TARGET", "http://connect:8083", "$CONNECT", "http://jobmanager:8081", "$FLINK")

type docReaderKey struct{}

// docReader is a script's position in its pages.
type docReader struct {
	pages  map[string]docPage
	left   []docCommand
	output []string
}

func openDocPage(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 1, "page FILE")
	r := ts.Value(docReaderKey{}).(*docReader)
	if len(r.left) > 0 {
		ts.Fatalf("the page before has commands that were not run: %v", r.left)
	}
	r.left = slices.DeleteFunc(r.pages[args[0]].commands(), func(c docCommand) bool {
		return !c.whole || c.words[0] != program.Default && c.words[0] != program.Earlier
	})
}

func nextDocCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, false, len(args) > 0, "next WORD [FLAG...]")
	r := ts.Value(docReaderKey{}).(*docReader)
	if len(r.output) > 0 {
		ts.Fatalf("the page shows output of the command before: compare it with shown")
	}
	if len(r.left) == 0 || !slices.Contains(r.left[0].words, args[0]) {
		ts.Fatalf("the page does not continue with %s: %v", args[0], r.left)
	}
	var typed []string
	for _, word := range r.left[0].words[1:] {
		typed = append(typed, os.Expand(docAddresses.Replace(word), ts.Getenv))
	}
	if r.left[0].words[0] == program.Default {
		storyOf(ts).program = program.Default
		defer func() { storyOf(ts).program = "" }()
	}
	r.output, r.left = r.left[0].output, r.left[1:]
	runbookCommand(ts, neg, append(typed, args[1:]...))
}

func omitDocCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 1, "omit WORD")
	r := ts.Value(docReaderKey{}).(*docReader)
	if len(r.left) == 0 || !slices.Contains(r.left[0].words, args[0]) {
		ts.Fatalf("the page does not continue with %s: %v", args[0], r.left)
	}
	r.left = r.left[1:]
}

func shownInDocs(ts *testscript.TestScript, neg bool, args []string) {
	r := ts.Value(docReaderKey{}).(*docReader)
	usage(ts, neg, len(args) == 0 && len(r.output) > 0, "shown, after a command of a console block")
	printed := strings.Split(ts.ReadFile("stdout"), "\n")
	for _, want := range r.output {
		at := slices.IndexFunc(printed, func(line string) bool { return strings.TrimSpace(line) == want })
		if at < 0 && want != "..." {
			ts.Fatalf("the page shows a line that was not printed there: %s", want)
		}
		printed = printed[at+1:]
	}
	r.output = nil
}

func jsonInDocs(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "json PAGE FILE")
	var shown, written map[string]string
	for _, b := range ts.Value(docReaderKey{}).(*docReader).pages[args[0]].blocks {
		if b.language == "json" {
			ts.Check(json.Unmarshal([]byte(os.Expand(docAddresses.Replace(b.text), ts.Getenv)), &shown))
		}
	}
	ts.Check(json.Unmarshal([]byte(ts.ReadFile(args[1])), &written))
	if !maps.Equal(shown, written) {
		ts.Fatalf("the page shows %v, and the file has %v", shown, written)
	}
}

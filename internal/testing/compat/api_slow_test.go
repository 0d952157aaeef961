//go:build slow

package compat_test

import (
	"cmp"
	"flag"
	"fmt"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"iter"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

const module = "github.com/flinkmm2/flinkmm2"

// Each release is compatible with the earlier ones, so a comparison with the last one is enough.
// apidiff cannot do this, because it does not follow an alias to a type that has moved to another package.
func TestReleasedAPIStillWorks(t *testing.T) {
	t.Parallel()
	fset := token.NewFileSet()
	others := dependencies(t, fset)
	released := &sourceTree{dir: harness.Export(t, releases[len(releases)-1]), fset: fset, others: others}
	current := &sourceTree{dir: "../../..", fset: fset, others: others}

	var before, now []types.Object
	for _, name := range released.publicPackages(t) {
		old, kept := must(released.Import(name)).Scope(), must(current.Import(name)).Scope()
		for _, id := range old.Names() {
			if !token.IsExported(id) {
				continue
			}
			before = append(before, old.Lookup(id))
			if o := kept.Lookup(id); o != nil {
				now = append(now, o)
			}
		}
	}
	want, got := describe(before), describe(now)
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if got[name] != want[name] {
			t.Errorf("%s is %s, want %s", name, cmp.Or(got[name], "gone"), want[name])
		}
	}
}

var updateList = flag.Bool("update-api", false, "write api.txt again")

// An exported name stays for ever, so each new one must be seen in a review.
func TestEveryExportedNameIsListed(t *testing.T) {
	t.Parallel()
	const list = "../../../api.txt"
	fset := token.NewFileSet()
	current := &sourceTree{dir: "../../..", fset: fset, others: dependencies(t, fset)}
	var objects []types.Object
	for _, name := range current.publicPackages(t) {
		scope := must(current.Import(name)).Scope()
		for _, id := range scope.Names() {
			if token.IsExported(id) {
				objects = append(objects, scope.Lookup(id))
			}
		}
	}
	var names []string
	for name := range describe(objects) {
		// A method is listed once, as package.Type.Method.
		if !strings.HasSuffix(name, " ==") {
			names = append(names, strings.NewReplacer("(", "", "*", "", ")", "").Replace(name))
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if *updateList {
		if err := os.WriteFile(list, []byte(strings.Join(names, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	listed := strings.Fields(string(must(os.ReadFile(list))))
	for _, name := range names {
		if !slices.Contains(listed, name) {
			t.Errorf("%s is new: make it internal, or run make api if users need it", name)
		}
	}
	for _, name := range listed {
		if !slices.Contains(names, name) {
			t.Errorf("%s is gone: run make api if it was never released", name)
		}
	}
}

// An api has a description of each name, field and method that a program can use.
type api struct {
	descriptions map[string]string
	// names has the public name of each type, wherever the type is declared.
	names map[*types.TypeName]string
}

func describe(objects []types.Object) map[string]string {
	a := api{descriptions: map[string]string{}, names: map[*types.TypeName]string{}}
	for _, o := range objects {
		_, isType := o.(*types.TypeName)
		if named, ok := types.Unalias(o.Type()).(*types.Named); ok && isType {
			a.names[named.Obj()] = publicName(o)
		}
	}
	for _, o := range objects {
		switch name := publicName(o); o := o.(type) {
		case *types.Const:
			a.descriptions[name] = "const " + a.format(o.Type()) + " = " + o.Val().ExactString()
		case *types.Var:
			a.descriptions[name] = "var " + a.format(o.Type())
		case *types.Func:
			a.descriptions[name] = a.format(o.Type())
		case *types.TypeName:
			a.addType(name, o.Type())
		}
	}
	return a.descriptions
}

func publicName(o types.Object) string { return o.Pkg().Name() + "." + o.Name() }

// addType describes a struct field by field, because it may get more fields. An interface may not get more methods.
func (a api) addType(name string, t types.Type) {
	shape := "struct"
	if _, ok := t.Underlying().(*types.Struct); !ok {
		shape = a.format(t.Underlying())
	}
	a.descriptions[name] = a.format(t) + " " + shape
	if types.Comparable(t) {
		a.descriptions[name+" =="] = "allowed"
	}
	a.addFields(name, t)
	for receiver, of := range map[string]types.Type{name: t, "*" + name: types.NewPointer(t)} {
		for m := range types.NewMethodSet(of).Methods() {
			if m.Obj().Exported() {
				a.descriptions["("+receiver+")."+m.Obj().Name()] = a.format(m.Type())
			}
		}
	}
}

func (a api) addFields(name string, t types.Type) {
	s, ok := t.Underlying().(*types.Struct)
	if !ok {
		return
	}
	for f := range s.Fields() {
		if f.Exported() {
			a.descriptions[name+"."+f.Name()] = a.format(f.Type())
		} else if f.Embedded() {
			a.addFields(name, f.Type())
		}
	}
}

// format writes a type with its public names, and without the names of parameters.
func (a api) format(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		return a.nameOf(t.Obj()) + a.formatAll(t.TypeArgs().Types())
	case *types.Pointer:
		return "*" + a.format(t.Elem())
	case *types.Slice:
		return "[]" + a.format(t.Elem())
	case *types.Map:
		return "map[" + a.format(t.Key()) + "]" + a.format(t.Elem())
	case *types.Signature:
		var params, results []types.Type
		for v := range t.Params().Variables() {
			params = append(params, v.Type())
		}
		for v := range t.Results().Variables() {
			results = append(results, v.Type())
		}
		return fmt.Sprintf("func%s -> %s variadic=%t", a.formatAll(slices.Values(params)), a.formatAll(slices.Values(results)), t.Variadic())
	case *types.Interface:
		var methods []string
		for m := range t.Methods() {
			methods = append(methods, m.Name()+" "+a.format(m.Type()))
		}
		return "interface{" + strings.Join(methods, "; ") + "}"
	default:
		return t.String()
	}
}

func (a api) formatAll(list iter.Seq[types.Type]) string {
	var all []string
	for t := range list {
		all = append(all, a.format(t))
	}
	if len(all) == 0 {
		return ""
	}
	return "(" + strings.Join(all, ", ") + ")"
}

// nameOf hides the name of an unexported type, which no program can depend on.
func (a api) nameOf(o *types.TypeName) string {
	if o.Pkg() != nil && !o.Exported() {
		return cmp.Or(a.names[o], "unexported")
	}
	return cmp.Or(a.names[o], o.Type().String())
}

// dependencies imports the packages of other modules from the build cache.
func dependencies(t *testing.T, fset *token.FileSet) types.Importer {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "list", "-C", "../../..", "-deps", "-export", "-f", "{{.ImportPath}} {{.Export}}", "./...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	files := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[name] = file
	}
	return importer.ForCompiler(fset, "gc", func(name string) (io.ReadCloser, error) { return os.Open(files[name]) })
}

// A sourceTree reads the declarations of this module's packages from a directory. That takes
// seconds, where compiling a release would take minutes.
type sourceTree struct {
	dir      string
	fset     *token.FileSet
	others   types.Importer
	imported map[string]*types.Package
}

func (s *sourceTree) Import(name string) (*types.Package, error) {
	dir, ours := strings.CutPrefix(name, module)
	if !ours {
		return s.others.Import(name)
	}
	if p := s.imported[name]; p != nil {
		return p, nil
	}
	found, err := build.ImportDir(filepath.Join(s.dir, dir), 0)
	if err != nil {
		return nil, err
	}
	var files []*ast.File
	for _, file := range found.GoFiles {
		files = append(files, must(parser.ParseFile(s.fset, filepath.Join(found.Dir, file), nil, parser.SkipObjectResolution)))
	}
	config := types.Config{Importer: s, IgnoreFuncBodies: true}
	p, err := config.Check(name, s.fset, files, nil)
	if s.imported == nil {
		s.imported = map[string]*types.Package{}
	}
	s.imported[name] = p
	return p, err
}

// publicPackages returns the import paths of the packages that the promises cover.
func (s *sourceTree) publicPackages(t *testing.T) (names []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(s.dir), ".", func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		if slices.Contains([]string{"internal", "testdata", "examples", "cmd"}, entry.Name()) {
			return fs.SkipDir
		}
		if _, err := build.ImportDir(filepath.Join(s.dir, dir), 0); err == nil {
			names = append(names, path.Join(module, dir))
		}
		return nil
	})
	if err != nil || !slices.Contains(names, module+"/migration") {
		t.Fatalf("the public packages are %v: %v", names, err)
	}
	return names
}

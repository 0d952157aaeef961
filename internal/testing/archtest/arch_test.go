package archtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const (
	module = "github.com/flinkmm2/flinkmm2"
	root   = "../../.."
)

// layers lists the library from the top. A package may import only packages of later
// lines. Programs and test support are above all of them.
var layers = []string{
	"internal/cli/chart",
	"workspace",
	"internal/session",
	"internal/config internal/session/shadow kube/kubeclient",
	"drill report telemetry/otelobserver telemetry/prommetrics telemetry/promobserver telemetry/slogobserver migration/evidence diagnose",
	"internal/text/tables telemetry/internal/series",
	"compare",
	"migration delay loops schemaids translate",
	"internal/service/answers",
	"internal/service/update",
	"internal/service/judge",
	"internal/service/verify",
	"internal/service/lag",
	"internal/service",
	"internal/service/statetopic",
	"internal/service/ledger",
	"kube/flinkoperator kube/strimzi",
	"kube internal/steps/stage internal/steps/statedir internal/steps/sharedlock",
	"migration/lock internal/steps/history flow",
	"assess migration/journal preflight",
	"preflight/internal/acl preflight/internal/lint preflight/internal/probe",
	"predecessor stores clientprops connectrest/connecttest flinkstate/flinkrest/flinktest",
	"internal/capacity internal/sample/cause internal/sample/delivery",
	"internal/consumers/readers internal/sample",
	"internal/checks/remedy internal/auth/krb5 internal/kafkaread/peek",
	"internal/consumers internal/flink/jobgraph",
	"internal/proof flinkstate flinkstate/flinkrest connectrest mm2record internal/steps/engine",
	"internal/checks/catalog internal/kafkaread internal/restapi internal/mm2config internal/flink/savepointdir internal/flink/yarn",
	"internal/checks/sharing",
	"offsetmap internal/auth/awscreds internal/auth/credfile internal/base/ctxtime internal/auth/jaas internal/proof/jsoneq internal/files/jsonfile internal/files/localfs internal/base/parallel internal/base/program internal/config/strictyaml",
	"advice internal/hint/outcome",
	"internal/hint",
	"internal/base/collect internal/text/english internal/text/escape internal/files/userfile internal/text/usertime",
	"internal/checks/checkid internal/files/memory",
}

// Adapters exist to wrap other modules. The rest of the library imports only coreModules.
var (
	adapters    = []string{"clientprops", "internal/auth/awscreds", "internal/cli/chart", "internal/config", "internal/auth/krb5", "internal/session", "internal/config/strictyaml", "kube/kubeclient", "stores", "telemetry/otelobserver", "telemetry/prommetrics", "telemetry/promobserver", "workspace"}
	coreModules = []string{"github.com/twmb/franz-go", "github.com/hashicorp/go-retryablehttp", "github.com/klauspost/compress", "github.com/pierrec/lz4"}
)

// layerOf returns -1 for a package that is in no layer.
func layerOf(name string) int {
	return slices.IndexFunc(layers, func(l string) bool { return slices.Contains(strings.Fields(l), name) })
}

func under(name string, dirs ...string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return name == dir || strings.HasPrefix(name, dir+"/") })
}

func goList(t *testing.T, args ...string) []string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"list", "-tags=slow,e2e"}, args...)...)
	cmd.Dir, cmd.Stderr = root, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(strings.Split(string(out), "\n"), func(line string) bool { return line == "" })
}

func TestImportsPointOneWay(t *testing.T) {
	unseen := strings.Fields(strings.Join(layers, " "))
	for _, line := range goList(t, "-f", `{{.ImportPath}} {{join .Imports " "}}`, "./...") {
		paths := strings.Fields(line)
		name, below := strings.CutPrefix(paths[0], module+"/")
		if !below || layerOf(name) < 0 && under(name, "cmd", "examples", "flow/flowtest", "workspace/workspacetest", "internal/cli", "internal/testing") {
			continue
		}
		if layerOf(name) < 0 {
			t.Errorf("package %s is in no layer of this test", name)
			continue
		}
		unseen = slices.DeleteFunc(unseen, func(n string) bool { return n == name })
		for _, path := range paths[1:] {
			imported, ours := strings.CutPrefix(path, module+"/")
			host, _, _ := strings.Cut(path, "/")
			switch {
			case ours && (layerOf(imported) <= layerOf(name) || slices.Contains(adapters, imported) && !slices.Contains(adapters, name)):
				t.Errorf("%s imports %s, which is an adapter or not in a lower layer", name, imported)
			case !ours && strings.Contains(host, ".") && !slices.Contains(adapters, name) && !under(path, coreModules...):
				t.Errorf("%s imports %s, which only an adapter may", name, path)
			}
		}
	}
	if len(unseen) > 0 {
		t.Errorf("these packages of the layers do not exist: %v", unseen)
	}
}

func TestNoPackageImportsTheRoot(t *testing.T) {
	const format = `{{.ImportPath}} {{join .Imports " "}} {{join .TestImports " "}} {{join .XTestImports " "}}`
	for _, line := range goList(t, "-f", format, "./...") {
		if paths := strings.Fields(line); slices.Contains(paths[1:], module) {
			t.Errorf("%s imports the deprecated root package: import migration instead", paths[0])
		}
	}
	files, err := filepath.Glob(filepath.Join(root, "*.go"))
	if diff := cmp.Diff([]string{filepath.Join(root, "deprecated.go"), filepath.Join(root, "doc.go")}, files); err != nil || diff != "" {
		t.Errorf("the Go files of the root: %v (-want +got):\n%s", err, diff)
	}
}

func TestAnImporterCompilesOnlyWhatItNeeds(t *testing.T) {
	for name, want := range map[string][]string{
		"offsetmap":   nil,
		"connectrest": {"github.com/hashicorp/go-cleanhttp", "github.com/hashicorp/go-retryablehttp"},
	} {
		got := goList(t, "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}", "./"+name)
		slices.Sort(got)
		if got = slices.Compact(got); !slices.Equal(got, want) {
			t.Errorf("%s is compiled from the modules %v, want %v", name, got, want)
		}
	}
}

func TestOnlyImportersOfKubeclientCompileClientGo(t *testing.T) {
	for _, path := range goList(t, "-deps", "./workspace/...", "./kube") {
		if strings.HasPrefix(path, "k8s.io/") {
			t.Errorf("package workspace compiles %s: only kube/kubeclient may import it", path)
		}
	}
}

// The go command refuses to install a program from a module with a replace line.
func TestTheModuleCanBeInstalled(t *testing.T) {
	if replaced := goList(t, "-deps", "-test", "-f", "{{with .Module}}{{with .Replace}}{{.Path}}{{end}}{{end}}", "./..."); len(replaced) > 0 {
		t.Errorf("go.mod has replace lines: %v", replaced)
	}
}

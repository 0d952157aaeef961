//go:build kubernetes && linux

package helmchart

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const (
	pauseImage    = "images.invalid/pause:test"
	workerImage   = "images.invalid/mm2:test"
	runbookImage  = "images.invalid/runbook:test"
	releasedImage = "images.invalid/runbook:released"
	serviceImage  = "images.invalid/runbook:service"
	agentVersion  = "1.0.1"
)

// importImages assembles the images from this machine's files, because the node reaches no registry.
func (n *node) importImages(t *testing.T) {
	pause := newImage(t)
	pause.addPrograms("busybox")
	pause.config.Entrypoint = []string{"/bin/busybox", "sleep", "365d"}
	pause.importAs(pauseImage)

	for name, dir := range map[string]string{runbookImage: n.dir, releasedImage: releasedDir(t, *releasedCommit), serviceImage: releasedDir(t, serviceCommit)} {
		runbook := newImage(t)
		runbook.add(filepath.Join(dir, "runbook"), "/runbook")
		runbook.followDockerfile("runbook", dir)
		runbook.importAs(name)
	}

	worker := newImage(t)
	worker.addPrograms("bash", "busybox")
	for applet := range strings.FieldsSeq(run(t, "busybox", "--list")) {
		if applet != "busybox" {
			must(t, os.Symlink("busybox", worker.path("/bin/"+applet)))
		}
	}
	java, err := lab.FindJava17()
	must(t, err)
	java, err = filepath.EvalSymlinks(java)
	must(t, err)
	worker.addJava(filepath.Dir(filepath.Dir(java)))
	worker.add(root+"/internal/testing/e2e/containers/release/bin", "/opt/kafka/bin")
	worker.add(lab.Jars(t, lab.DefaultVersion), "/opt/kafka/libs")
	worker.add(lab.Agent(t, agentVersion), "/opt/kafka/libs/jmx_prometheus_javaagent.jar")
	worker.followDockerfile("mm2", root+"/docker/mm2")
	worker.importAs(workerImage)
}

// image is a container image of one layer.
type image struct {
	t      *testing.T
	dir    string
	config struct {
		User, WorkingDir string
		Env, Entrypoint  []string
	}
}

func newImage(t *testing.T) *image {
	i := &image{t: t, dir: t.TempDir()}
	i.config.Env = []string{"PATH=/bin:/opt/java/bin"}
	must(t, os.WriteFile(i.path("/etc/passwd"), []byte("user:x:10001:10001::/:/nonexistent\n"), 0o644))
	return i
}

// path returns where a file of the image is assembled, and creates its directory.
func (i *image) path(name string) string {
	path := filepath.Join(i.dir, "root", name)
	must(i.t, os.MkdirAll(filepath.Dir(path), 0o755))
	return path
}

func (i *image) add(from, to string) { run(i.t, "cp", "-RLT", from, i.path(to)) }

func (i *image) addPrograms(names ...string) {
	for _, name := range names {
		program, err := exec.LookPath(name)
		must(i.t, err)
		i.add(program, "/bin/"+name)
		i.addLibraries(program)
	}
}

func (i *image) addJava(home string) {
	i.add(home+"/bin/java", "/opt/java/bin/java")
	i.add(home+"/conf", "/opt/java/conf")
	// Debian's runtime has links to packages that may be missing, such as its sources.
	for name := range strings.Lines(run(i.t, "find", "-L", home+"/lib", "-type", "f", "-printf", "%P\n")) {
		name = "/lib/" + strings.TrimSpace(name)
		i.add(home+name, "/opt/java"+name)
	}
	i.addLibraries(home+"/bin/java", home+"/lib/server/libjvm.so")
}

var (
	sharedLibrary = regexp.MustCompile(`(\S+) => (/\S+) \(`)
	dynamicLoader = regexp.MustCompile(`(?m)^\s+(/\S+) \(`)
)

// addLibraries adds the shared libraries that the files need. They go where the loader looks without any configuration.
func (i *image) addLibraries(files ...string) {
	needed, _ := try("ldd", files...) // It fails for a static program.
	for _, match := range sharedLibrary.FindAllStringSubmatch(needed, -1) {
		i.add(match[2], "/usr/lib/"+match[1])
	}
	for _, match := range dynamicLoader.FindAllStringSubmatch(needed, -1) {
		i.add(match[1], match[1])
	}
}

var variable = regexp.MustCompile(`(\w+=)(?:"([^"]*)"|(\S*))`)

// followDockerfile takes the settings and the files of the build context from the last stage of an image in docker/.
func (i *image) followDockerfile(name, context string) {
	text, err := os.ReadFile(filepath.Join(root, "docker", name, "Dockerfile"))
	must(i.t, err)
	stages := strings.Split(strings.ReplaceAll(string(text), "\\\n", ""), "\nFROM ")
	for line := range strings.SplitSeq(stages[len(stages)-1], "\n") {
		switch instruction, rest, _ := strings.Cut(line, " "); instruction {
		case "USER":
			i.config.User = rest
		case "WORKDIR":
			i.config.WorkingDir = rest
		case "ENTRYPOINT":
			must(i.t, json.Unmarshal([]byte(rest), &i.config.Entrypoint))
		case "ENV":
			for _, match := range variable.FindAllStringSubmatch(rest, -1) {
				i.config.Env = append(i.config.Env, match[1]+match[2]+match[3])
			}
		case "COPY":
			if files := strings.Fields(rest); !strings.HasPrefix(rest, "--from") {
				for _, file := range files[:len(files)-1] {
					to := files[len(files)-1]
					if strings.HasSuffix(to, "/") {
						to += file
					}
					i.add(filepath.Join(context, file), to)
				}
			}
		}
	}
}

// importAs gives the image to containerd, in the format of "docker save".
func (i *image) importAs(name string) {
	t, layer := i.t, filepath.Join(i.dir, "layer.tar")
	run(t, "tar", "-cf", layer, "--mode=a+rX", "-C", i.path("/"), ".")
	data, err := os.ReadFile(layer)
	must(t, err)
	config, err := json.Marshal(map[string]any{
		"os": "linux", "architecture": runtime.GOARCH, "config": i.config,
		"rootfs": map[string]any{"type": "layers", "diff_ids": []string{fmt.Sprintf("sha256:%x", sha256.Sum256(data))}},
	})
	must(t, err)
	must(t, os.WriteFile(filepath.Join(i.dir, "config.json"), config, 0o600))
	manifest := fmt.Appendf(nil, `[{"Config": "config.json", "Layers": ["layer.tar"], "RepoTags": [%q]}]`, name)
	must(t, os.WriteFile(filepath.Join(i.dir, "manifest.json"), manifest, 0o600))
	run(t, "tar", "-cf", i.dir+"/image.tar", "-C", i.dir, "manifest.json", "config.json", "layer.tar")
	run(t, "ctr", "--namespace=k8s.io", "images", "import", i.dir+"/image.tar")
}

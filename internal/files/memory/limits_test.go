package memory_test

import (
	"errors"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/flinkmm2/flinkmm2/internal/files/memory"
)

func TestCheckRefusesOnlyByAHardLimit(t *testing.T) {
	const (
		gib     = 1 << 30
		machine = "MemTotal:       16777216 kB\nMemAvailable:       1024 kB\nSwapTotal:             0 kB\n"
		swapped = "MemTotal:       16777216 kB\nSwapTotal:       2097152 kB\n"
		ulimits = "Max data size             unlimited\nMax address space         unlimited\n"
	)
	for name, c := range map[string]struct {
		files map[string]string
		room  int64
		want  string
	}{
		"a busy machine":      {nil, 16 * gib, "the machine's memory and swap, which is 16384 MiB: use a machine with at least"},
		"a machine with swap": {map[string]string{"proc/meminfo": swapped}, 18 * gib, "18432 MiB"},
		"ulimit -d":           {map[string]string{"proc/self/limits": "Max data size   1073741824   unlimited   bytes\n"}, gib, "(ulimit -d), which is 1024 MiB: raise the limit to at least"},
		"ulimit -v":           {map[string]string{"proc/self/limits": "Max address space   2147483648   unlimited   bytes\n"}, 2 * gib, "(ulimit -v), which is 2048 MiB"},
		"a container":         {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "1073741824\n"}, gib, "the container's memory limit, which is 1024 MiB"},
		"the limit of a parent": {map[string]string{
			"proc/self/cgroup": "0::/pod/one\n", "sys/fs/cgroup/pod/one/memory.max": "max\n", "sys/fs/cgroup/pod/memory.max": "1073741824\n",
		}, gib, "container"},
		"a container that may swap": {map[string]string{
			"proc/meminfo": swapped, "proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "1073741824\n", "sys/fs/cgroup/memory.swap.max": "1073741824\n",
		}, 2 * gib, "container"},
		"version 1": {map[string]string{
			"proc/self/cgroup": "4:memory:/docker/one\n1:cpu:/\n0::/\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": "1073741824\n",
		}, gib, "container"},
		"version 1 without a limit": {map[string]string{
			"proc/self/cgroup": "4:memory:/\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
		}, 16 * gib, "machine"},
		"another cgroup than the mounted one": {map[string]string{"proc/self/cgroup": "0::/../other\n", "sys/fs/cgroup/memory.max": "1024\n"}, 16 * gib, "machine"},
	} {
		t.Run(name, func(t *testing.T) {
			system := fstest.MapFS{"proc/meminfo": {Data: []byte(machine)}, "proc/self/limits": {Data: []byte(ulimits)}}
			for path, text := range c.files {
				system[path] = &fstest.MapFile{Data: []byte(text)}
			}
			inject(t, system)
			if err := memory.Check(c.room - gib/2); err != nil {
				t.Errorf("what fits is refused: %v", err)
			}
			if err := memory.Check(c.room + 1); !errors.Is(err, memory.ErrNotEnough) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want a refusal with %q", err, c.want)
			}
			if soft, known := memory.SoftLimit(); !known || soft >= c.room || soft < c.room/2 {
				t.Errorf("the soft limit is %d, want a little less than %d", soft, c.room)
			}
		})
	}
}

func TestCheckRefusesNothingIfNoLimitIsKnown(t *testing.T) {
	inject(t, fstest.MapFS{})
	if soft, known := memory.SoftLimit(); known || memory.Check(1<<50) != nil {
		t.Errorf("a limit is known: the soft limit is %d", soft)
	}
}

// inject replaces the system's files until the test ends.
func inject(t *testing.T, system fstest.MapFS) {
	t.Helper()
	before := memory.System
	memory.System = system
	t.Cleanup(func() { memory.System = before })
}

package memory

import (
	"cmp"
	"io/fs"
	"math"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
)

// System holds /proc and /sys, where Linux publishes the limits. Other systems have no such files,
// so nothing is refused there. Only tests replace it.
var System = os.DirFS("/")

// unlimited stands for a value that is absent or has no bound. Two of them can be added.
const unlimited = math.MaxInt64 / 4

// A limit is one hard limit on the memory of the process.
type limit struct {
	name, remedy string
	bytes        int64
	reserved     int64 // what counts against the limit, and the Go heap cannot use
	touched      int64 // the most of the heap that counts: pages that were never written may be free
}

func (l limit) room() int64 { return l.bytes - l.reserved }

// limits returns the limits that apply, the tightest first.
func limits() []limit {
	status, machine, ulimits := read("proc/self/status"), read("proc/meminfo"), read("proc/self/limits")
	swap, touched := kib(machine, "SwapTotal:"), kib(status, "RssAnon:")+kib(status, "VmSwap:")
	outside := func(name string, usable int64) int64 {
		if size := kib(status, name); size < unlimited {
			return max(size-metric("/memory/classes/total:bytes")-usable, 0)
		}
		return 0
	}
	const arena = 64 << 20 // the address space that Go reserves ahead for its heap
	all := []limit{
		{"the container's memory limit", "raise the limit to", cgroupLimit(swap), 0, touched},
		{"the limit on data (ulimit -d)", "raise the limit to", number(ulimits, "Max data size"), outside("VmData:", 0), unlimited},
		{"the limit on address space (ulimit -v)", "raise the limit to", number(ulimits, "Max address space"), outside("VmSize:", arena), unlimited},
		{"the machine's memory and swap", "use a machine with", kib(machine, "MemTotal:") + swap, 0, touched},
	}
	all = slices.DeleteFunc(all, func(l limit) bool { return l.bytes >= unlimited })
	slices.SortStableFunc(all, func(a, b limit) int { return cmp.Compare(a.room(), b.room()) })
	return all
}

// cgroupLimit returns the memory and swap that the process's cgroup and its ancestors allow. In a
// container, the root of the mount is the container's own cgroup, and the longer paths are absent.
func cgroupLimit(swap int64) int64 {
	var memory, both int64 = unlimited, unlimited
	for line := range strings.Lines(read("proc/self/cgroup")) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) < 3 || !path.IsAbs(fields[2]) || strings.HasPrefix(fields[2], "/..") { // outside the mount
			continue
		}
		for dir := fields[2]; ; dir = path.Dir(dir) {
			value := func(controller, file string) int64 {
				return number(read(path.Join("sys/fs/cgroup", controller, dir, file)), "")
			}
			switch fields[1] {
			case "": // version 2
				memory = min(memory, value("", "memory.max"))
				swap = min(swap, value("", "memory.swap.max"))
			case "memory":
				memory = min(memory, value("memory", "memory.limit_in_bytes"))
				both = min(both, value("memory", "memory.memsw.limit_in_bytes"))
			}
			if dir == "/" {
				break
			}
		}
	}
	return min(memory+swap, both)
}

func read(name string) string {
	text, _ := fs.ReadFile(System, name) // a limit that cannot be read does not count
	return string(text)
}

// number returns the number that follows a prefix at the start of a line, or unlimited.
func number(text, prefix string) int64 {
	for line := range strings.Lines(text) {
		if rest, found := strings.CutPrefix(line, prefix); found {
			word, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
			if n, err := strconv.ParseInt(word, 10, 64); err == nil && n >= 0 {
				return min(n, unlimited)
			}
		}
	}
	return unlimited
}

// kib is like number, for a number of KiB. It returns bytes.
func kib(text, prefix string) int64 {
	if n := number(text, prefix); n < unlimited/1024 {
		return n * 1024
	}
	return unlimited
}

package workspace

import "testing"

func TestSavepointDirOf_ReadsTheStopCommand(t *testing.T) {
	const azure = "abfss://flink@account.dfs.core.windows.net/savepoints"
	for _, c := range []struct {
		argv             []string
		configured, want string
	}{
		{nil, "/local", "/local"},
		{[]string{"./stop.sh", "-p", "/other"}, "/local", "/local"},
		{[]string{"/opt/flink/bin/flink", "stop", "-p", azure, "JOB"}, "/local", azure},
		{[]string{"sh", "-c", "flink stop --savepointPath '" + azure + `' "$FLINK_JOB_ID"`}, "", azure},
		{[]string{"sh", "-c", `flink stop --savepointPath /data/$TEAM "$FLINK_JOB_ID"`}, "", ""},
		{[]string{"sh", "-c", "flink stop -p " + azure + " JOB && ./download.sh"}, "/local", "/local"},
	} {
		if got := savepointDirOf(c.argv, c.configured); got != c.want {
			t.Errorf("%q with flink.savepointDir %q: got %q, want %q", c.argv, c.configured, got, c.want)
		}
	}
}

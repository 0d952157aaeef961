package history

import (
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// SkipsOnRestore reports whether a job that is restored from the plan's savepoint may begin a partition
// after its cutover offset. Flink resolves a marker such as "latest" when the job starts.
func SkipsOnRestore(row offsetmap.Row) bool {
	return row.Found != nil && !row.Found.Unread.IsNone() && row.Found.Unread != offsetmap.Earliest
}

// RestoreWarning names the partitions of which a job that is restored from the savepoint may skip
// records. It is empty if there are none.
func RestoreWarning(rows []offsetmap.Row) string {
	var names []string
	for _, row := range rows {
		if SkipsOnRestore(row) {
			names = append(names, row.String())
		}
	}
	if names == nil {
		return ""
	}
	return "the old savepoint has a marker such as \"latest\" in place of an offset for " + english.Few(names) +
		", so a job that is restored from it can skip the records that have arrived there. If the connector has run, rewrite the savepoint. " +
		"If not, run the cutover again, or start the job without a savepoint at the cutover offsets"
}

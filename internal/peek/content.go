package peek

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/proof"
)

// Content returns a function whose results are equal for a record and its copy, by the
// proof's comparison. The function is for one goroutine.
func Content(timestamps proof.Timestamps) func(*kgo.Record) proof.Print {
	digester := proof.NewDigester(proof.Ignore{})
	return func(r *kgo.Record) proof.Print {
		anywhere := *r
		anywhere.Offset = 0
		return digester.Print(&anywhere, timestamps)
	}
}

// After advances a position in a source's log to just after the original of the target's last record.
// The position is valid even with an error, which explains why the copy may be further ahead.
func (l Log) After(ctx context.Context, last *kgo.Record, stored int64) (int64, error) {
	if stored >= l.End {
		return stored, nil
	}
	// Include the stored record as a candidate. Otherwise an identical later record would count as
	// copied.
	from, timestamps := stored-1, proof.Stamped
	if !Stamped(last) {
		since, err := l.Since(ctx, last)
		if err != nil {
			return stored, fmt.Errorf("the source's time index cannot be read: %w", err)
		}
		from, timestamps = max(from, since), proof.Kept
	} else if stored > 0 {
		if r, err := l.First(ctx, from); err != nil || r == nil || r.Offset != from {
			return stored, errors.Join(errors.New("the record at the stored offset cannot be read, and with LogAppendTime a later record could be mistaken for it"), err)
		}
	}
	content := Content(timestamps)
	want, reached, matches := content(last), stored, 0
	err := l.Read(ctx, from, l.End, func(r *kgo.Record) bool {
		if content(r) == want {
			if matches++; matches == 1 {
				reached = r.Offset + 1
			}
		}
		if matches == 1 { // a twin may follow
			return Stamped(last) || r.Timestamp.Equal(last.Timestamp)
		}
		return matches == 0
	})
	switch {
	case matches > 1:
		return reached, errors.New("several source records equal the target's last record")
	case err != nil:
		return reached, fmt.Errorf("the search for the target's last record did not finish: %w", err)
	case matches == 0:
		return reached, errors.New("the target's last record was not found on the source (transforms, compaction, another writer or a recreated source topic)")
	}
	return reached, nil
}

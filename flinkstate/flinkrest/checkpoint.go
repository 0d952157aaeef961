package flinkrest

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// CheckpointType is the type of a checkpoint
// (org.apache.flink.runtime.rest.messages.checkpoints.CheckpointStatistics.RestAPICheckpointType).
// Flink before 1.13 may report only whether a checkpoint is a savepoint.
type CheckpointType string

// The types of checkpoints.
const (
	PeriodicCheckpoint  CheckpointType = "CHECKPOINT"
	UnalignedCheckpoint CheckpointType = "UNALIGNED_CHECKPOINT"
	// Savepoint is a savepoint after which the job keeps running.
	Savepoint CheckpointType = "SAVEPOINT"
	// SyncSavepoint is the savepoint of a stop with savepoint, with or without drain.
	SyncSavepoint CheckpointType = "SYNC_SAVEPOINT"
)

// A CompletedCheckpoint is a checkpoint or savepoint that completed.
type CompletedCheckpoint struct {
	// ID is the checkpoint id, which _metadata also stores.
	ID int64
	// Type is empty if the server does not report it.
	Type CheckpointType
	// IsSavepoint is reported by every Flink version.
	IsSavepoint bool
	// Path is the directory as Flink reports it, such as
	// file:/savepoints/savepoint-2b3ed0-f0c7ba51791f. It is absent for a checkpoint in
	// the JobManager's memory.
	Path offsetmap.Fact[string]
	// Triggered is when the checkpoint started. Acknowledged is when the last subtask
	// finished writing its state.
	Triggered, Acknowledged time.Time
	// Discarded means that Flink has deleted the checkpoint. Flink keeps only the
	// latest periodic checkpoints.
	Discarded bool
}

// FailedCheckpoint is a checkpoint or savepoint that did not complete.
type FailedCheckpoint struct {
	ID          int64
	Type        CheckpointType
	IsSavepoint bool
	Triggered   time.Time
	// Reason is the first line of the failure message. It may be empty.
	Reason string
}

// Restored is the checkpoint or savepoint from which the job started or restarted.
type Restored struct {
	ID          int64
	IsSavepoint bool
	Path        offsetmap.Fact[string]
	At          time.Time
}

// Checkpoints describes a job's checkpoints since the job was submitted, or since the
// current JobManager took it over.
type Checkpoints struct {
	// Completed is the latest completed checkpoint that is not a savepoint.
	Completed offsetmap.Fact[CompletedCheckpoint]
	Savepoint offsetmap.Fact[CompletedCheckpoint]
	Failed    offsetmap.Fact[FailedCheckpoint]
	Restored  offsetmap.Fact[Restored]
	// InProgress is the number of checkpoints in progress.
	InProgress int
	// Stopping is true if the latest checkpoint is the savepoint of a stop, and that stop has not failed.
	Stopping bool
}

// CheckpointConfig says how a job takes checkpoints.
type CheckpointConfig struct {
	// Mode is "exactly_once" or "at_least_once". It applies to the job's state, not to
	// the delivery guarantee of its sink.
	Mode string
	// Interval is absent when no periodic checkpoints are taken.
	Interval  offsetmap.Fact[time.Duration]
	Unaligned bool
	// Retained means that the last checkpoint outlives a cancellation.
	Retained bool
}

// notAddressable is what Flink reports instead of a path
// (NonPersistentMetadataCheckpointStorageLocation.EXTERNAL_POINTER).
const notAddressable = "<checkpoint-not-externally-addressable>"

// Checkpoints returns the checkpoint statistics of a job. The result may come from the
// server's cache: see the package comment.
func (c *Client) Checkpoints(ctx context.Context, id JobID) (*Checkpoints, error) {
	var out struct {
		Counts *struct {
			InProgress int `json:"in_progress"`
		} `json:"counts"`
		Latest *struct {
			Completed *checkpointJSON `json:"completed"`
			Savepoint *checkpointJSON `json:"savepoint"`
			Failed    *checkpointJSON `json:"failed"`
			Restored  *restoredJSON   `json:"restored"`
		} `json:"latest"`
		History []checkpointJSON `json:"history"` // the newest first
	}
	cp := new(Checkpoints)
	err := c.getJob(ctx, id, "/checkpoints", &out, func() (err error) {
		if out.Counts == nil || out.Latest == nil {
			return errors.New(`the response has no "counts" and "latest"`)
		}
		cp.InProgress = out.Counts.InProgress
		if cp.Completed, err = out.Latest.Completed.completed(); err != nil {
			return fmt.Errorf("latest completed: %w", err)
		}
		if cp.Savepoint, err = out.Latest.Savepoint.completed(); err != nil {
			return fmt.Errorf("latest savepoint: %w", err)
		}
		if s, ok := cp.Savepoint.Get(); ok && !s.IsSavepoint {
			return fmt.Errorf("latest savepoint: %d is not a savepoint", s.ID)
		}
		cp.Failed = out.Latest.Failed.failed(c.scrub)
		cp.Restored = out.Latest.Restored.restored()
		if len(out.History) > 0 {
			newest := out.History[0]
			restarted := out.Latest.Restored != nil && out.Latest.Restored.At >= newest.Triggered
			succeeded := newest.Status == "COMPLETED" && !restarted
			cp.Stopping = newest.Type == SyncSavepoint && (newest.Status == "IN_PROGRESS" || succeeded)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return cp, nil
}

// CheckpointConfig returns how a job takes checkpoints.
func (c *Client) CheckpointConfig(ctx context.Context, id JobID) (*CheckpointConfig, error) {
	var out struct {
		Mode            string `json:"mode"`
		Interval        *int64 `json:"interval"`
		Unaligned       bool   `json:"unaligned_checkpoints"`
		Externalization struct {
			Enabled bool `json:"enabled"`
			Delete  bool `json:"delete_on_cancellation"`
		} `json:"externalization"`
	}
	cfg := new(CheckpointConfig)
	err := c.getJob(ctx, id, "/checkpoints/config", &out, func() error {
		if out.Mode == "" || out.Interval == nil {
			return errors.New(`the response has no "mode" and "interval"`)
		}
		*cfg = CheckpointConfig{
			Mode: out.Mode, Unaligned: out.Unaligned,
			Retained: out.Externalization.Enabled && !out.Externalization.Delete,
			Interval: offsetmap.Absent[time.Duration](),
		}
		// Without periodic checkpoints it is Long.MAX_VALUE, or -1
		// (CheckpointCoordinatorConfiguration.DISABLED_CHECKPOINT_INTERVAL).
		const disabled = math.MaxInt64
		if n := *out.Interval; n > 0 && n < disabled {
			if n > disabled/int64(time.Millisecond) {
				return fmt.Errorf("the interval of %d ms is out of range", n)
			}
			cfg.Interval = offsetmap.Known(time.Duration(n) * time.Millisecond)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return cfg, nil
}

// restartStrategy returns Flink's description of the job's restart strategy. The rest
// of the job's configuration may contain secrets and is not decoded.
func (c *Client) restartStrategy(ctx context.Context, id JobID) offsetmap.Fact[string] {
	var out struct {
		Config struct {
			Restart string `json:"restart-strategy"`
		} `json:"execution-config"`
	}
	err := c.getJob(ctx, id, "/config", &out, nil)
	if err == nil && out.Config.Restart == "" {
		return offsetmap.Absent[string]()
	}
	return fact(plainText(c.scrub(out.Config.Restart)), err)
}

type checkpointJSON struct {
	ID           *int64         `json:"id"`
	Status       string         `json:"status"`
	IsSavepoint  *bool          `json:"is_savepoint"`
	Type         CheckpointType `json:"checkpoint_type"`
	Triggered    int64          `json:"trigger_timestamp"`
	Acknowledged int64          `json:"latest_ack_timestamp"`
	Path         string         `json:"external_path"`
	Discarded    bool           `json:"discarded"`
	Failure      string         `json:"failure_message"`
}

func (j *checkpointJSON) completed() (offsetmap.Fact[CompletedCheckpoint], error) {
	switch {
	case j == nil:
		return offsetmap.Absent[CompletedCheckpoint](), nil
	case j.ID == nil || *j.ID < 0 || j.IsSavepoint == nil:
		return offsetmap.Fact[CompletedCheckpoint]{}, errors.New(`the checkpoint has no "id" and "is_savepoint"`)
	case j.Status != "COMPLETED":
		return offsetmap.Fact[CompletedCheckpoint]{}, fmt.Errorf("%d has the status %q", *j.ID, j.Status)
	}
	return offsetmap.Known(CompletedCheckpoint{
		ID: *j.ID, Type: j.Type, IsSavepoint: *j.IsSavepoint, Path: pathOf(j.Path),
		Triggered: timeOf(j.Triggered), Acknowledged: timeOf(j.Acknowledged), Discarded: j.Discarded,
	}), nil
}

func (j *checkpointJSON) failed(scrub func(string) string) offsetmap.Fact[FailedCheckpoint] {
	switch {
	case j == nil:
		return offsetmap.Absent[FailedCheckpoint]()
	case j.ID == nil || j.IsSavepoint == nil:
		return offsetmap.NotKnown[FailedCheckpoint](errors.New(`the latest failed checkpoint has no "id" and "is_savepoint"`))
	}
	return offsetmap.Known(FailedCheckpoint{
		ID: *j.ID, Type: j.Type, IsSavepoint: *j.IsSavepoint,
		Triggered: timeOf(j.Triggered), Reason: firstLine(scrub(j.Failure)),
	})
}

type restoredJSON struct {
	ID          int64  `json:"id"`
	At          int64  `json:"restore_timestamp"`
	IsSavepoint bool   `json:"is_savepoint"`
	Path        string `json:"external_path"`
}

func (j *restoredJSON) restored() offsetmap.Fact[Restored] {
	if j == nil {
		return offsetmap.Absent[Restored]()
	}
	return offsetmap.Known(Restored{ID: j.ID, IsSavepoint: j.IsSavepoint, Path: pathOf(j.Path), At: timeOf(j.At)})
}

func pathOf(s string) offsetmap.Fact[string] {
	if s == "" || s == notAddressable {
		return offsetmap.Absent[string]()
	}
	return offsetmap.Known(s)
}

package workspace

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/kube"
)

// This file finds the connector of a declaration without its state directory.

// existing is what the workers and the state topic have of a declared connector.
type existing struct {
	info    connectrest.ConnectorInfo
	infoErr error              // wraps [connectrest.ErrNotFound] if there is no such connector
	record  *statetopic.Record // nil if there is no such connector, or it has none
	store   *statetopic.Store  // nil if it cannot be read
}

func (e existing) isInService() bool { return e.record != nil && e.record.Phase.InService() }

func (e existing) isMissing() bool { return errors.Is(e.infoErr, connectrest.ErrNotFound) }

func (e existing) isUnknown() bool { return e.infoErr != nil && !e.isMissing() }

func (e existing) isRunning() bool {
	return len(e.info.Tasks) > 0 && connectrest.IsMirrorSource(e.info.Config["connector.class"])
}

// connectorName returns the name that the connector has, as far as the declaration shows it.
func (d *Declaration) connectorName() string {
	f := d.file
	if ref, err := kube.ParseRef(f.Connector.Resource, kube.KafkaConnector); err == nil {
		return ref.Name
	}
	return cmp.Or(f.Connector.Name, connectorName(cmp.Or(f.Flink.Name, f.Flink.Job)))
}

// store returns the state topic on the declared target. It contacts no server.
func (d *Declaration) store(stores *session.Stores) (*statetopic.Store, error) {
	var p config.Problems
	target := config.CheckCluster(new(d.file.Target), "target", &p)
	if len(p) > 0 {
		return nil, config.InFile(d.path, errors.Join(p...))
	}
	target.Extra = d.o.TargetKafka
	return stores.On(target, cmp.Or(d.file.State.Topic, statetopic.Default))
}

// lookUp is existingIn for the declared state topic. It leaves out what it cannot read.
func (d *Declaration) lookUp(ctx context.Context) existing {
	var stores session.Stores
	defer stores.Close()
	brief, cancel := context.WithTimeout(ctx, session.FirstAnswer)
	defer cancel()
	store, err := d.store(&stores)
	if err != nil || store.Refresh(brief) != nil {
		store = nil
	}
	return d.existingIn(ctx, store)
}

// existingIn asks the workers for the connector, and finds its record in a store, which may be nil. The name
// alone does not identify a record, because another Connect cluster on the same target may use it too.
func (d *Declaration) existingIn(ctx context.Context, store *statetopic.Store) existing {
	e := existing{store: store}
	var p config.Problems
	workers := d.file.Connect.CheckWorkers("connect", slices.Clone(d.file.Connect.URLs), &p)
	if len(p) > 0 {
		e.infoErr = config.InFile(d.path, errors.Join(p...))
		return e
	}
	defer workers.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(restapi.WithoutRetries(ctx), session.FirstAnswer)
	defer cancel()
	if e.info, e.infoErr = workers.Connector(ctx, d.connectorName()); e.infoErr == nil && store != nil {
		e.record = service.RecordOf(store, d.connectorName(), e.info.Config, service.VersionOf(nil))
	}
	return e
}

// returnedConnector returns the record of the declared connector if its topics were returned to Flink, and the
// state directory was then lost. Otherwise the record is empty.
func (d *Declaration) returnedConnector(ctx context.Context, progress history.Progress) (none statetopic.Record) {
	if progress.Created != "" || d.file.Connector.Resource != "" {
		return none
	}
	e := d.lookUp(ctx)
	if e.record == nil || e.record.Phase != statetopic.Returned || e.isRunning() {
		return none
	}
	for _, t := range e.record.Topics {
		if t.LeftBehind || t.Removed { // a cutover needs the journal to clear these offsets
			return none
		}
	}
	return *e.record
}

// explainMissingJob returns an error that names the connector which has replaced the job, so that the job is not
// restarted. If there is no such connector, it returns cause.
func (d *Declaration) explainMissingJob(e existing, inRelease bool, cause error) error {
	const keep = ", so do not restart the job: it would duplicate every record"
	const needsNoDirectory = "[[manage the connector through a Release||manage the connector with its migration file||" +
		"set apply: true at the top level of the values, so that the connector needs no volume]]"
	adopt := hint.Textf("if the state directory of its cutover is lost, remove flink from {file}")
	manage := adopt
	if !inRelease {
		manage = hint.Textf(needsNoDirectory)
		adopt = hint.Textf("%s, and %s", adopt, manage)
	}
	if e.isInService() {
		err := hint.Blockedf("connector %s has replaced the job, although %s has no journal of that"+keep, e.record.Connector, d.Dir())
		return hint.NoNext(hint.Fix(err, "%s", manage))
	}
	if e.isRunning() {
		err := hint.Blockedf("connector %s is running, and may have replaced the job"+keep+"\n%s", d.connectorName(), cause.Error())
		return hint.NoNext(hint.Fix(err, "%s", adopt))
	}
	job := cmp.Or(d.file.Flink.Name, d.file.Flink.Job)
	if e.store == nil || job == "" {
		return cause
	}
	for _, r := range e.store.AllRecords() {
		if r.Job == job && r.Phase.InService() {
			err := hint.Blockedf("connector %s has replaced a job with the name %s"+keep+"\n%s", r.Connector, escape.Name(job), cause.Error())
			return hint.NoNext(hint.Fix(err, "if this migration was renamed, give it its old name again, or set connector.name to %s in {file}", r.Connector))
		}
	}
	return cause
}

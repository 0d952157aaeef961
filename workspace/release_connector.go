package workspace

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file finds the connector of a release's declaration: in the declaration, in the state topic, or on the workers.

var errNotDiscovered = restapi.WithText(ErrNoPlan, "no dry run has discovered the job yet")

// find returns what is known about the connector of a migration, and saves it. Its key then shows which workers have the connector.
func (r Release) find(ctx context.Context, name string, d *Declaration, store *statetopic.Store) (statetopic.Discovered, error) {
	key := r.keyOf(name, d)
	known, found, err := store.Discovered(key)
	if err != nil {
		return known, err
	}
	l := locator{Declaration: d, store: store, isApproved: r.Approved != nil && r.Approved(name)}
	if l.stated, err = d.stated(); err != nil {
		return known, err
	}
	switch record := recordOf(store, known.Connector); {
	case !found:
		known, err = l.findUnsaved(ctx)
	case d.file.Connector.Start != "" && record == nil && l.stated == nil: // until it starts, any of its values may change
		known, _, err = d.discover(ctx, "")
	case record != nil && record.Phase.InService():
		err = d.checkSavedJob(known)
	}
	if err != nil {
		return known, err
	}
	if l.stated != nil && known.Adopted {
		known.Connector = *l.stated
	}
	if l.stated != nil && recordOf(store, *l.stated) == nil { // a dry run may be saving its discovery
		return known, nil
	}
	err = store.SaveDiscovered(ctx, key, known)
	if err == nil && l.earlierKey != "" {
		err = store.DeleteDiscovered(ctx, l.earlierKey)
	}
	return known, explainDenied(err)
}

// stated returns the connector of a declaration that has its whole config. Otherwise it returns nil.
func (d *Declaration) stated() (*statetopic.Copy, error) {
	c := statetopic.Copy{Name: d.connectorName(), Config: map[string]string{}, Rename: d.file.Rename}
	switch {
	case d.file.Connector.File != "":
		if file, err := config.ReadConnectors(d.file.Connector.File); err == nil { // otherwise Open reports it
			settings, _ := file.Exact() // Open reports a malformed line
			maps.Copy(c.Config, settings)
		}
		return &c, nil
	case d.isWhole():
		whole, err := d.inService(statetopic.Discovered{Connector: c})
		return &whole, err
	default:
		return nil, nil //nolint:nilnil // see above
	}
}

// A locator finds a connector for which the state topic has nothing under the release's key.
type locator struct {
	*Declaration
	store      *statetopic.Store
	stated     *statetopic.Copy // see [Declaration.stated]
	isApproved bool
	earlierKey string // under which the connector was found
}

func (l *locator) findUnsaved(ctx context.Context) (statetopic.Discovered, error) {
	now := l.existingIn(ctx, l.store)
	known, key, err := l.findUnderOtherKey(now)
	if key != "" && err == nil {
		// While the workers are replaced one by one, their address leads to both groups.
		if err := l.checkGroup(ctx); err != nil {
			return known, hint.NoNext(hint.Blockedf("connector %s waits until all workers are replaced: %w", l.connectorName(), err))
		}
		now = l.existingIn(ctx, l.store)
		known, key, err = l.findUnderOtherKey(now)
	}
	if key != "" {
		l.earlierKey = key
		return known, err
	}
	hasReplacedJob := l.isApproved && !now.isMissing()
	switch {
	case l.stated != nil:
		mayBeRenamed := l.isWhole() && l.file.ReplacesJob() && now.isMissing() && recordOf(l.store, *l.stated) == nil
		if mayBeRenamed {
			if err := l.explainMissingJob(now, true, errNotDiscovered); !errors.Is(err, ErrNoPlan) {
				return statetopic.Discovered{}, err
			}
		}
		return statetopic.Discovered{Adopted: true, Connector: *l.stated}, nil
	case l.file.Connector.Start != "":
		known, _, err := l.discover(ctx, "")
		return known, err
	case l.file.ReplacesJob() && !now.isInService() && !hasReplacedJob:
		return statetopic.Discovered{}, l.explainMissingJob(now, true, l.errUnknownConnector())
	default:
		return l.adopt(now)
	}
}

// errUnknownConnector is for a job whose connector neither the state topic nor the workers have.
func (l *locator) errUnknownConnector() error {
	if !l.isApproved || strings.EqualFold(l.file.Connector.State, config.StateAbsent) {
		return errNotDiscovered
	}
	err := hint.Blockedf("the cutover is approved, but neither the state topic nor the workers have connector %s", l.connectorName())
	return hint.NoNext(hint.Fix(err, "if that cutover has stopped the job, replace flink and approve in {file} with topics and connector.start. "+
		"Give a time just before the connector was lost, so that no record is skipped"))
}

// findUnderOtherKey returns what was saved for the same copy before the release's name, or its workers, have changed.
// It fails if that change has left a running connector behind.
func (l *locator) findUnderOtherKey(now existing) (_ statetopic.Discovered, key string, _ error) {
	for key, saved := range collect.InOrder(l.store.AllDiscovered()) {
		if saved.Connector.Name != l.connectorName() {
			continue
		}
		record := recordOf(l.store, saved.Connector)
		if !shouldExist(record) {
			continue
		}
		shouldRun := strings.EqualFold(cmp.Or(l.file.Connector.State, string(statetopic.Running)), string(statetopic.Running))
		shouldRun = shouldRun && record.Phase == statetopic.Running
		hasConnector := now.record != nil && now.record.Key == record.Key
		switch {
		case hasConnector && shouldRun && !now.isRunning(): // the connector has moved away from these workers
			return saved, key, l.errLeftBehind(key)
		case hasConnector: // the same workers have another address
			return saved, key, l.checkSavedJob(saved)
		case now.infoErr == nil || !l.isSameCopy(saved, record):
		case now.isUnknown():
			return saved, key, now.infoErr
		case shouldRun:
			return saved, key, l.errLeftBehind(key)
		default:
			return saved, key, nil
		}
	}
	return statetopic.Discovered{}, "", nil
}

// shouldExist reports whether a record, which may be nil, is that of a connector in service whose copy has not ended.
func shouldExist(r *statetopic.Record) bool {
	return r != nil && (r.Phase == statetopic.Running || r.Phase == statetopic.Stopped)
}

// isSameCopy reports whether a saved connector is the declared one. Another release may use its name for another copy.
func (l *locator) isSameCopy(saved statetopic.Discovered, record *statetopic.Record) bool {
	if l.stated != nil {
		own := recordOf(l.store, *l.stated)
		return own != nil && own.Key == record.Key
	}
	var p config.Problems // the migration's file reports them
	source := config.CheckCluster(new(l.file.Source), "source", &p)
	flink := l.file.Flink
	job := cmp.Or(flink.Resource, flink.Name, flink.Job)
	switch {
	case record.Config["source.cluster.bootstrap.servers"] != strings.Join(source.Bootstrap, ","):
		return false
	case l.file.ReplacesJob():
		return l.isApproved && slices.Contains([]string{saved.JobResource, saved.JobName, saved.Job}, job)
	case l.file.Connector.Start != "":
		c, err := l.inService(saved)
		return err == nil && c.Config["topics"] == record.Config["topics"]
	default:
		return saved.Adopted
	}
}

// errLeftBehind says that the connector belongs to the workers in a key of [Release.keyOf].
// The chart's _upgrade.tpl looks for its first words in the status.
func (l *locator) errLeftBehind(key string) error {
	release, rest, _ := strings.Cut(key, "/")
	group, _, _ := strings.Cut(rest, "/")
	changed := "name or workers.groupId has changed, and the connector belongs to the workers of group " + group
	back := "set {name: " + release + ", workers: {groupId: " + group + "}} at the top level of the values"
	if l.file.Workers.Group == "" {
		changed = "connect.urls names other workers than those on which release " + release + " has started the connector"
		back = "restore connect.urls and workers"
	}
	err := hint.Blockedf("these workers do not have connector %s, because %s", l.connectorName(), changed)
	return hint.NoNext(hint.Fix(err, "%s. If the earlier workers are gone for good, set connector.state to stopped in {file} instead, which moves the connector", back))
}

// recordOf returns the record of a discovered connector, or nil.
func recordOf(store *statetopic.Store, c statetopic.Copy) *statetopic.Record {
	config, err := preflight.Renamed(c.Config, c.Rename)
	if err != nil {
		return nil
	}
	return service.RecordOf(store, c.Name, config, service.VersionOf(nil))
}

// adopt takes the config of the existing connector as the discovered one.
func (d *Declaration) adopt(now existing) (statetopic.Discovered, error) {
	known := statetopic.Discovered{Adopted: true, Connector: statetopic.Copy{Name: d.connectorName(), Config: map[string]string{}}}
	if d.file.Connector.Resource != "" {
		return known, nil
	}
	info, err := now.info, now.infoErr
	if errors.Is(err, connectrest.ErrNotFound) {
		return known, hint.Fix(hint.Usagef("the workers have no connector %s to adopt", known.Connector.Name),
			"in {file}, set flink to replace a job, connector.start to begin a new copy, or connector.name to that of a running connector")
	}
	if err != nil {
		return known, err
	}
	secrets := secretKeys(info.Config)
	known.Connector.Config = maps.Clone(info.Config)
	delete(known.Connector.Config, "name")
	for _, key := range secrets {
		delete(known.Connector.Config, key)
	}
	declared, err := d.regenerated(known)
	if err != nil {
		return known, err
	}
	secrets = slices.DeleteFunc(secrets, func(key string) bool { return declared.Config[key] != "" })
	if len(secrets) > 0 {
		err := hint.Blockedf("connector %s is not adopted, because its config has a secret in %s", known.Connector.Name, english.Join(secrets))
		return known, hint.Fix(err, "under connector.config in {file}, give each of these keys a reference that the workers resolve, such as ${env:MM2_PASSWORD}")
	}
	return known, nil
}

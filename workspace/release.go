package workspace

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
)

// A Release is a directory of declarations whose connectors are run without any state directory, as the Helm
// chart runs them. What a [Declaration] leaves out is kept in the state topic.
type Release struct {
	// Name keeps the release apart from others on the same target.
	Name string
	// Dir has a declaration for each migration, as NAME.yaml. It may also have servers.json, a declaration with only target,
	// connect, workers and state. [Release.Watch] then reports the release's connectors even if no declaration is left.
	Dir string
	// Options apply to every migration.
	Options Options
	// Approved reports whether a person has approved the cutover of a migration. Its running connector is then
	// adopted if the state topic was lost. By default, none is approved.
	Approved func(name string) bool
	// Changed, if not nil, makes [Release.Watch] begin its next round at once.
	Changed <-chan struct{}
}

// declaration reads the declaration of a migration. It logs nothing, because its notes would be repeated in each round.
func (r Release) declaration(name string) (*Declaration, error) {
	o := r.Options
	o.Logger = nil
	return ReadDeclaration(filepath.Join(r.Dir, name+".yaml"), o)
}

// keyOf returns the key of a migration in the state topic. It stays the same if a migration is renamed and keeps its connector.
// It names the workers, because releases with one name may use different Connect clusters on the same target.
func (r Release) keyOf(name string, d *Declaration) string {
	workers := d.file.Workers.Group
	if workers == "" && len(d.file.Connect.URLs) > 0 {
		workers = statedir.Hash([]byte(d.file.Connect.URLs[0])) // a URL may have a password
	}
	return r.Name + "/" + workers + "/" + cmp.Or(d.file.Connector.Name, name)
}

// Save copies what [Declaration.Complete] has discovered for a migration from its state directory to the state topic.
// Call it before the cutover. If the cutover was made without the state topic, Save also puts the connector in service.
// It keeps what was saved for a connector that is in service. It fails if the state topic cannot be used.
func (r Release) Save(ctx context.Context, name string) error {
	d, err := r.declaration(name)
	if err != nil {
		return err
	}
	var stores session.Stores
	defer stores.Close()
	store, err := d.store(&stores)
	if err != nil {
		return err
	}
	if err := store.Read(ctx); err != nil {
		return explainDenied(err)
	}
	now := d.existingIn(ctx, store)
	if now.isMissing() && d.progress().Started { // it may run on other workers
		return nil
	}
	if now.record == nil && d.progress().Started {
		d.enterService(ctx, r.Options)
	}

	var known statetopic.Discovered
	if have, err := readRecord(filepath.Join(d.Dir(), statedir.Discovered), &known); !have {
		return err
	}
	key := r.keyOf(name, d)
	saved, found, err := store.Discovered(key)
	if err != nil {
		return err
	}
	if isInUse := found && !saved.Adopted && now.isInService(); isInUse {
		return nil
	}
	known.JobResource = d.file.Flink.Resource
	var pinned statetopic.Copy
	if have, _ := readRecord(filepath.Join(d.Dir(), statedir.Pinned), &pinned); have && d.progress().Started {
		known.Connector.Rename = pinned.Rename // an approved update may have added a renamed topic
	}
	return explainDenied(store.SaveDiscovered(ctx, key, known))
}

// enterService gives the state topic what only the journal knows of a started connector. An update without a difference does that.
// If it fails, the next update adopts the connector.
func (d *Declaration) enterService(ctx context.Context, o Options) {
	path, _, err := d.Complete(ctx, CompleteOptions{})
	if err != nil {
		return
	}
	w, err := Open(path, o)
	if err != nil {
		return
	}
	defer w.Close()
	_, _ = w.Update(ctx, migration.Approval{By: program.User()})
}

func explainDenied(err error) error {
	if !errors.Is(err, statetopic.ErrDenied) {
		return err
	}
	return hint.Next(hint.Blockedf("a connector that is run without a state directory needs the state topic: %w", err), "{run:acls}, which lists the ACLs to add")
}

// Complete writes the file of a migration to path, from its declaration and the state topic alone. The file has the
// declared config, so [Workspace.Update] applies it.
//
// Complete discovers a new copy, which has connector.start. If nothing was saved for a connector that is in service, or whose
// declaration names no job, the connector's present config takes the place of the discovered one.
// The error wraps [ErrNoPlan] if the declaration names a job that [Release.Save] has not been called for.
func (r Release) Complete(ctx context.Context, name, path string) error {
	d, err := r.declaration(name)
	if err != nil {
		return err
	}
	var stores session.Stores
	defer stores.Close()
	store, err := d.store(&stores)
	if err != nil {
		return err
	}
	if err := store.Read(ctx); err != nil {
		return explainDenied(err)
	}
	file, _, err := r.fileOf(ctx, name, d, store)
	if err != nil {
		return err
	}
	return statedir.Write(path, file)
}

// fileOf returns the fields of a migration's file, and what [Declaration.Values] describes. The store must have been read.
func (r Release) fileOf(ctx context.Context, name string, d *Declaration, store *statetopic.Store) (file fields, values []byte, _ error) {
	known, err := r.find(ctx, name, d, store)
	if err != nil {
		return nil, nil, err
	}
	if d.file.Connector.File != "" {
		return maps.Clone(d.tree), nil, nil
	}
	c, err := d.inService(known)
	if err != nil {
		return nil, nil, err
	}
	return d.merged(known, c), d.valuesFor(known), nil
}

// Watch is [Set.Watch] for the release, and needs o.Follow. Before each round, it writes the file of each migration to
// dir/NAME, as [Release.Complete] does. It uses neither the declared state directories nor their locks, so dir may be temporary.
// A migration that has not been saved yet is left out. One whose file cannot be made is reported as unreadable.
// dir/NAME/values.json gets what [Declaration.Values] describes.
func (r Release) Watch(ctx context.Context, dir string, o WatchOptions) error {
	if err := o.check(); err != nil {
		return err
	}
	if o.Follow == nil {
		return hint.Usagef("WatchOptions: the watch of a release needs Follow")
	}
	set := Set{Dir: dir, Options: r.Options}
	f := newFollower(set, nil, o)
	f.open = func() ([]member, error) { return r.open(ctx, set.quiet(), &f.stores) }
	f.changed = r.Changed
	f.remaining = func() []Result[*migration.Status] { return r.remaining(ctx, &f.stores) }
	return f.run(ctx)
}

// remaining returns a row for each connector of the release that is still in service. It is for a round without migrations.
func (r Release) remaining(ctx context.Context, stores *session.Stores) (rows []Result[*migration.Status]) {
	path := filepath.Join(r.Dir, "servers.json")
	if _, err := os.Stat(path); err != nil {
		return nil
	}
	unknown := func(err error) []Result[*migration.Status] {
		return []Result[*migration.Status]{{Name: "state", Err: err}} // no migration can have this name
	}
	d, err := ReadDeclaration(path, r.Options)
	if err != nil {
		return unknown(err)
	}
	store, err := d.store(stores)
	if err != nil {
		return unknown(err)
	}
	if err := store.Read(ctx); err != nil {
		return unknown(explainDenied(err))
	}
	prefix := r.keyOf("", d)
	for key, saved := range collect.InOrder(store.AllDiscovered()) {
		if !strings.HasPrefix(key, prefix) {
			continue
		}
		d.file.Connector.Name = saved.Connector.Name
		now := d.existingIn(ctx, store)
		if mayExist := now.isUnknown() && shouldExist(recordOf(store, saved.Connector)); mayExist || now.isInService() {
			rows = append(rows, rowWithoutFiles(saved.Connector.Name))
		}
	}
	return rows
}

// completedAtOnce is how many files are made at the same time. Some need the servers' answers.
const completedAtOnce = 16

// open writes the files of all migrations to a set, and opens them.
func (r Release) open(ctx context.Context, set Set, stores *session.Stores) ([]member, error) {
	entries, err := os.ReadDir(r.Dir)
	if err != nil {
		return nil, hint.Usage(err)
	}
	var all []member
	for _, entry := range entries {
		if name, isDeclaration := strings.CutSuffix(entry.Name(), ".yaml"); isDeclaration {
			all = append(all, set.locate(name))
		}
	}
	var reader storeReader
	parallel.Each(len(all), completedAtOnce, func(i int) { all[i].Err = r.write(ctx, all[i], stores, &reader) })

	var failed []member
	set.Only = []string{}
	for _, m := range all {
		if m.Err == nil {
			set.Only = append(set.Only, m.Name)
		} else if !errors.Is(m.Err, ErrNoPlan) {
			failed = append(failed, m)
		}
	}
	if err := os.MkdirAll(set.Dir, 0o700); err != nil {
		return nil, err
	}
	members, err := set.openConnectors()
	members = append(members, failed...)
	slices.SortFunc(members, func(a, b member) int { return cmp.Compare(a.Name, b.Name) })
	return members, err
}

// write writes the file of one member, without a state directory.
func (r Release) write(ctx context.Context, m member, stores *session.Stores, reader *storeReader) error {
	d, err := r.declaration(m.Name)
	if err != nil {
		return err
	}
	store, err := d.store(stores)
	if err != nil {
		return err
	}
	if err := reader.read(ctx, store); err != nil {
		return err
	}
	file, values, err := r.fileOf(ctx, m.Name, d, store)
	if err != nil {
		return err
	}
	delete(file, "lock") // the lease in the state topic keeps an update apart from a cutover or a rollback
	file.set("state", "dir", filepath.Join(filepath.Dir(m.Path), "state"))
	if err := statedir.Write(m.Path, file); err != nil {
		return err
	}
	return localfs.WriteFile(filepath.Join(filepath.Dir(m.Path), statedir.Values), values)
}

// A storeReader reads each store once. The zero value is ready to use.
type storeReader struct {
	mu      sync.Mutex
	results map[*statetopic.Store]error
}

func (r *storeReader) read(ctx context.Context, store *statetopic.Store) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err, done := r.results[store]; done {
		return err
	}
	if r.results == nil {
		r.results = map[*statetopic.Store]error{}
	}
	r.results[store] = explainDenied(store.Read(ctx))
	return r.results[store]
}

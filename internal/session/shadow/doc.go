// Package shadow owns what a rehearsal creates on real clusters: one connector, and the
// scratch topics that it copies into.
//
// [NewName] returns a unique name. [Name.Config] confines a connector's config to topics with
// that name, and [Site.Create] creates those topics. [Site.Remove] deletes everything again,
// even from another process after the first was killed.
//
// Everything is written to a ledger before it is created, and nothing is deleted that the
// ledger does not list. A topic must also carry the name and still have the id that it was
// created with; the connector must have the name as its alias. The package has no client of
// the source.
//
// # What a rehearsal may write and delete
//
// A rehearsal always refuses a config that could write elsewhere: another connector class,
// transforms, producer interceptors, a fixed transactional id or a forwarding admin class.
// Transforms that only rename topics are left out of the rehearsal instead.
//
// The ledger is state.dir/rehearsal/ledger.json. A topic is deleted only on the cluster where it
// was created. If its id was never recorded, the topic must never have had a record.
package shadow

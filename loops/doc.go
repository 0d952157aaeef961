// Package loops finds replication flows that feed or disturb each other.
//
// [Check] reads all flows together, before any of them has to run. It follows every topic
// that exists or is listed by name, under the names that the flows would give it.
// [Watch] looks at the records of running flows, and so also finds a loop that is closed
// by something nobody has listed.
//
// Both return sorted findings; what could not be checked blocks, and is marked Unmade.
// [Remedy] says what to do. Nothing is written, and no finding holds a record's key or value.
package loops

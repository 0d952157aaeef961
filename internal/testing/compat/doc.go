// Package compat tests the promises of docs/library.md against the released commits 544b173,
// 55ed8d94, 9153ab63, 6364410e, 58bca5b2 and 6185811e: their Go API, their commands, flags and fields, and the files that they stored.
//
// The tests do the following, all of them with "go test -tags slow,e2e ./internal/testing/compat":
//
//   - They compare the exported Go API, the fields of migration.yaml and the chart's values with
//     those of the last release.
//   - They ask both programs for every released command and flag.
//   - They open one file of every kind, and write it back byte for byte. Kinds without an exported
//     type are opened by the tests of the packages that read them.
//   - They audit stored evidence, replay a stored journal, resume a stored comparison, and continue
//     from the files on the chart's volume.
//   - They run status, update, rollback and watch on a stored directory of migrations, which has a shared
//     file, finished updates and an interrupted one. Its brokers need the local ports 17361 and 17362.
//   - They restore a state topic with its journals and checkpoints, and require that its gaps stay known.
//   - They restore the state topic of 6185811e, which has a record for each partition. Its gaps, accepted losses,
//     uncompared offsets and adoption must stay known, and no verified record may be read again.
//   - They build 544b173 and start a migration with it. The current program then watches, rolls
//     back and audits that migration.
//
// The files in each directory of testdata were written by that commit or by its test servers. Never
// regenerate them. After a release, add its directory and its commit to the variable releases.
package compat

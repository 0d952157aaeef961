// Package compat tests the promises of docs/library.md against the released commit
// 544b173: its Go API, its commands and flags, and the files that it stored.
//
// CI runs "go test -tags slow,e2e ./internal/compat". The tests do the following:
//
//   - They compile one use of every released function, type, field, method and interface, and
//     compare every constant's value.
//   - They ask both programs for every released command and flag.
//   - They open one file of every kind that 544b173 wrote, and write it back byte for byte.
//     Kinds without an exported type are opened by the tests of the packages that read them.
//   - They build 544b173 and start a migration with it. The current program then watches, rolls
//     back and audits that migration.
//
// The files in testdata/544b173 were written by that commit. Never regenerate them.
package compat

// Package harness has what the tests and benchmarks of every tier share: it sets up a test binary, builds
// programs, reserves ports, and waits for conditions. It imports only the standard library, so any test
// can use it. Package lab starts the real servers.
package harness

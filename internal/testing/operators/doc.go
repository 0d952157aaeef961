// Package operators tests migrations whose job belongs to the Flink Kubernetes Operator, or whose connector belongs to
// Strimzi. The API server and its RBAC are real, and small controllers stand in for the operators. The tests have the
// build tag e2e.
//
// The stand-ins also reconcile periodically, as the operators do, so they undo a change that bypasses the resource.
//
// "make nightly" runs the tests. To run only them, install the API server with .ci/kubernetes-tools.sh, and then run:
//
//	go test -tags e2e ./internal/testing/operators
package operators

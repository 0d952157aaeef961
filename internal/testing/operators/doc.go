// Package operators tests migrations whose job belongs to the Flink Kubernetes Operator, or whose connector belongs to
// Strimzi. The API server and its RBAC are real, and small controllers stand in for the operators. The tests have the
// build tag e2e.
package operators

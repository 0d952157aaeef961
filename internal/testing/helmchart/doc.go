// Package helmchart runs migrations with the Helm chart on a real Kubernetes cluster, in which one node runs pods. Its test has the
// build tag kubernetes, needs root, and is run by "make kubernetes".
//
// The test binary runs itself again in new network, mount and PID namespaces. The network has no link to the machine,
// and the kernel ends every process and mount of the cluster together with the first process.
package helmchart

// Package kubelab runs a real Kubernetes API server with etcd and RBAC for tests. The server has no controllers and no
// nodes: it stores objects and checks permissions, but starts no pod and deletes no namespace.
//
// [Start] needs no test, so a TestMain can start one server for its package. Each test then takes a namespace of its
// own with [Server.Namespace]. Such tests have the build tag e2e. The script .ci/kubernetes-tools.sh installs the programs.
package kubelab

// Package helmchart runs migrations with the Helm chart on a real Kubernetes cluster, in which one node runs pods. Its test has the
// build tag kubernetes, needs root, and is run by "make kubernetes".
//
// The test binary runs itself again in new network, mount and PID namespaces. The network has no link to the machine,
// and the kernel ends every process and mount of the cluster together with the first process.
//
// # Running the test
//
// Neither the check of each push nor the nightly check runs it. It needs Debian, Java 25 and 17, Maven, micromamba and these packages:
//
//	apt-get install containerd runc containernetworking-plugins iptables conntrack iproute2 busybox-static
//	make kubernetes
//	make kubernetes TESTFLAGS='-run /releases/helm'
//	make kubernetes TESTFLAGS='-run /releases/upgrade-after -helmchart.released 9153ab63'
//
// The first run builds the released chart and program from the repository's history, so a shallow clone needs
// "git fetch --unshallow". The flag -helmchart.released names the commit for upgrade-during and upgrade-after.
//
// # Scenarios
//
// The first seven scenarios are releases that run at the same time, and replace exactly-once Flink jobs under load.
//
//   - helm changes only by commits to one values file, and applies each with the options that Flux uses. Its pods have
//     a user id like those of OpenShift. service_test.go lists the steps, from the install to the end of a copy.
//   - kubectl does the same with helm template and kubectl apply. It prunes nothing, as Argo CD does.
//   - operations commits the values of its draft. It then meets a second cutover after an added topic, a skipped record,
//     a rotated Secret, a lost name, a deleted state topic, a removed last entry, and a move to other workers.
//   - exactly-once turns on workers.exactlyOnce while a connector runs, replaces a job, and kills the worker of its task.
//   - upgrade-service upgrades a release of commit 58bca5b2, and commits the values that the status then offers.
//   - upgrade-during halts a cutover on the released chart, with values-production.yaml, SASL_SSL and HTTPS. It
//     upgrades the chart and then the image, and approves the plan.
//   - upgrade-after completes a migration on the released chart, upgrades it, and returns the job to Flink. A helm
//     rollback to the old approval must then start nothing, and helm uninstall must keep the journal.
//   - nodes approves twenty in-memory jobs while another is halted, so that their Jobs wait and fill the node.
//     A rollback must still run on the cordoned node, and the watching process must leave a dead one.
//
// # What must hold
//
//   - An independent reader finds every record in order, and exactly once unless its task was made to fail.
//   - Neither the logs nor the metrics of the watching process report a loss, and it proves new records of each copy.
//     The scenario operations does not check this, because it causes a loss.
//   - Each hint in a Job's log names values to set, and some scenario follows each kind of hint. A run of only
//     some scenarios does not check the second part.
//   - No Job fails unexpectedly. A change of a connector creates no Job, and replaces no pod.
//   - An upgrade keeps the journal, the workers' pods, and every object but the Jobs.
//
// # What is real
//
// The control plane, RBAC, the restricted Pod Security level, the kubelet, kube-proxy, containerd, CoreDNS, local
// volumes and Helm are real. The program and the workers run in pods. Two Kafka brokers with SCRAM and a Flink
// cluster run on the node.
//
// The images are stand-ins, because the node reaches no registry. They have the program, Kafka's jars, and the files
// and settings of the Dockerfiles. They use this machine's Java, BusyBox, and substitutes for Kafka's start scripts.
// The CRDs of the monitors and the rules accept any field.
//
// The values have at most two workers, smaller CPU requests and shorter waits. values-production.yaml runs without the
// required anti-affinity, and with a volume instead of S3.
//
// The cluster has no second node that runs pods, no storage provisioner, and no enforcement of NetworkPolicies. It
// runs neither cert-manager, Prometheus, Flux, Argo CD nor the operators.
package helmchart

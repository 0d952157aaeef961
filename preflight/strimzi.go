package preflight

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
)

// These are the kinds of resource with which Strimzi runs a Connect cluster.
const (
	KafkaConnect      = "KafkaConnect"
	KafkaMirrorMaker2 = "KafkaMirrorMaker2"
)

// A StrimziCluster is a Connect cluster that Strimzi runs.
type StrimziCluster struct {
	Kind, Name string
	// Namespace is empty if the address does not show it.
	Namespace string
	// Address is the address of a worker or of their Service, which shows the cluster.
	Address string
}

// Scope returns the scope of a finding about the cluster.
func (c StrimziCluster) Scope() string { return c.Kind + ":" + c.Name }

// Resource returns the form of the resource that owns a connector of the cluster, with placeholders
// for what is not known.
func (c StrimziCluster) Resource(connector string) string {
	namespace := cmp.Or(c.Namespace, "NAMESPACE")
	if c.Kind == KafkaMirrorMaker2 {
		return namespace + "/kafkamirrormaker2/" + c.Name
	}
	return namespace + "/kafkaconnector/" + connector
}

func (c StrimziCluster) mayBe(other StrimziCluster) bool {
	return c.Kind == other.Kind && c.Name == other.Name && cmp.Or(c.Namespace, other.Namespace) == other.Namespace
}

// strimziAddresses match the addresses that Strimzi gives a Connect cluster. Strimzi does not let
// its users change them.
var strimziAddresses = []*regexp.Regexp{
	// A worker advertises its pod's name under the headless Service.
	regexp.MustCompile(`^(?:https?://)?(?P<pod>[^/.]+)-(?:connect|mirrormaker2)-\d+\.(?P<name>[^/.]+)-(?P<kind>connect|mirrormaker2)\.(?P<namespace>[^/.]+)\.svc(?:[.:/]|$)`),
	// The Service of the REST API, in the cluster's DNS.
	regexp.MustCompile(`^https?://(?P<name>[^/.]+)-(?P<kind>connect|mirrormaker2)-api(?:\.(?P<namespace>[^/.:]+)(?:\.svc[^/:]*)?)?(?:[:/]|$)`),
	// That Service behind kubectl proxy.
	regexp.MustCompile(`/namespaces/(?P<namespace>[^/]+)/services/(?:https?:)?(?P<name>[^/:]+)-(?P<kind>connect|mirrormaker2)-api[:/]`),
	// An Ingress that is named like the Service.
	regexp.MustCompile(`^https?://(?P<name>[^/.]+)-(?P<kind>connect|mirrormaker2)-api\.`),
}

// StrimziAt returns the clusters that the addresses show, in the order of the addresses. An address
// is a worker_id or a URL.
func StrimziAt(addresses ...string) []StrimziCluster {
	var found []StrimziCluster
	for _, address := range addresses {
		if strings.Contains(address, "://") {
			address = remedy.WithoutUser(address)
		}
		c, ok := strimziAt(address)
		if ok && !slices.ContainsFunc(found, func(other StrimziCluster) bool { return other.Scope() == c.Scope() }) {
			found = append(found, c)
		}
	}
	return found
}

func strimziAt(address string) (StrimziCluster, bool) {
	kinds := map[string]string{"connect": KafkaConnect, "mirrormaker2": KafkaMirrorMaker2}
	for _, pattern := range strimziAddresses {
		part := map[string]string{}
		for i, text := range pattern.FindStringSubmatch(address) {
			part[pattern.SubexpNames()[i]] = text
		}
		if part["name"] != "" && cmp.Or(part["pod"], part["name"]) == part["name"] {
			return StrimziCluster{Kind: kinds[part["kind"]], Name: part["name"], Namespace: part["namespace"], Address: address}, true
		}
	}
	return StrimziCluster{}, false
}

// FindStrimzi returns the clusters that the workers' URLs and advertised addresses show. admin is for
// the Kafka cluster of the workers, whose group shows their addresses even if they have no connector.
// What cannot be read shows nothing.
func FindStrimzi(ctx context.Context, workers Connect, admin Admin) []StrimziCluster {
	report, _ := workers.Probe(ctx)
	var group ConnectGroup
	if len(report.Advertised) == 0 {
		group, _ = findGroup(ctx, admin, addressesOf(report), true)
	}
	return StrimziAt(slices.Concat(report.Advertised, likelyAddresses(report, group))...)
}

// likelyAddresses returns the addresses that do not come from the workers themselves. The group of
// workers without a connector is found by elimination, and a URL can have any name.
func likelyAddresses(report connectrest.ProbeReport, group ConnectGroup) (all []string) {
	for _, m := range group.Members {
		all = append(all, hostPort(m.URL))
	}
	for _, w := range report.Workers {
		all = append(all, w.URL)
	}
	return all
}

// workerAddresses returns the addresses that the workers report, and those that are likely to be theirs.
func (f Facts) workerAddresses() (reported, likely []string) {
	if status := valueOf(f.Status); status.Connector.WorkerID != "" {
		reported = append(reported, status.Connector.WorkerID)
	}
	report := valueOf(f.around().Workers)
	return append(reported, report.Advertised...), likelyAddresses(report, valueOf(f.around().ConnectGroup).First)
}

package preflight_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestAnOrdinaryMirrorKeepsWhatAMigrationMustNotHave(t *testing.T) {
	t.Parallel()
	for _, set := range [][]string{
		{"sync.topic.acls.enabled", "true"},
		{"sync.topic.configs.enabled", ""},
		{"emit.offset-syncs.enabled", ""},
		{"transforms", "mask", "transforms.mask.type", "com.example.Mask"},
		{"consumer.interceptor.classes", "com.example.Tracing"},
		{"replication.policy.class", "com.example.Policy"},
		{"topic.filter.class", "com.example.Filter"},
		{"topics", "(?!test).*"},
	} {
		o := preflight.LintOptions{Version: connectrest.KafkaVersion(4, 3)}
		if _, findings := lint(t, validConfig(set...), o); preflight.Blocked(findings) == nil {
			t.Errorf("%q does not block a migration", set)
		}
		o.Mirror = true
		if _, findings := lint(t, validConfig(set...), o); findings[0].Severity != offsetmap.Info {
			t.Errorf("%q in a mirror: %v", set, findings)
		}
	}
	for _, set := range [][]string{{"errors.tolerance", "all"}, {"topics", "*"}, {"source.cluster.alias", ""}, {"refresh.topics.interval.seconds", "0"}} {
		if _, findings := lint(t, validConfig(set...), preflight.LintOptions{Version: connectrest.KafkaVersion(4, 3), Mirror: true}); preflight.Blocked(findings) == nil {
			t.Errorf("%q does not block a mirror", set)
		}
	}
}

func TestLintKeepsTheOffsetSyncsOfAFlowThatSyncsGroups(t *testing.T) {
	t.Parallel()
	const emit, groups = "A->B.emit.offset-syncs.enabled", "sync.group.offsets.enabled"
	for _, c := range []struct {
		version string
		set     []string
		want    []string
	}{
		{"4.3", []string{groups, "true", emit, ""}, nil},
		{"3.8", []string{groups, "true", emit, ""}, nil},
		{"4.3", []string{groups, "true"}, []string{"block config/checkpoints " + emit}},
		{"4.3", []string{"emit.checkpoints.enabled", "true"}, []string{"block config/checkpoints " + emit}},
		{"4.3", []string{"emit.checkpoints.enabled", ""}, []string{"warn config/checkpoints " + emit}},
		{"4.3", []string{emit, ""}, []string{"info config/offset-syncs " + emit}},
	} {
		_, findings := preflight.LintDriver(validDriver(c.set...), version(c.version))
		got := slices.DeleteFunc(summarize(t, findings), func(line string) bool {
			return !strings.Contains(line, "config/checkpoints") && !strings.Contains(line, "config/offset-syncs")
		})
		if !slices.Equal(got, c.want) {
			t.Errorf("%s %q: %q, want %q", c.version, c.set, got, c.want)
		}
	}
}

func TestAnEmptyAliasAndSeparatorKeepTheNames(t *testing.T) {
	t.Parallel()
	config := validConfig("replication.policy.class", "")
	config["source.cluster.alias"], config["replication.policy.separator"] = "", ""
	if name, err := preflight.TargetTopic(config, "orders"); name != "orders" || err != nil {
		t.Errorf("the target is %q, error %v", name, err)
	}
	for mirror, severity := range map[bool]string{false: "block", true: "warn"} {
		got, findings := lint(t, config, preflight.LintOptions{Version: version("4.3"), Topics: []string{"orders"}, Mirror: mirror})
		if diff := cmp.Diff([]string{severity + " config/source-alias source.cluster.alias"}, got); diff != "" || !strings.Contains(findings[0].Detail, "is empty; to keep the topic names, use an alias and IdentityReplicationPolicy") {
			t.Errorf("%v\n%s", findings, diff)
		}
	}
	config["source.cluster.alias"] = "old"
	if got, _ := lint(t, config, preflight.LintOptions{Version: version("4.3")}); !slices.Equal(got, []string{"block config/replication-policy replication.policy.class"}) {
		t.Errorf("a migration with an empty separator: %q", got)
	}
}

package preflight_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestTheMinimalACLsOfTheTool(t *testing.T) {
	t.Parallel()
	source, target := preflight.ToolRights(preflight.ToolNeeds{
		Topics: map[string]string{"orders": "source.orders", "a b": ""}, Group: "copy", ConnectTopics: []string{"connect-configs"}, Lock: "flinkmm2-lock-mm2",
	})
	show := func(side string, permissions []preflight.ToolRight) (lines []string) {
		for _, r := range permissions {
			line := r.String() + " | " + r.Allow(side, "User:me")
			if r.Only != "" {
				line += " | " + r.Only
			}
			lines = append(lines, line)
		}
		return lines
	}
	allow := func(side, rest string) string {
		return "`kafka-acls.sh --bootstrap-server <" + side + "> --add --allow-principal User:me " + rest + "`"
	}
	want := map[string][]string{
		"source": {
			"Describe and DescribeConfigs on cluster:kafka-cluster | " + allow("SOURCE", "--operation Describe --operation DescribeConfigs --cluster"),
			"Describe on transactional-id:* | " + allow("SOURCE", "--operation Describe --transactional-id '*'"),
			"Describe and Read and DescribeConfigs on topic:a b | " + allow("SOURCE", "--operation Describe --operation Read --operation DescribeConfigs --topic 'a b'"),
			"Describe and Read and DescribeConfigs on topic:orders | " + allow("SOURCE", "--operation Describe --operation Read --operation DescribeConfigs --topic orders"),
			"Describe on group:copy | " + allow("SOURCE", "--operation Describe --group copy"),
			"Read on group:copy | " + allow("SOURCE", "--operation Read --group copy") + " | a rollback to the group",
		},
		"target": {
			"Describe and DescribeConfigs on cluster:kafka-cluster | " + allow("TARGET", "--operation Describe --operation DescribeConfigs --cluster"),
			"Describe on transactional-id:* | " + allow("TARGET", "--operation Describe --transactional-id '*'"),
			"Describe and Read and DescribeConfigs on topic:a b | " + allow("TARGET", "--operation Describe --operation Read --operation DescribeConfigs --topic 'a b'"),
			"Describe and Read and DescribeConfigs on topic:source.orders | " + allow("TARGET", "--operation Describe --operation Read --operation DescribeConfigs --topic source.orders"),
			"Describe on group:* | " + allow("TARGET", "--operation Describe --group '*'"),
			"Describe and DescribeConfigs on topic:connect-configs | " + allow("TARGET", "--operation Describe --operation DescribeConfigs --topic connect-configs"),
			"Create on topic:connect-configs | " + allow("TARGET", "--operation Create --topic connect-configs") + " | flinkmm2 topics --create",
			"Describe and Write on transactional-id:flinkmm2-lock-mm2 | " + allow("TARGET", "--operation Describe --operation Write --transactional-id flinkmm2-lock-mm2"),
		},
	}
	if diff := cmp.Diff(want, map[string][]string{"source": show("source", source), "target": show("target", target)}); diff != "" {
		t.Error(diff)
	}
	if line := source[0].Allow("source", ""); !strings.Contains(line, "--allow-principal <PRINCIPAL> ") {
		t.Error(line)
	}
}

func TestNoACLThatTheProofNeedsCanBeWaived(t *testing.T) {
	t.Parallel()
	for _, side := range []string{"source", "target"} {
		for name, op := range map[string]kadm.ACLOperation{"Describe": kadm.OpDescribe, "Read": kadm.OpRead, "DescribeConfigs": kadm.OpDescribeConfigs} {
			t.Run(side+"/"+name, func(t *testing.T) {
				t.Parallel()
				l := newLab(t, setup{enforced: true})
				l.enableDeliverySearch(preflight.DeliveryBounds{})
				admin := map[string]preflight.Admin{"source": l.probe.Source, "target": l.probe.Target}[side]
				allow := l.grant(admin, denyPrefix(anonymous, op, "orders"))
				facts, question := l.observe(), l.question
				for _, f := range preflight.Judge(facts, question).Findings {
					if f.Severity == offsetmap.Block {
						question.Acceptances = append(question.Acceptances, offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: "ann", Reason: "asked the owners"})
					}
				}
				waived := preflight.Judge(facts, question)
				if !slices.ContainsFunc(found(waived, side+"/unknown"), func(f offsetmap.Finding) bool {
					return f.Severity == offsetmap.Block && f.Scope == "orders" &&
						strings.Contains(f.Detail, "--operation "+name+" ") && strings.Contains(f.Detail, "--topic orders")
				}) {
					t.Errorf("after the waivers %v, no finding blocks with the ACL: %v", question.Acceptances, slices.DeleteFunc(waived.Findings, func(f offsetmap.Finding) bool { return f.Severity != offsetmap.Block }))
				}

				allow()
				if left := found(l.judge(), side+"/unknown"); len(left) != 0 {
					t.Errorf("with the ACL: %v", left)
				}
			})
		}
	}
}

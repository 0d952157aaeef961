package cutover

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestAConsumerThatReadsFromAnotherClusterIsRefused(t *testing.T) {
	t.Parallel()
	const id = "config/source-cluster"
	for _, key := range []string{"consumer.bootstrap.servers", "source.consumer.bootstrap.servers"} {
		// The target stands in for the other cluster: it has the same topics.
		override := func(t *testing.T, env *testEnv) {
			t.Helper()
			config, err := env.connect.Config(t.Context(), env.connector)
			must(t, err)
			config[key] = env.Target
			_, err = env.connect.ReplaceConfig(t.Context(), env.connector, config)
			must(t, err)
		}
		untouched := func(t *testing.T, env *testEnv, offsets int) {
			t.Helper()
			status, err := env.connect.Status(t.Context(), env.connector)
			must(t, err)
			stored, err := env.connect.Offsets(t.Context(), env.connector)
			must(t, err)
			if status.Connector.State != connectrest.StateStopped || len(stored) != offsets {
				t.Errorf("the connector is %s with %d offsets, want STOPPED with %d", status.Connector.State, len(stored), offsets)
			}
		}
		for step, test := range map[string]func(*testing.T, *testEnv){
			"plan": func(t *testing.T, env *testEnv) {
				topic, m, err := env.fillSmallTopic(t.Context())
				must(t, err)
				_, err = m.Create(t.Context())
				must(t, err)
				override(t, env)
				_, err = planWhenStable(t.Context(), m, request(snapshot(positionAt(topic, 0, 50), positionAt(topic, 1, 40))))
				found, err := blockedFor(err, id)
				must(t, err)
				must(t, check(found.Scope == key && found.Severity == offsetmap.Block, "the finding does not block %s: %v", key, found))
				untouched(t, env, 0)
			},
			"apply": func(t *testing.T, env *testEnv) {
				_, m, plan, err := env.planned(t.Context())
				must(t, err)
				override(t, env)
				_, err = m.Apply(t.Context(), plan)
				must(t, refusedFor(err, "connector/config")) // apply compares the config with the plan's
				untouched(t, env, 0)
			},
			"start": func(t *testing.T, env *testEnv) {
				_, m, plan, err := env.applied(t.Context())
				must(t, err)
				override(t, env)
				must(t, refusedFor(start(t.Context(), m, plan), id))
				untouched(t, env, 2)
			},
		} {
			t.Run(key+"/"+step, func(t *testing.T) {
				t.Parallel()
				stage, _ := embedded(t)
				test(t, newTestEnv(t, stage))
			})
		}
	}
}

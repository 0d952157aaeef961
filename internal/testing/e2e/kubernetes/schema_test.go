package kubernetes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestLint(t *testing.T) {
	t.Parallel()
	for _, args := range setups {
		_, err := helm(append([]string{"lint", "--strict", "--kube-version", "1.34.0", chart}, args...)...)
		must(t, err)
	}
}

func TestValues_MistakesAreRefused(t *testing.T) {
	t.Parallel()
	for change, want := range map[string]string{
		"aprove=" + digest:             "aprove",
		"approve=" + digest:            "by",
		"approve=0123,by=li":           "approve",
		"attest.isolation=null":        "isolation",
		"by=NAME":                      "by",
		"attest.maxDuplicates=null":    "maxDuplicates",
		"attest.autoRestartOff=null":   "autoRestartOff",
		"flink.job=null":               "job",
		"workers.replicas=0":           "replicas",
		"workers.enabled=false":        "urls",
		"connect.urls={http://a:8083}": "enabled",
		"state.dir=/tmp/state":         "dir",
		"networkPolicy.enabled=true":   "networkPolicy.brokers",
	} {
		_, err := template(example(change)...)
		if _, message, _ := strings.Cut(fmt.Sprint(err), "Error:"); !strings.Contains(message, want) {
			t.Errorf("%s: got %v, want an error about %s", change, err, want)
		}
	}
}

func TestValues_MistakesInAnEntryAreRefused(t *testing.T) {
	t.Parallel()
	const entry = "migrations.orders."
	for change, want := range map[string]string{
		entry + "aprove=" + digest:                             "aprove",
		entry + "approve=" + digest:                            "by",
		entry + "approve=0123," + entry + "by=li":              "approve",
		entry + "target.bootstrap=a:9092":                      "target",
		"migrations.payments.flink.user=a":                     "migrations.payments.flink.job: missing",
		entry + "connector.config.ssl\\.key\\.password=x":      entry + "connector.config contains a plaintext secret",
		entry + "connector.resource=a/kafkaconnector/b":        "workers.enabled",
		entry + "source.security.security\\.protocol=SASL_SSL": entry + "source.security: only the top level",
		"migrations.Orders.flink.job=a":                        "Orders",
		"migrations.state.flink.job=a":                         "state",
		"migrations.migration.flink.job=a":                     "migration",
		"flink.rest=":                                          entry + "flink.rest: missing",
		"topics={a}":                                           "topics concerns one migration",
		"source.bootstrap=":                                    entry + "source.bootstrap: missing",
		approval:                                               "move it to migrations.NAME.approve",
		"connector.state=stopped":                              "move it to migrations.NAME.connector.state",
		"connector.verify=false":                               "move it to migrations.NAME.connector.verify",
		"generate.config.a=b":                                  "move it to migrations.NAME.generate.config",
		"followBytesPerSecond=-1":                              "followBytesPerSecond",
		"follow=false":                                         "remove follow: false",
		entry + "connector.start=earliest":                     "has no flink",
		entry + "rollback.savepoint=/a":                        "by",
		entry + "rollback.by=li," + entry + "step=rollback":    "both rollback and the step",
		"apply=false,migrations.audit.connector.start=latest":  "needs apply: true",
		"generate.topicPattern=a":                              "move it to migrations.NAME.generate.topicPattern",
	} {
		_, err := template(entries(change)...)
		if _, message, _ := strings.Cut(fmt.Sprint(err), "Error:"); !strings.Contains(message, want) {
			t.Errorf("%s: got %v, want an error about %s", change, err, want)
		}
	}
	if _, err := templateOf("a-release-with-a-very-long-name", chart, entries()...); !strings.Contains(fmt.Sprint(err), "set name to at most 24") {
		t.Errorf("got %v, want a request for a shorter name", err)
	}
}

func TestValues_OtherSpellingsGiveTheSameObjects(t *testing.T) {
	t.Parallel()
	const entry = "migrations.orders."
	usual, errUsual := template(entries(entry+"attest.maxDuplicates.value=0", entry+`flink.rest=rm1:8088\,rm2:8088`, "within=30min", "drain=PT5M")...)
	other, errOther := template(entries(entry+"attest.maxDuplicates=0", entry+"flink.rest={rm1:8088,rm2:8088}", "within=30 min", "drain=PT5M")...)
	if errUsual != nil || errOther != nil {
		t.Fatal(errUsual, errOther)
	}
	if usual != other {
		t.Errorf("got:\n%s\nwant:\n%s", other, usual)
	}
}

func TestValues_SecretsMustBeReferences(t *testing.T) {
	t.Parallel()
	const jaas = `"a.Module required username=\"mm2\" password=\"SECRET\";"`
	var references []string
	for name, value := range map[string]string{
		"source.security": `{"sasl.jaas.config":` + jaas + "}", "target.security": `{"ssl.key.password":"SECRET"}`,
		"generate.sourceSecurity": `{"ssl.keystore.key":"SECRET"}`, "generate.targetSecurity": `{"sasl.jaas.config":` + jaas + "}",
		"workers.properties": `{"admin.ssl.truststore.password":"SECRET"}`, "connector.config": `{"registry.url":"https://li:SECRET@registry"}`,
		"generate.config": `{"source.cluster.ssl.key.password":"SECRET"}`,
		"connector.file":  strconv.Quote(`{"source.cluster.sasl.jaas.config": ` + jaas + "}"),
	} {
		with := func(secret string) []string {
			return []string{"--set-json", name + "=" + strings.Replace(value, "SECRET", secret, 1)}
		}
		for _, secret := range []string{"hunter2", "${PW:-hunter2}"} {
			_, err := template(append(example("connector.name=copy"), with(secret)...)...)
			if _, message, _ := strings.Cut(fmt.Sprint(err), "Error:"); !strings.Contains(message, name+" contains a plaintext secret") || strings.Contains(message, "hunter2") {
				t.Errorf("%s with %s: got %v, want a refusal that hides the secret", name, secret, err)
			}
		}
		references = append(references, with("${file:/etc/secret:password}")...)
	}
	render(t, append(example("connector.name=copy"), references...)...)
}

func TestValues_FlinkCanBeRemoved(t *testing.T) {
	t.Parallel()
	all := render(t, example("flink=null,step=status")...)
	if got := declared(t, all, job(t, all, "status")).Flink; got.REST != "" || got.Job != "" {
		t.Errorf("the migration file still has %+v", got)
	}
	withoutFlink := []string{"-f", write(t, "{images: {worker: a}, source: {bootstrap: 'a:9092'}, target: {bootstrap: 'b:9092'}, step: status}")}
	if _, err := template(withoutFlink...); !strings.Contains(fmt.Sprint(err), "write flink: null") {
		t.Errorf("got %v, want the advice to write flink: null, because no value shows a migration", err)
	}
	all = render(t, append(withoutFlink, "--set", approval)...)
	if got := job(t, all, "status").Labels["flink-mm2/migration"]; got != "migration" {
		t.Errorf("the step is for %q, want the approved migration", got)
	}
}

// The Python package kubernetes-validate has the schemas of each version of Kubernetes.
func TestObjects_FollowTheSchemasOfTheOldestAndTheNewestKubernetes(t *testing.T) {
	t.Parallel()
	validator, err := exec.LookPath("kubernetes-validate")
	if err != nil {
		t.Fatalf("%v; pip install kubernetes-validate==1.37.0", err)
	}
	// The oldest version that the chart supports is 1.26, and the package has 1.25 in its place.
	for schema, cluster := range map[string]string{"1.25": "1.26.0", "1.37": "1.34.0"} {
		var texts []string
		for _, args := range setups {
			for _, o := range render(t, append(slices.Clip(args), "--kube-version", cluster)...) {
				if !strings.Contains(o.text, "apiVersion: monitoring.coreos.com/") {
					texts = append(texts, o.text)
				}
			}
		}
		validate := func(texts ...string) ([]byte, error) {
			file := filepath.Join(t.TempDir(), "objects.yaml")
			must(t, os.WriteFile(file, []byte(strings.Join(texts, "\n---\n")), 0o600))
			return exec.Command(validator, "--strict", "--kubernetes-version", schema, file).CombinedOutput()
		}
		slices.Sort(texts)
		texts = slices.Compact(texts)
		if out, err := validate(texts...); err != nil || strings.Count(string(out), "passed") != len(texts) {
			t.Errorf("Kubernetes %s, %d objects: %v\n%s", schema, len(texts), err, out)
		}
		if _, err := validate(texts[0] + "\nmisspelled: true"); err == nil {
			t.Errorf("Kubernetes %s: an unknown field passes", schema)
		}
	}
}

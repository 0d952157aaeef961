package kubernetes

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
)

// decode already refuses every kind of object that does not belong in the manifests.
func TestEveryObjectIsStrictlyOfItsTypeAndInTheOverlaysNamespace(t *testing.T) {
	t.Parallel()
	namespaces := map[string]string{"dev": "flink-mm2-dev", "production": "flink-mm2"}
	each(t, func(t *testing.T, overlay, _ string, all []object) {
		for _, o := range all {
			in := o.GetNamespace()
			if o.kind == "Namespace" {
				in = o.name
			}
			if in != namespaces[overlay] {
				t.Errorf("%s %s is in namespace %q, want %q", o.kind, o.name, in, namespaces[overlay])
			}
			if o.GetLabels()["app.kubernetes.io/part-of"] != "flink-mm2" && o.kind != "ConfigMap" && o.kind != "Namespace" {
				t.Errorf("%s %s has no label app.kubernetes.io/part-of", o.kind, o.name)
			}
		}
	})
}

func TestTheNamespaceAdmitsOnlyRestrictedPods(t *testing.T) {
	t.Parallel()
	for _, overlay := range overlays {
		for _, n := range of[*core.Namespace](everything(t, overlay)) {
			if got := n.Labels["pod-security.kubernetes.io/enforce"]; got != "restricted" {
				t.Errorf("%s enforces %q", n.Name, got)
			}
		}
	}
}

// Secrets are managed elsewhere. None is built, and their example has no values.
func TestNoSecretIsBuilt(t *testing.T) {
	t.Parallel()
	login := regexp.MustCompile(`(?i)(password|secret_access_key)["']?\s*[:=]`)
	each(t, func(t *testing.T, _, _ string, all []object) {
		if some := of[*core.Secret](all); len(some) > 0 {
			t.Errorf("Secret %s is built", some[0].Name)
		}
		for _, c := range of[*core.ConfigMap](all) {
			for key, text := range c.Data {
				for line := range strings.Lines(text) {
					if login.MatchString(line) && !strings.Contains(line, "${env:") {
						t.Errorf("ConfigMap %s, %s: %s", c.Name, key, line)
					}
				}
			}
		}
	})
	for _, o := range documents(t, []byte(read(t, "secrets.example.yaml"))) {
		s := o.Object.(*core.Secret)
		for key, text := range s.StringData {
			if !strings.Contains(text, "FILL_IN") {
				t.Errorf("%s, %s is filled in", s.Name, key)
			}
		}
		for key, text := range s.Data {
			if len(text) > 0 {
				t.Errorf("%s, %s is filled in", s.Name, key)
			}
		}
	}
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Name() == "kustomization.yaml" && strings.Contains(read(t, path), "secrets.example") {
			t.Errorf("%s builds the example of the secrets", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// The example has exactly the Secrets that the manifests refer to.
func TestEveryReferencedSecretIsInTheExample(t *testing.T) {
	t.Parallel()
	example := map[string]map[string]bool{}
	for _, o := range documents(t, []byte(read(t, "secrets.example.yaml"))) {
		s := o.Object.(*core.Secret)
		example[s.Name] = map[string]bool{}
		for key := range s.StringData {
			example[s.Name][key] = true
		}
		for key := range s.Data {
			example[s.Name][key] = true
		}
	}
	asked := map[string]bool{}
	ask := func(owner, name string, keys ...string) {
		asked[name] = true
		if example[name] == nil {
			t.Errorf("%s asks for Secret %s, which is not in the example", owner, name)
		}
		for _, key := range keys {
			if !example[name][key] {
				t.Errorf("%s asks for %s of Secret %s, which is not in the example", owner, key, name)
			}
		}
	}
	for _, overlay := range overlays {
		for _, p := range pods(everything(t, overlay)) {
			for _, v := range p.Spec.Volumes {
				if v.Secret != nil {
					var keys []string
					for _, item := range v.Secret.Items {
						keys = append(keys, item.Key)
					}
					ask(p.owner.name, v.Secret.SecretName, keys...)
				}
			}
			for _, c := range p.Spec.Containers {
				for _, e := range c.Env {
					if e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil {
						ask(p.owner.name, e.ValueFrom.SecretKeyRef.Name, e.ValueFrom.SecretKeyRef.Key)
					}
				}
				for _, e := range c.EnvFrom {
					if e.SecretRef != nil {
						ask(p.owner.name, e.SecretRef.Name)
					}
				}
			}
		}
	}
	for name := range example {
		if !asked[name] {
			t.Errorf("Secret %s is in the example, and nothing asks for it", name)
		}
	}
}

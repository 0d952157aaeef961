package kubernetes

import (
	"reflect"
	"slices"
	"testing"

	core "k8s.io/api/core/v1"
	rbac "k8s.io/api/rbac/v1"
	"k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"
)

// The test uses the code with which an API server enforces the level, for the oldest and the newest version.
func TestEveryPodIsRestricted(t *testing.T) {
	t.Parallel()
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, overlay := range overlays {
		for _, p := range pods(everything(t, overlay)) {
			for _, version := range []api.Version{api.MajorMinorVersion(1, 25), api.LatestVersion()} {
				results := evaluator.EvaluatePod(api.LevelVersion{Level: api.LevelRestricted, Version: version}, &p.ObjectMeta, &p.Spec)
				if got := policy.AggregateCheckResults(results); !got.Allowed {
					t.Errorf("%s: %s is refused by %s: %s", overlay, p.owner.name, version.String(), got.ForbiddenDetail())
				}
			}
			s, c := p.Spec.SecurityContext, p.Spec.Containers[0]
			if *s.RunAsUser != 10001 || *s.RunAsGroup != 10001 || *s.FSGroup != 10001 {
				t.Errorf("%s: %s runs as %d:%d, with volumes of %d", overlay, p.owner.name, *s.RunAsUser, *s.RunAsGroup, *s.FSGroup)
			}
			if read := c.SecurityContext.ReadOnlyRootFilesystem; read == nil || !*read {
				t.Errorf("%s: %s writes to its root", overlay, p.owner.name)
			}
			if c.Resources.Requests.Memory().IsZero() || c.Resources.Requests.Cpu().IsZero() || c.Resources.Limits.Memory().IsZero() {
				t.Errorf("%s: %s has no resources of its own", overlay, p.owner.name)
			}
		}
	}
}

// A pod that the evaluator lets pass whatever it is would make the test above worthless.
func TestAPodThatMayWriteAsRootIsNoticed(t *testing.T) {
	t.Parallel()
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	if err != nil {
		t.Fatal(err)
	}
	p := workers(t, build(t, "overlays/dev"))
	p.Spec.Containers[0].SecurityContext.Capabilities = &core.Capabilities{}
	results := evaluator.EvaluatePod(api.LevelVersion{Level: api.LevelRestricted, Version: api.LatestVersion()}, &p.ObjectMeta, &p.Spec)
	if policy.AggregateCheckResults(results).Allowed {
		t.Error("a pod with capabilities is restricted")
	}
}

// Workers have no permission and no token. Jobs may hold one Lease, and read no other.
func TestPermissionsAreMinimal(t *testing.T) {
	t.Parallel()
	for _, overlay := range overlays {
		all := everything(t, overlay)
		accounts := map[string]bool{}
		for _, a := range of[*core.ServiceAccount](all) {
			accounts[a.Name] = true
			if a.AutomountServiceAccountToken == nil || *a.AutomountServiceAccountToken {
				t.Errorf("%s: account %s gives its token to every pod", overlay, a.Name)
			}
		}
		for _, p := range pods(all) {
			account := workersName
			switch p.owner.kind {
			case "Job":
				account = jobsLabel
			case "Pod":
				account = ""
			}
			if p.Spec.ServiceAccountName != account || account != "" && !accounts[account] {
				t.Errorf("%s: %s runs by account %q", overlay, p.owner.name, p.Spec.ServiceAccountName)
			}
			if mounts := p.Spec.AutomountServiceAccountToken; mounts == nil || *mounts != (account == jobsLabel) {
				t.Errorf("%s: whether %s has a token is not said, or wrong", overlay, p.owner.name)
			}
		}
		for _, b := range of[*rbac.RoleBinding](all) {
			for _, s := range b.Subjects {
				if s.Kind != "ServiceAccount" || s.Name != jobsLabel || s.Namespace != b.Namespace {
					t.Errorf("%s: %s gives permissions to %s %s/%s", overlay, b.Name, s.Kind, s.Namespace, s.Name)
				}
			}
			if b.RoleRef.Kind != "Role" || b.RoleRef.Name != jobsLabel {
				t.Errorf("%s: %s gives %s %s", overlay, b.Name, b.RoleRef.Kind, b.RoleRef.Name)
			}
		}
		_, lease := leaseOf(t, overlay)
		leases := []string{"leases"}
		group := []string{"coordination.k8s.io"}
		want := []rbac.PolicyRule{
			{APIGroups: group, Resources: leases, Verbs: []string{"create"}},
			{APIGroups: group, Resources: leases, ResourceNames: []string{lease}, Verbs: []string{"get", "update"}},
		}
		roles := of[*rbac.Role](all)
		if len(roles) != 1 || !slices.EqualFunc(roles[0].Rules, want, func(a, b rbac.PolicyRule) bool { return reflect.DeepEqual(a, b) }) {
			t.Errorf("%s: the roles are %+v", overlay, roles)
		}
	}
}

package awscreds_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/auth/awscreds"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakeaws"
)

func TestMain(m *testing.M) {
	fakeaws.Isolate()
	m.Run()
}

const role = "arn:aws:iam::123456789012:role/mm2"

func setFile(t *testing.T, variable, content string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv(variable, path)
}

func setKeys(t *testing.T) {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", "ENV")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s3cret")
}

func wantKey(t *testing.T, c *awscreds.Chain, want string) {
	t.Helper()
	if got, err := c.Retrieve(t.Context()); err != nil || got.AccessKeyID != want {
		t.Errorf("got the access key %q and the error %v, want %s", got.AccessKeyID, err, want)
	}
}

func TestANamedProfileWinsOverTheEnvironmentWhichWinsOverTheDefaultProfile(t *testing.T) {
	setFile(t, "AWS_SHARED_CREDENTIALS_FILE", "[default]\naws_access_key_id=DEFAULT\naws_secret_access_key=a\n[msk]\naws_access_key_id=MSK\naws_secret_access_key=b\n")
	wantKey(t, &awscreds.Chain{}, "DEFAULT")
	setKeys(t)
	wantKey(t, &awscreds.Chain{}, "ENV")
	wantKey(t, &awscreds.Chain{Profile: "msk"}, "MSK")
}

// providers configure each provider of temporary credentials. A suffix "denied" makes it fail.
var providers = map[string]func(t *testing.T, s *fakeaws.Server, suffix string) *awscreds.Chain{
	"the web identity token": func(t *testing.T, _ *fakeaws.Server, suffix string) *awscreds.Chain {
		t.Helper()
		setFile(t, "AWS_WEB_IDENTITY_TOKEN_FILE", "s3cret")
		t.Setenv("AWS_ROLE_ARN", role+suffix)
		return &awscreds.Chain{}
	},
	"the container's credentials endpoint": func(t *testing.T, s *fakeaws.Server, suffix string) *awscreds.Chain {
		t.Helper()
		t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", s.URL+"/"+suffix)
		return &awscreds.Chain{}
	},
	"the AWS profile": func(t *testing.T, _ *fakeaws.Server, suffix string) *awscreds.Chain {
		t.Helper()
		setFile(t, "AWS_CONFIG_FILE", "[default]\nsource_profile=a\nrole_arn="+role+suffix+"\n[profile a]\naws_access_key_id=A\naws_secret_access_key=s3cret\n")
		return &awscreds.Chain{}
	},
	"the role": func(t *testing.T, _ *fakeaws.Server, suffix string) *awscreds.Chain {
		t.Helper()
		setKeys(t)
		return &awscreds.Chain{RoleARN: role + suffix}
	},
}

func TestCredentialsAreCachedAndRefreshedBeforeTheyExpire(t *testing.T) {
	for name, configure := range providers {
		t.Run(name, func(t *testing.T) {
			for lifetime, second := range map[time.Duration]string{time.Hour: "KEY1", time.Minute: "KEY2"} {
				c := configure(t, fakeaws.Start(t, lifetime), "")
				wantKey(t, c, "KEY1")
				wantKey(t, c, second)
			}
		})
	}
}

func wantError(t *testing.T, c *awscreds.Chain, want string, notConfigured bool) {
	t.Helper()
	_, err := c.Retrieve(t.Context())
	if !errors.Is(err, awscreds.ErrFailed) || errors.Is(err, awscreds.ErrNotConfigured) != notConfigured ||
		!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("got the error %v, want one with %q and no secret", err, want)
	}
}

func TestAnErrorNamesTheProvider(t *testing.T) {
	for name, configure := range providers {
		t.Run(name, func(t *testing.T) {
			wantError(t, configure(t, fakeaws.Start(t, time.Hour), "denied"), "no AWS credentials from "+name, false)
		})
	}
	wantError(t, &awscreds.Chain{}, "AWS_EC2_METADATA_DISABLED", true)
	wantError(t, &awscreds.Chain{Profile: "absent"}, "absent", false)
	setFile(t, "AWS_CONFIG_FILE", "[default]\ncredential_process=echo s3cret\n")
	wantError(t, &awscreds.Chain{}, "credential_process", false)
}

package lint

import "testing"

func TestTheSwitchesOfKerberosAreNoSecrets(t *testing.T) {
	t.Parallel()
	const module = `com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="/k" principal="mm2" `
	for options, want := range map[string]bool{
		`renewTicket=true client="TRUE";`:                                     false,
		`useFirstPass=false tryFirstPass=true storePass=true clearPass=true;`: false,
		`storePass="hunter2";`:                                                true,
		`password=true;`:                                                      true,
	} {
		if got := hasSecret("sasl.jaas.config", module+options); got != want {
			t.Errorf("%s: a secret: %t", options, got)
		}
	}
}

func TestHasSecret_KnowsTheOptionsOfMSK(t *testing.T) {
	t.Parallel()
	for options, want := range map[string]bool{
		`;`: false,
		` awsProfileName="mm2" awsDebugCreds=true;`:                                                            false,
		` awsRoleArn="arn:aws:iam::123456789012:role/mm2" awsRoleSessionName="copy" awsStsRegion="us-west-2";`: false,
		` awsRoleArn="arn:aws:iam::123456789012:role/mm2" awsRoleSecretAccessKey="hunter2";`:                   true,
		` awsRoleSessionToken="hunter2";`:                                                                      true,
	} {
		if got := hasSecret("sasl.jaas.config", "software.amazon.msk.auth.iam.IAMLoginModule required"+options); got != want {
			t.Errorf("%s: a secret: %t, want %t", options, got, want)
		}
	}
}

package clientprops

import (
	"context"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/aws"

	"github.com/flinkmm2/flinkmm2/internal/auth/awscreds"
)

// iam signs with the credentials that aws-msk-iam-auth would choose for these options.
func (r *reader) iam(options map[string]string) sasl.Mechanism {
	r.others(options, "awsProfileName", "awsRoleArn", "awsRoleSessionName", "awsRoleExternalId", "awsStsRegion",
		"awsRoleAccessKeyId", "awsRoleSecretAccessKey", "awsRoleSessionToken", "awsDebugCreds", "awsMaxRetries", "awsMaxBackOffTimeMs")
	chain := &awscreds.Chain{
		Profile: options["awsProfileName"], RoleARN: options["awsRoleArn"], RoleSessionName: options["awsRoleSessionName"],
		RoleExternalID: options["awsRoleExternalId"], STSRegion: options["awsStsRegion"],
	}
	given := sdk.Credentials{AccessKeyID: options["awsRoleAccessKeyId"], SecretAccessKey: options["awsRoleSecretAccessKey"], SessionToken: options["awsRoleSessionToken"]}
	switch {
	case given == sdk.Credentials{}:
		delete(r.literal, keyJAAS) // it names only a profile or a role
		if chain.RoleARN != "" && chain.Profile == "" {
			chain.Keys = r.awsKeys()
		}
	case !given.HasKeys() || chain.RoleARN == "":
		r.fail(keyJAAS, "the options awsRoleAccessKeyId, awsRoleSecretAccessKey and awsRoleArn must be set together")
	default:
		chain.Keys = given
	}
	return aws.ManagedStreamingIAM(func(ctx context.Context) (_ aws.Auth, err error) {
		keys := r.awsKeys()
		if !keys.HasKeys() || chain.Profile != "" || chain.RoleARN != "" {
			keys, err = chain.Retrieve(ctx)
		}
		return aws.Auth{AccessKey: keys.AccessKeyID, SecretKey: keys.SecretAccessKey, SessionToken: keys.SessionToken}, err
	})
}

// awsKeys is the first link of the chain. The SDK cannot read it through [WithEnv].
func (r *reader) awsKeys() sdk.Credentials {
	return sdk.Credentials{AccessKeyID: r.env("AWS_ACCESS_KEY_ID"), SecretAccessKey: r.env("AWS_SECRET_ACCESS_KEY"), SessionToken: r.env("AWS_SESSION_TOKEN")}
}

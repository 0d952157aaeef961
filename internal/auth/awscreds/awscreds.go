// Package awscreds gets AWS credentials from the default credential chain of the AWS SDK:
// environment variables, a web identity token, a profile, the container's endpoint, or the
// EC2 instance's role. The chain reads the environment of the process.
package awscreds

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/logging"
)

var (
	// ErrFailed is wrapped by every error of [Chain.Retrieve].
	ErrFailed = errors.New("no AWS credentials")
	// ErrNotConfigured is also wrapped if no provider is configured and the last resort,
	// the EC2 instance metadata service, gave no credentials.
	ErrNotConfigured = errors.New("no access key, web identity token, profile or container endpoint is configured")
)

// Timeout limits one request of a provider.
const Timeout = 10 * time.Second

// A Chain caches credentials, and refreshes them five minutes before they expire. The zero
// value is the default chain. A Chain is safe for concurrent use, and must not be copied or
// changed after its first use.
type Chain struct {
	Profile string          // takes precedence over the environment
	Keys    aws.Credentials // if set, these replace the chain

	// RoleARN is a role to assume with the credentials found. The other fields are optional.
	RoleARN, RoleSessionName, RoleExternalID, STSRegion string

	// HTTP, if not nil, sends the requests of the providers.
	HTTP aws.HTTPClient

	once     sync.Once
	provider aws.CredentialsProvider
	source   aws.CredentialSource
	err      error
}

// Retrieve returns valid credentials. Its error names the provider that failed.
func (c *Chain) Retrieve(ctx context.Context) (aws.Credentials, error) {
	c.once.Do(func() { c.err = c.load(context.WithoutCancel(ctx)) })
	if c.err != nil {
		return aws.Credentials{}, fmt.Errorf("%w: the AWS configuration is invalid: %w", ErrFailed, c.err)
	}
	found, err := c.provider.Retrieve(ctx)
	switch {
	case err == nil:
		return found, nil
	case ctx.Err() != nil:
		return found, fmt.Errorf("%w from %s: %w", ErrFailed, c.describe(), ctx.Err())
	}
	// The SDK quotes the output of a credential_process that it cannot parse.
	cause, _, _ := strings.Cut(err.Error(), " of process output")
	cause = strings.ReplaceAll(cause, "failed to refresh cached credentials, ", "")
	if c.source == aws.CredentialSourceIMDS && strings.Contains(cause, "no EC2 IMDS role found") {
		return found, fmt.Errorf("%w: %w, and the EC2 instance metadata service failed (%s): set AWS_PROFILE, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", ErrFailed, ErrNotConfigured, cause)
	}
	return found, fmt.Errorf("%w from %s: %s", ErrFailed, c.describe(), cause)
}

func (c *Chain) load(ctx context.Context) error {
	early := func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = 5 * time.Minute }
	opts := []func(*config.LoadOptions) error{
		config.WithSharedConfigProfile(c.Profile),
		config.WithRegion(c.STSRegion),
		config.WithDefaultRegion("aws-global"),
		config.WithCredentialsCacheOptions(early),
		config.WithHTTPClient(awshttp.NewBuildableClient().WithTimeout(Timeout)),
		config.WithLogger(logging.Nop{}),
	}
	if c.HTTP != nil {
		opts = append(opts, config.WithHTTPClient(c.HTTP), config.WithEndpointCredentialOptions(func(o *endpointcreds.Options) { o.HTTPClient = c.HTTP }))
	}
	if c.Keys.HasKeys() {
		opts = append(opts, config.WithCredentialsProvider(credentials.StaticCredentialsProvider{Value: c.Keys}))
	}
	cfg, err := config.LoadDefaultConfig(ctx, opts...)
	if err != nil {
		return err
	}
	c.provider = cfg.Credentials
	if p, ok := c.provider.(aws.CredentialProviderSource); ok && len(p.ProviderSources()) > 0 {
		c.source = p.ProviderSources()[0]
	}
	if c.RoleARN != "" {
		c.provider = aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), c.RoleARN, func(o *stscreds.AssumeRoleOptions) {
			o.RoleSessionName = c.RoleSessionName
			if c.RoleExternalID != "" {
				o.ExternalID = &c.RoleExternalID
			}
		}), early)
	}
	return nil
}

var providers = map[aws.CredentialSource]string{
	aws.CredentialSourceCode:                 "the configured access key",
	aws.CredentialSourceEnvVars:              "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
	aws.CredentialSourceEnvVarsSTSWebIDToken: "the web identity token (AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN)",
	aws.CredentialSourceHTTP:                 "the container's credentials endpoint (AWS_CONTAINER_CREDENTIALS_*)",
	aws.CredentialSourceIMDS:                 "the EC2 instance metadata service",
	aws.CredentialSourceProfileProcess:       "the credential_process of the AWS profile",
	aws.CredentialSourceProfileSSO:           "the SSO session of the AWS profile (run `aws sso login`)",
	aws.CredentialSourceProfileSSOLegacy:     "the SSO session of the AWS profile (run `aws sso login`)",
	aws.CredentialSourceSSO:                  "the SSO session of the AWS profile (run `aws sso login`)",
}

func (c *Chain) describe() string {
	name := cmp.Or(providers[c.source], "the AWS profile")
	if c.RoleARN != "" {
		return "the role " + c.RoleARN + ", assumed with " + name
	}
	return name
}

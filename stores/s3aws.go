package stores

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/flinkmm2/flinkmm2/internal/auth/awscreds"
)

// awsService describes Amazon S3, or the store that the AWS settings point to.
func awsService(ctx context.Context, o *options) s3Service {
	s := s3Service{
		scheme:   "s3",
		endpoint: cmp.Or(o.s3Endpoint, o.getenv("AWS_ENDPOINT_URL_S3"), o.getenv("AWS_ENDPOINT_URL"), "https://s3.amazonaws.com"),
		region:   cmp.Or(o.s3Region, o.getenv("AWS_REGION"), o.getenv("AWS_DEFAULT_REGION")), regionSetting: "AWS_REGION",
	}
	switch access, secret := o.getenv("AWS_ACCESS_KEY_ID"), o.getenv("AWS_SECRET_ACCESS_KEY"); {
	case o.s3Access != "":
		s.creds = credentials.NewStaticV4(o.s3Access, o.s3Secret, "")
		s.secret = o.s3Secret
	case access != "" && secret != "": // the chain does not see the variables of WithEnv
		s.creds = credentials.NewStaticV4(access, secret, o.getenv("AWS_SESSION_TOKEN"))
		s.secret = secret
	default:
		s.chain = &chainProvider{ctx: ctx}
		if o.transport != nil {
			s.chain.chain.HTTP = &http.Client{Transport: o.transport, Timeout: awscreds.Timeout}
		}
		s.creds = credentials.New(s.chain)
	}
	return s
}

// chainProvider gives minio-go the credentials of the AWS SDK's default chain. If no provider
// is configured, requests are anonymous, which a public bucket allows.
type chainProvider struct {
	//nolint:containedctx // minio-go passes a context that never ends
	ctx   context.Context
	chain awscreds.Chain
	found aws.Credentials
	// anonymous says why there are no credentials.
	anonymous atomic.Pointer[error]
}

func (p *chainProvider) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return p.Retrieve()
}

func (p *chainProvider) Retrieve() (credentials.Value, error) {
	found, err := p.chain.Retrieve(p.ctx)
	if errors.Is(err, awscreds.ErrNotConfigured) {
		p.anonymous.Store(&err)
		p.found = aws.Credentials{}
		return credentials.Value{SignerType: credentials.SignatureAnonymous}, nil
	}
	if err != nil {
		return credentials.Value{}, err
	}
	p.found = found
	return credentials.Value{
		AccessKeyID: found.AccessKeyID, SecretAccessKey: found.SecretAccessKey, SessionToken: found.SessionToken, SignerType: credentials.SignatureV4,
	}, nil
}

// IsExpired leaves it to the chain when to refresh temporary credentials.
func (p *chainProvider) IsExpired() bool { return p.found.CanExpire }

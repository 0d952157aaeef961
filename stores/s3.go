package stores

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// s3Service is a store with the S3 API, and the login to it.
type s3Service struct {
	scheme, endpoint, region string
	// regionSetting is the setting that selects the region, for hints.
	regionSetting string
	// virtualHost is set for the stores that accept a bucket only in the host name.
	virtualHost bool
	creds       *credentials.Credentials
	secret      string         // of creds, if it is fixed
	chain       *chainProvider // of creds, if they come from the AWS chain
}

// s3Bucket is one bucket of an s3Service, by minio-go.
type s3Bucket struct {
	s3Service
	core  minio.Core
	name  string
	scrub func(text string) string
}

// s3Attempts bounds how often minio-go sends one request, with growing pauses.
const s3Attempts = 4

func newS3(o *options, s s3Service, bucket string) (objects, error) {
	of := strings.ToUpper(s.scheme)
	u, err := endpointURL(of, s.endpoint)
	if err != nil {
		return nil, err
	}
	if u.Path != "" || u.User != nil {
		return nil, fmt.Errorf("%s endpoint: %s: the URL must not contain a path or credentials", of, u.Host)
	}
	known := o.httpTransport(s.secret, o.getenv("AWS_SECRET_ACCESS_KEY"))
	opts := &minio.Options{Creds: s.creds, Secure: u.Scheme == "https", Transport: proxyCheck{known}, MaxRetries: s3Attempts, Region: s.region}
	if s.virtualHost {
		// The consoles show the endpoint with the bucket in front, too.
		opts.BucketLookup = minio.BucketLookupDNS
		u.Host = strings.TrimPrefix(u.Host, bucket+".")
	}
	c, err := minio.New(u.Host, opts)
	if err != nil {
		return nil, fmt.Errorf("%s endpoint: %w", of, err)
	}
	return &s3Bucket{s, minio.Core{Client: c}, bucket, known.scrub}, nil
}

// proxyCheck turns a proxy's response into an S3 error with the code codeProxy. minio-go would
// drop the headers that show the proxy, and would retry after an error of the transport.
type proxyCheck struct{ in *secrets }

const codeProxy = "ProxyResponse"

func (p proxyCheck) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := p.in.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	for _, own := range []string{"X-Amz-Request-Id", "X-Amz-Bucket-Region", "X-Oss-Request-Id", "X-Cos-Request-Id", "X-Obs-Request-Id"} {
		if resp.Header.Get(own) != "" {
			return resp, nil
		}
	}
	// A store without request ids may label an object as a web page.
	isContent := resp.StatusCode/100 == 2 && resp.Header.Get("ETag") != ""
	if hint := restapi.ProxyHint(resp, "store", p.in.scrub); hint != "" && !isContent {
		_ = resp.Body.Close()
		return &http.Response{StatusCode: http.StatusBadRequest, Body: http.NoBody, Request: r, Header: http.Header{
			"X-Minio-Error-Code": {codeProxy},
			"X-Minio-Error-Desc": {fmt.Sprintf("%s://%s: status %d: %s", r.URL.Scheme, r.URL.Host, resp.StatusCode, hint)},
		}}, nil
	}
	return resp, nil
}

func (b *s3Bucket) stat(ctx context.Context, key string) (object, error) {
	info, err := b.core.StatObject(ctx, b.name, key, minio.StatObjectOptions{})
	if r := minio.ToErrorResponse(err); r.StatusCode >= 300 && r.StatusCode < 500 && r.StatusCode != http.StatusNotFound {
		// The response to HEAD has no body, so only a GET shows the cause.
		body, _, _, cause := b.core.GetObject(ctx, b.name, key, minio.GetObjectOptions{})
		if cause == nil {
			_ = body.Close()
		}
		err = cmp.Or(cause, err)
	}
	if err != nil {
		return object{}, b.fail(err)
	}
	return object{key: key, size: info.Size, mod: info.LastModified, version: info.ETag}, nil
}

func (b *s3Bucket) open(ctx context.Context, o object, offset, length int64) (io.ReadCloser, error) {
	var opts minio.GetObjectOptions
	_ = opts.SetMatchETag(o.version) // fails only if the store gave no version, and then sets nothing
	if byteRange := rangeOf(offset, length); byteRange != "" {
		opts.Set("Range", byteRange)
	}
	body, info, header, err := b.core.GetObject(ctx, b.name, o.key, opts)
	if err != nil {
		return nil, b.fail(err)
	}
	err = checkRange(header, offset, length)
	if err == nil && info.ETag != o.version { // not every S3-compatible store supports the precondition
		err = errReplaced
	}
	if err != nil {
		_ = body.Close()
		return nil, err
	}
	return body, nil
}

func (b *s3Bucket) list(ctx context.Context, key string, limit int) ([]object, error) {
	prefix := prefixOf(key)
	// Canceling the context ends the iterator's remaining work after an early exit.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var all []object
	// Not every vendor has the second version of the call.
	for c := range b.core.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix, MaxKeys: min(limit, 1000), UseV1: b.virtualHost}) {
		switch {
		case c.Err != nil:
			return nil, b.fail(c.Err)
		case strings.HasSuffix(c.Key, "/") && c.Key != prefix:
			all = append(all, object{key: strings.TrimSuffix(c.Key, "/"), isDir: true})
		case c.Key != prefix:
			// HEAD reports whole seconds, but a list is more precise.
			all = append(all, object{key: c.Key, size: c.Size, mod: c.LastModified.Truncate(time.Second), version: c.ETag})
		case limit == 1:
			// The console creates an empty object with the directory's name.
			all = append(all, object{key: key, isDir: true})
		}
		if len(all) == limit {
			break
		}
	}
	return all, nil
}

func (b *s3Bucket) put(ctx context.Context, key string, content []byte) error {
	// Not every vendor accepts a body in signed chunks. A bucket with object lock requires the MD5.
	opts := minio.PutObjectOptions{DisableContentSha256: true, SendContentMd5: true}
	_, err := b.core.Client.PutObject(ctx, b.name, key, bytes.NewReader(content), int64(len(content)), opts)
	return b.fail(err)
}

// fail maps an S3 error to the matching error of package fs.
func (b *s3Bucket) fail(err error) error {
	r, ok := errors.AsType[minio.ErrorResponse](err)
	if !ok {
		return restapi.WithoutURL(err)
	}
	text := fmt.Errorf("%s says %s: %s", b.scheme, oneLine(b.scrub(r.Code)), oneLine(b.scrub(r.Message)))
	switch {
	case r.Code == codeProxy:
		return errors.New(restapi.Line(b.scrub(r.Message), 1<<10))
	case r.Region != "" && b.region != "" && r.Region != b.region && r.StatusCode != http.StatusNotFound && !b.virtualHost:
		region := oneLine(b.scrub(r.Region))
		return fmt.Errorf("the bucket %s is in the region %s, not in %s: set %s=%[2]s (%[5]w)", b.name, region, b.region, b.regionSetting, text)
	case r.StatusCode == http.StatusMovedPermanently, strings.Contains(r.Message, "using the specified endpoint"):
		return fmt.Errorf("the bucket %s is in another region than %s: correct %s (%w)", b.name, b.core.EndpointURL().Host, b.regionSetting, text)
	case r.Code == "NoSuchBucket" && b.virtualHost:
		return fmt.Errorf("%s has no bucket %s: if the bucket is in another region, correct %s", b.core.EndpointURL().Host, b.name, b.regionSetting)
	case r.Code == "NoSuchBucket":
		// Not an fs.ErrNotExist: it is not the file that is missing.
		return fmt.Errorf("s3 has no bucket %s", b.name)
	case r.Code == "NoSuchKey":
		return meaning(http.StatusNotFound, text)
	}
	switch err = meaning(r.StatusCode, text); {
	case !errors.Is(err, fs.ErrPermission):
	case b.chain != nil && b.chain.anonymous.Load() != nil:
		err = fmt.Errorf("%w; the request was anonymous: %w", err, *b.chain.anonymous.Load())
	case r.Code == "AccessDenied": // and not a wrong key or an expired token
		err = fmt.Errorf("%w; without permission to list the bucket, a missing object gives this error too", err)
	}
	return err
}

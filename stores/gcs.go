package stores

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"
)

// gcsBucket is one Google Cloud Storage bucket. It calls the JSON API directly, because only
// four kinds of request are needed. Google's own package supplies the credentials.
type gcsBucket struct {
	rest rest
	base *url.URL
	name string
}

// gcsScope allows no more than the account's roles do.
const gcsScope = "https://www.googleapis.com/auth/devstorage.read_write"

func newGCS(ctx context.Context, o *options, bucket string) (objects, error) {
	endpoint, anonymous := cmp.Or(o.gcsEndpoint, "https://storage.googleapis.com"), o.gcsAnonymous
	// Google's clients accept this address with or without a scheme, and send no
	// credentials to it.
	if emulator := o.getenv("STORAGE_EMULATOR_HOST"); o.gcsEndpoint == "" && emulator != "" {
		endpoint = emulator
		anonymous = true
		if !strings.Contains(emulator, "://") {
			endpoint = "http://" + emulator
		}
	}
	u, err := endpointURL("GCS", endpoint)
	if err != nil {
		return nil, err
	}
	if u.User != nil {
		return nil, fmt.Errorf("GCS endpoint: %s: the URL must not contain credentials", u.Host)
	}
	known := o.httpTransport()
	var transport http.RoundTripper = known
	if !anonymous {
		c, err := google.FindDefaultCredentials(context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: transport}), gcsScope)
		if err != nil {
			return nil, fmt.Errorf("find Google Cloud Storage credentials: %w (for a public bucket, use WithGCSAnonymous)", err)
		}
		transport = &oauth2.Transport{Source: c.TokenSource, Base: transport}
	}
	return &gcsBucket{
		// A redirect would carry the token to wherever it points.
		rest: rest{
			http:    &http.Client{Transport: transport, CheckRedirect: noRedirect},
			explain: gcsError, foreign: "the response is not from Google Cloud Storage", scrub: known.scrub,
		},
		base: u, name: bucket,
	}, nil
}

// url returns the URL of an object, or of the object list if key is empty.
func (b *gcsBucket) url(key string, query url.Values) *url.URL {
	u := b.base.JoinPath("storage/v1/b", url.PathEscape(b.name), "o", url.PathEscape(key)) // the slashes of a key are escaped, too
	u.RawQuery = query.Encode()
	return u
}

type gcsObject struct {
	Name       string    `json:"name"`
	Size       string    `json:"size"`
	Updated    time.Time `json:"updated"`
	Generation string    `json:"generation"`
}

func (j gcsObject) object(key string) (object, error) {
	size, err := strconv.ParseInt(j.Size, 10, 64)
	if err != nil || size < 0 {
		return object{}, fmt.Errorf("google cloud storage reports the invalid size %q for %s", j.Size, key)
	}
	return object{key: key, size: size, mod: j.Updated, version: j.Generation}, nil
}

func (b *gcsBucket) stat(ctx context.Context, key string) (object, error) {
	var out gcsObject
	if err := b.rest.json(ctx, b.url(key, url.Values{"fields": {"name,size,updated,generation"}}), nil, &out); err != nil {
		return object{}, err
	}
	if out.Name != key {
		return object{}, fmt.Errorf("requested %q, but google cloud storage returned %q", key, out.Name)
	}
	return out.object(key)
}

func (b *gcsBucket) open(ctx context.Context, o object, offset, length int64) (io.ReadCloser, error) {
	q := url.Values{"alt": {"media"}}
	if o.version != "" {
		q.Set("ifGenerationMatch", o.version)
	}
	// Without this header, an object that is stored compressed would be decompressed in
	// transit, and would not match its reported size.
	resp, err := b.rest.content(ctx, b.url(o.key, q), http.Header{"Accept-Encoding": {"gzip"}}, offset, length)
	if err != nil {
		return nil, err
	}
	// A proxy may not support the precondition.
	if g := resp.Header.Get("X-Goog-Generation"); g != "" && g != o.version {
		_ = resp.Body.Close()
		return nil, errReplaced
	}
	return resp.Body, nil
}

func (b *gcsBucket) list(ctx context.Context, key string, limit int) ([]object, error) {
	prefix := prefixOf(key)
	var all []object
	q := url.Values{
		"prefix": {prefix}, "delimiter": {"/"}, "maxResults": {strconv.Itoa(min(limit, 1000))},
		"fields": {"prefixes,items(name,size,updated,generation),nextPageToken"},
	}
	for {
		var page struct {
			Prefixes []string    `json:"prefixes"`
			Items    []gcsObject `json:"items"`
			Next     string      `json:"nextPageToken"`
		}
		err := b.rest.json(ctx, b.url("", q), nil, &page)
		if errors.Is(err, fs.ErrNotExist) {
			// A list without matches is empty, so this error means that the bucket is missing.
			return nil, fmt.Errorf("google cloud storage has no bucket %s", b.name)
		}
		if err != nil {
			return nil, err
		}
		for _, p := range page.Prefixes {
			all = append(all, object{key: strings.TrimSuffix(p, "/"), isDir: true})
		}
		for _, i := range page.Items {
			o, err := i.object(i.Name)
			switch {
			case err != nil:
				return nil, err
			case i.Name != prefix:
				all = append(all, o)
			case limit == 1:
				// The console creates an empty object with the directory's name.
				all = append(all, object{key: key, isDir: true})
			}
		}
		if len(all) >= limit || page.Next == "" {
			return all[:min(limit, len(all))], nil
		}
		q.Set("pageToken", page.Next)
	}
}

func (b *gcsBucket) put(ctx context.Context, key string, content []byte) error {
	u := b.base.JoinPath("upload/storage/v1/b", url.PathEscape(b.name), "o")
	u.RawQuery = "uploadType=media&name=" + url.QueryEscape(key)
	return b.rest.write(ctx, http.MethodPost, u, http.Header{}, content)
}

func gcsError(status int, body []byte, line func(text string) string) error {
	var out struct {
		Error struct {
			Message string `json:"message"`
		} `json:"error"`
	}
	if err := json.Unmarshal(body, &out); err == nil && out.Error.Message != "" {
		return meaning(status, fmt.Errorf("google cloud storage says %q", line(out.Error.Message)))
	}
	return nil
}

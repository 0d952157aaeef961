package stores

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/hashicorp/go-retryablehttp"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

const (
	// restAttempts bounds how often one request is sent.
	restAttempts = 4
	// maxJSON bounds an answer that is not the content of a file, in bytes.
	maxJSON = 16 << 20
)

// rest sends the requests of a store that has a plain HTTP interface.
type rest struct {
	http *http.Client
	// explain extracts the store's message from an error response, and returns nil if the response
	// is not the store's own. Text quoted from the response is passed through line.
	explain func(status int, body []byte, line func(text string) string) error
	// foreign says that a response is not the store's own.
	foreign string
	// scrub removes secrets from a text.
	scrub func(text string) string
}

// requestError returns the error of a request. It shows the URL without its query, which may hold a token.
func requestError(method string, u *url.URL, format string, args ...any) error {
	return fmt.Errorf("%s %s: %w", method, &url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}, fmt.Errorf(format, args...))
}

// send returns an answer with status 200, 201 or 206. It repeats a request that fails, so a write must be idempotent.
func (r rest) send(ctx context.Context, method string, u *url.URL, header http.Header, content []byte) (*http.Response, error) {
	req, err := retryablehttp.NewRequestWithContext(ctx, method, u.String(), content)
	if err != nil {
		return nil, requestError(method, u, "%w", restapi.WithoutURL(err))
	}
	maps.Copy(req.Header, header)
	req.Header.Set("User-Agent", "flinkmm2-stores")
	sender := &retryablehttp.Client{
		HTTPClient: r.http, RetryMax: restAttempts - 1,
		CheckRetry: func(ctx context.Context, resp *http.Response, err error) (bool, error) {
			if errors.Is(err, errRedirect) { // a retry would get the same redirect
				return false, err
			}
			return retryablehttp.DefaultRetryPolicy(ctx, resp, err)
		},
		Backoff: func(_, _ time.Duration, attempt int, _ *http.Response) time.Duration {
			return 200 * time.Millisecond << attempt
		},
		ErrorHandler: retryablehttp.PassthroughErrorHandler,
	}
	resp, err := sender.Do(req)
	if err != nil {
		return nil, requestError(method, u, "%w", restapi.WithoutURL(err))
	}
	hint := restapi.ProxyHint(resp, "store", r.scrub)
	// An object in Google Cloud Storage may be marked as a web page.
	ofProxy := hint != "" && resp.Header.Get("X-Goog-Generation") == ""
	status := resp.StatusCode
	if succeeded := status == http.StatusOK || status == http.StatusCreated || status == http.StatusPartialContent; succeeded && !ofProxy {
		return resp, nil
	}
	defer resp.Body.Close()
	if !ofProxy {
		body, _ := io.ReadAll(io.LimitReader(resp.Body, restapi.MaxErrorBody))
		// Scrub before truncating, because a truncated secret would no longer be recognized.
		line := func(text string) string { return oneLine(r.scrub(text)) }
		if err := r.explain(status, body, line); err != nil {
			return nil, requestError(method, u, "status %d: %w", status, err)
		}
		hint = fmt.Sprintf("%s: %q", r.foreign, line(string(body)))
	}
	err = errors.New(hint)
	if status != http.StatusNotFound { // only the store's own 404 proves that a file is missing
		err = meaning(status, err)
	}
	return nil, requestError(method, u, "status %d: %w", status, err)
}

// meaning maps an HTTP status to the matching error of package fs.
func meaning(status int, err error) error {
	switch status {
	case http.StatusNotFound:
		return fmt.Errorf("%w: %w", fs.ErrNotExist, err)
	case http.StatusUnauthorized, http.StatusForbidden:
		return fmt.Errorf("%w: %w", fs.ErrPermission, err)
	case http.StatusPreconditionFailed:
		return errReplaced
	default:
		return err
	}
}

// json reads a small answer into out.
func (r rest) json(ctx context.Context, u *url.URL, header http.Header, out any) error {
	resp, err := r.send(ctx, http.MethodGet, u, header, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if err := restapi.Decode(resp, maxJSON, out, nil); err != nil {
		return requestError(http.MethodGet, u, "%w", err)
	}
	return nil
}

// write sends a request whose answer is not needed.
func (r rest) write(ctx context.Context, method string, u *url.URL, header http.Header, content []byte) error {
	header.Set("Content-Type", "application/octet-stream")
	resp, err := r.send(ctx, method, u, header, content)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// content reads a range of a file, and makes sure that it is that range: a
// server may answer with all of it.
func (r rest) content(ctx context.Context, u *url.URL, header http.Header, offset, length int64) (*http.Response, error) {
	want := http.StatusOK
	if byteRange := rangeOf(offset, length); byteRange != "" {
		want = http.StatusPartialContent
		header.Set("Range", byteRange)
	}
	resp, err := r.send(ctx, http.MethodGet, u, header, nil)
	if err != nil {
		return nil, err
	}
	err = checkRange(resp.Header, offset, length)
	if resp.StatusCode != want {
		err = fmt.Errorf("status %d, expected %d: the server does not support range requests", resp.StatusCode, want)
	}
	if err != nil {
		_ = resp.Body.Close()
		return nil, requestError(http.MethodGet, u, "%w", err)
	}
	return resp, nil
}

// rangeOf returns the Range header for a part of a file, which extends to the end if length is
// negative. It returns "" for the whole file.
func rangeOf(offset, length int64) string {
	switch {
	case length > 0:
		return fmt.Sprintf("bytes=%d-%d", offset, offset+length-1)
	case offset > 0:
		return fmt.Sprintf("bytes=%d-", offset)
	}
	return ""
}

// checkRange verifies that a response holds the requested range. Otherwise, bytes
// from another position could be used unnoticed.
func checkRange(header http.Header, offset, length int64) error {
	want := strings.Replace(rangeOf(offset, length), "=", " ", 1)
	if length > 0 {
		want += "/"
	}
	if got := header.Get("Content-Range"); !strings.HasPrefix(got, want) {
		return fmt.Errorf("the response has Content-Range %q, expected %q: the server does not support range requests", oneLine(got), want)
	}
	return nil
}

// oneLine returns the beginning of a server's text, as one line.
func oneLine(text string) string {
	return restapi.Bound(strings.ToValidUTF8(strings.Join(strings.Fields(text), " "), "\uFFFD"), 300)
}

// errRedirect says that a redirect is not followed.
var errRedirect = errors.New("the redirect is not followed")

// guardRedirect follows a redirect, unless it leaves TLS. By itself, net/http forwards
// credentials to other ports and to subdomains, and includes the query in the Referer.
func guardRedirect(req *http.Request, via []*http.Request) error {
	from := via[len(via)-1].URL
	switch {
	case len(via) == 10:
		return fmt.Errorf("%w: this is the 10th redirect in a row", errRedirect)
	case from.Scheme == "https" && req.URL.Scheme != "https":
		return fmt.Errorf("%w: the redirect leads from https to %s, at %s", errRedirect, req.URL.Scheme, req.URL.Host)
	case req.URL.Host != via[0].URL.Host || req.URL.Scheme != via[0].URL.Scheme:
		req.Header.Del("Authorization")
		req.Header.Del("Referer")
	}
	return nil
}

// noRedirect hands a redirect back as it is.
func noRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

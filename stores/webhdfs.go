package stores

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// webHDFS reads and writes one HDFS through WebHDFS (org.apache.hadoop.hdfs.web), which also works through a gateway.
type webHDFS struct {
	rest  rest
	bases []*url.URL
	query url.Values

	active atomic.Int64 // of bases: the one that answered last
}

func newWebHDFS(o *options, l location) (objects, error) {
	bases := o.hdfs
	if l.scheme != "hdfs" {
		scheme := map[string]string{"webhdfs": "http", "swebhdfs": "https"}[l.scheme]
		u, err := endpointURL("WebHDFS", scheme+"://"+l.authority)
		if err != nil {
			return nil, err
		}
		bases = []*url.URL{u}
	}
	q := url.Values{}
	if o.hdfsToken != "" {
		q.Set("delegation", o.hdfsToken)
	} else if user := cmp.Or(o.hdfsUser, o.getenv("HADOOP_USER_NAME")); user != "" {
		q.Set("user.name", user)
	}
	given := []string{o.hdfsToken}
	for _, b := range bases {
		if password, _ := b.User.Password(); b.User != nil {
			given = append(given, restapi.BasicAuthSecrets(b.User.Username(), password)...)
		}
	}
	known := o.httpTransport(given...)
	return &webHDFS{
		// The name node redirects a read to a data node by design. The query carries what
		// the data node needs.
		rest: rest{
			http:    &http.Client{Transport: known, CheckRedirect: guardRedirect},
			explain: explainHDFS, foreign: "the response is not from WebHDFS (is this the NameNode's HTTP port?)", scrub: known.scrub,
		},
		bases: bases, query: q,
	}, nil
}

// try asks the last active name node, and then the others if that one is no longer active.
func (h *webHDFS) try(key, op string, more url.Values, ask func(u *url.URL, header http.Header) error) error {
	q := url.Values{"op": {op}}
	maps.Copy(q, h.query)
	maps.Copy(q, more)
	first := int(h.active.Load())
	var errs []error
	for i := range h.bases {
		n := (first + i) % len(h.bases)
		base := h.bases[n]
		u := &url.URL{Scheme: base.Scheme, Host: base.Host, Path: path.Join(base.Path, "/webhdfs/v1", key), RawQuery: q.Encode()}
		header := http.Header{}
		if base.User != nil {
			password, _ := base.User.Password()
			r := http.Request{Header: header}
			r.SetBasicAuth(base.User.Username(), password)
		}
		err := ask(u, header)
		if err == nil {
			h.active.Store(int64(n))
			return nil
		}
		errs = append(errs, err)
		if answered, ok := errors.AsType[*hdfsError](err); ok && answered.exception != "StandbyException" {
			return err
		}
	}
	return errors.Join(errs...)
}

type fileStatus struct {
	Suffix   string `json:"pathSuffix"`
	Type     string `json:"type"`
	Length   int64  `json:"length"`
	Modified int64  `json:"modificationTime"`
}

func (s fileStatus) object(key string) (object, error) {
	o := object{key: key, size: s.Length, mod: time.UnixMilli(s.Modified).UTC()}
	switch {
	case s.Type == "DIRECTORY":
		o.isDir = true
		o.size = 0
	case s.Type != "FILE":
		return object{}, fmt.Errorf("webhdfs reports that %s has the unsupported type %q", key, s.Type)
	case s.Length < 0:
		return object{}, fmt.Errorf("webhdfs reports the invalid length %d for %s", s.Length, key)
	}
	return o, nil
}

func (h *webHDFS) stat(ctx context.Context, key string) (o object, err error) {
	err = h.try(key, "GETFILESTATUS", nil, func(u *url.URL, header http.Header) error {
		var out struct {
			Status *fileStatus `json:"FileStatus"`
		}
		if err := h.rest.json(ctx, u, header, &out); err != nil {
			return err
		}
		if out.Status == nil {
			return requestError(http.MethodGet, u, "the response has no FileStatus")
		}
		o, err = out.Status.object(key)
		return err
	})
	return o, err
}

func (h *webHDFS) open(ctx context.Context, o object, offset, length int64) (body io.ReadCloser, err error) {
	q := url.Values{"offset": {strconv.FormatInt(offset, 10)}}
	want := o.size - offset
	if length >= 0 {
		want = length
		q.Set("length", strconv.FormatInt(length, 10))
	}
	err = h.try(o.key, "OPEN", q, func(u *url.URL, header http.Header) error {
		// net/http drops the length of what it unpacks.
		header.Set("Accept-Encoding", "identity")
		resp, err := h.rest.send(ctx, http.MethodGet, u, header, nil)
		if err != nil {
			return err
		}
		if err := checkLength(resp.ContentLength, offset, want); err != nil {
			_ = resp.Body.Close()
			return requestError(http.MethodGet, u, "%w", err)
		}
		body = resp.Body
		return nil
	})
	return body, err
}

// checkLength verifies that a response holds the requested range. In WebHDFS, only the
// length can show this. A data node sends the length (WebHdfsHandler.onOpen), but a gateway
// may not. Without a length, only a range that starts at the first byte can be trusted.
func checkLength(got, offset, want int64) error {
	switch {
	case got == want, got < 0 && offset == 0:
		return nil
	case got < 0:
		return fmt.Errorf("the response has no Content-Length, so it is not known whether it begins at byte %d", offset)
	default:
		return fmt.Errorf("the response has %d bytes, expected %d: the server does not support range requests, or the file was replaced", got, want)
	}
}

func (h *webHDFS) list(ctx context.Context, key string, limit int) (all []object, err error) {
	err = h.try(key, "LISTSTATUS", nil, func(u *url.URL, header http.Header) error {
		var out struct {
			Statuses *struct {
				Status []fileStatus `json:"FileStatus"`
			} `json:"FileStatuses"`
		}
		if err := h.rest.json(ctx, u, header, &out); err != nil {
			return err
		}
		if out.Statuses == nil {
			return requestError(http.MethodGet, u, "the response has no FileStatuses")
		}
		all = all[:0]
		for _, s := range out.Statuses.Status[:min(limit, len(out.Statuses.Status))] {
			o, err := s.object(path.Join(key, s.Suffix))
			if err != nil {
				return err
			}
			all = append(all, o)
		}
		return nil
	})
	return all, err
}

// put renames a complete file. A rename that fails is answered with status 200, so the caller must read the file back.
func (h *webHDFS) put(ctx context.Context, key string, content []byte) error {
	write := func(op string, query url.Values, body []byte) error {
		return h.try(key+partialSuffix, op, query, func(u *url.URL, header http.Header) error {
			header.Set("Expect", "100-continue") // the name node redirects without reading the body
			return h.rest.write(ctx, http.MethodPut, u, header, body)
		})
	}
	if err := write("CREATE", url.Values{"overwrite": {"true"}}, content); err != nil {
		return err
	}
	return write("RENAME", url.Values{"destination": {"/" + key}}, nil)
}

// hdfsError is what a name node or data node says.
type hdfsError struct{ exception, text string }

func (e *hdfsError) Error() string { return "webhdfs says " + e.exception + ": " + e.text }

// Is gives the exceptions of HDFS the meaning that package fs has for them.
func (e *hdfsError) Is(target error) bool {
	switch e.exception {
	case "FileNotFoundException":
		return target == fs.ErrNotExist
	case "AccessControlException", "SecurityException":
		return target == fs.ErrPermission
	default:
		return false
	}
}

func explainHDFS(_ int, body []byte, line func(text string) string) error {
	var out struct {
		Remote struct {
			Exception string `json:"exception"`
			Message   string `json:"message"`
		} `json:"RemoteException"`
	}
	if err := json.Unmarshal(body, &out); err == nil && out.Remote.Exception != "" {
		text, _, _ := strings.Cut(out.Remote.Message, "\n")
		return &hdfsError{line(out.Remote.Exception), line(text)}
	}
	return nil
}

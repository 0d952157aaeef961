package cutover

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
)

type producer = *kgo.Client

// curl sends a request without the library, as an external client would. It retries while the
// worker is busy.
func (env *testEnv) curl(ctx context.Context, method, path string, body []byte) error {
	var last error
	err := env.until(ctx, func() (bool, error) {
		req, err := http.NewRequestWithContext(ctx, method, env.Connect+path, bytes.NewReader(body))
		if err != nil {
			return false, err
		}
		req.Header.Set("Content-Type", "application/json")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return false, err
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil {
			return false, err
		}
		last = fmt.Errorf("%s %s: %s %s", method, path, resp.Status, text)
		return resp.StatusCode/100 == 2, nil
	})
	if err != nil {
		return fmt.Errorf("%w: %w", err, last)
	}
	return nil
}

func (env *testEnv) put(ctx context.Context, path string, config connectrest.Config) error {
	var body []byte
	if config != nil {
		var err error
		if body, err = json.Marshal(map[string]string(config)); err != nil {
			return err
		}
	}
	return env.curl(ctx, http.MethodPut, path, body)
}

func (env *testEnv) patch(ctx context.Context, path string, body io.Reader) error {
	raw, err := io.ReadAll(body)
	if err != nil {
		return err
	}
	return env.curl(ctx, http.MethodPatch, path, raw)
}

func (env *testEnv) configWith(topic, key, value string) connectrest.Config {
	c := maps.Clone(env.config([]string{topic}))
	c[key] = value
	return c
}

// until polls until the condition is true or Stage.Patience has passed.
func (env *testEnv) until(ctx context.Context, done func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, env.Patience)
	defer cancel()
	for {
		ok, err := done()
		if err != nil || ok {
			return err
		}
		if ctxtime.Sleep(ctx, 100*time.Millisecond) != nil {
			return fmt.Errorf("not within %s", env.Patience)
		}
	}
}

func (env *testEnv) withClient(bootstrap string, do func(producer) error) error {
	c, err := kgo.NewClient(clientOptions(bootstrap)...)
	if err != nil {
		return err
	}
	defer c.Close()
	return do(c)
}

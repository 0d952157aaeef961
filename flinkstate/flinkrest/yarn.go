package flinkrest

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
)

// YARNApplications returns the sorted ids of the running Flink applications, if the client's URL is that of a
// YARN ResourceManager. For the jobs of one, make a client for its tracking URL, which ends with /proxy/ID.
func (c *Client) YARNApplications(ctx context.Context) ([]string, error) {
	var out struct {
		Apps json.RawMessage `json:"apps"` // null or {} if there are none
	}
	var list yarn.List
	err := c.get(ctx, yarn.ApplicationsPath, &out, func() error {
		if out.Apps == nil {
			return errors.New(`it has no "apps"`)
		}
		return json.Unmarshal(out.Apps, &list.Apps)
	})
	ids := list.OfFlink()
	slices.Sort(ids)
	return ids, err
}

// WithYARNUser sends a name as user.name, for a ResourceManager with Hadoop's simple authentication.
// By default, the client is YARN's anonymous user. Savepoints and stops need the permission to view the application.
func WithYARNUser(name string) Option {
	return func(s *settings) error {
		s.yarnUser = name
		return nil
	}
}

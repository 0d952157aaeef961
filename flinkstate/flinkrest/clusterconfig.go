package flinkrest

import (
	"cmp"
	"context"
)

// SavepointDirectory returns the cluster's default directory for savepoints, or "" if it has
// none. A stop without a directory uses this one, and ignores a job's own setting.
func (c *Client) SavepointDirectory(ctx context.Context) (string, error) {
	var out []struct {
		Key   string `json:"key"`
		Value string `json:"value"`
	}
	if err := c.get(ctx, "/jobmanager/config", &out, func() error { return nil }); err != nil {
		return "", exported(err)
	}
	config := make(map[string]string, len(out))
	for _, setting := range out {
		config[setting.Key] = setting.Value
	}
	return cmp.Or(config["execution.checkpointing.savepoint-dir"], config["state.savepoints.dir"], config["savepoints.state.backend.fs.dir"]), nil
}

package flinkrest

import (
	"cmp"
	"context"
	"strings"
)

// SavepointDirectory returns the cluster's default directory for savepoints, or "" if it has
// none. A stop without a directory uses this one, and ignores a job's own setting.
func (c *Client) SavepointDirectory(ctx context.Context) (string, error) {
	config, err := c.clusterConfig(ctx)
	return cmp.Or(config["execution.checkpointing.savepoint-dir"], config["state.savepoints.dir"], config["savepoints.state.backend.fs.dir"]), err
}

// A Deployment says how a cluster depends on its job. The zero value is a session cluster.
type Deployment struct {
	// Application is true in application mode, and in the per-job mode of YARN.
	Application bool
	// ExitsWithJob is true unless such a cluster is told to stay, as the Kubernetes operator does.
	ExitsWithJob bool
}

// Deployment reads the deployment mode from the cluster's configuration.
func (c *Client) Deployment(ctx context.Context) (Deployment, error) {
	config, err := c.clusterConfig(ctx)
	target := config["execution.target"]
	application := target == "embedded" || target == "yarn-per-job" || strings.HasSuffix(target, "-application")
	return Deployment{Application: application, ExitsWithJob: application && !strings.EqualFold(config["execution.shutdown-on-application-finish"], "false")}, err
}

func (c *Client) clusterConfig(ctx context.Context) (map[string]string, error) {
	var out []struct {
		Key   string `json:"key"`
		Value string `json:"value"`
	}
	if err := c.get(ctx, "/jobmanager/config", &out, func() error { return nil }); err != nil {
		return nil, exported(err)
	}
	config := make(map[string]string, len(out))
	for _, setting := range out {
		config[setting.Key] = setting.Value
	}
	return config, nil
}

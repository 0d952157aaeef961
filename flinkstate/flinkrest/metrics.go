package flinkrest

import (
	"context"
	"net/url"
	"slices"
	"strings"
)

// A Metric is a numeric metric of a vertex, aggregated over its subtasks.
type Metric struct {
	Max, Sum float64
}

// maxQuery keeps a request below the 4,096 bytes that Flink allows for a request line.
const maxQuery = 3000

func metricsPath(vertex string) string {
	return "/vertices/" + url.PathEscape(vertex) + "/subtasks/metrics"
}

// MetricNames lists the metrics of a vertex's subtasks. A request makes Flink refresh its
// metrics in the background, at most once per metrics.fetcher.update-interval (10 s by
// default). The first response may therefore be empty or old.
func (c *Client) MetricNames(ctx context.Context, id JobID, vertex string) ([]string, error) {
	var out []struct {
		ID string `json:"id"`
	}
	if err := c.getJob(ctx, id, metricsPath(vertex), &out, nil); err != nil {
		return nil, err
	}
	names := make([]string, len(out))
	for i, metric := range out {
		names[i] = metric.ID
	}
	return names, nil
}

// Metrics reads metrics that [Client.MetricNames] has listed, about 30 with each request. A
// metric is missing from the result if Flink has no number for it or for another metric of
// the same request.
func (c *Client) Metrics(ctx context.Context, id JobID, vertex string, names ...string) (map[string]Metric, error) {
	metrics := make(map[string]Metric, len(names))
	for len(names) > 0 {
		var escaped []string
		for size := 0; len(escaped) < len(names) && size < maxQuery; size += len(escaped[len(escaped)-1]) + 1 {
			escaped = append(escaped, url.QueryEscape(names[len(escaped)]))
		}
		query, requested := "?agg=max,sum&get="+strings.Join(escaped, ","), names[:len(escaped)]
		names = names[len(escaped):]
		var out []struct {
			ID  string  `json:"id"`
			Max float64 `json:"max"`
			Sum float64 `json:"sum"`
		}
		if err := c.getJob(ctx, id, metricsPath(vertex)+query, &out, nil); err != nil {
			return nil, err
		}
		for _, metric := range out {
			if slices.Contains(requested, metric.ID) {
				metrics[metric.ID] = Metric{Max: metric.Max, Sum: metric.Sum}
			}
		}
	}
	return metrics, nil
}

// Restarts returns how often a job has restarted since its submission. It returns 0 if Flink has no such
// number, or cannot be asked. The number may be old: see [Client.MetricNames].
func (c *Client) Restarts(ctx context.Context, id JobID) int {
	var out []struct {
		Value int `json:"value,string"`
	}
	if c.getJob(ctx, id, "/metrics?get=numRestarts", &out, nil) != nil || len(out) != 1 {
		return 0
	}
	return out[0].Value
}

// MetricPrefix returns what the names of an operator's metrics begin with, including the
// final dot (QueryScopeInfo, MetricQueryService.replaceInvalidChars).
func MetricPrefix(operator string) string {
	const longest = 80 // TaskMetricGroup.METRICS_OPERATOR_NAME_MAX_LENGTH
	if name := []rune(operator); len(name) > longest {
		operator = string(name[:longest])
	}
	return strings.NewReplacer(" ", "_", ".", "_", ":", "_", ",", "_").Replace(operator) + "."
}

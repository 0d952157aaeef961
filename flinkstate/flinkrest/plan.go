package flinkrest

import (
	"context"
	"errors"
	"html"
	"regexp"
	"strings"
)

var whereClause = regexp.MustCompile(`\bCalc\(.*\bwhere=\[(.*)\]\)`)

// WhereClauses returns the conditions by which a SQL or Table API job filters rows, as its
// plan shows them. The rest of the plan may contain table options with secrets, and is not
// returned.
func (c *Client) WhereClauses(ctx context.Context, id JobID) ([]string, error) {
	var out struct {
		Plan *struct {
			Nodes []struct {
				Description string `json:"description"`
			} `json:"nodes"`
		} `json:"plan"`
	}
	err := c.getJob(ctx, id, "/plan", &out, func() error {
		if out.Plan == nil {
			return errors.New(`it has no "plan"`)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	var clauses []string
	for _, node := range out.Plan.Nodes {
		// Flink before 1.15 joins a chain's operators with an arrow instead of a line break.
		for operator := range strings.SplitSeq(strings.ReplaceAll(node.Description, " -&gt; ", "<br/>"), "<br/>") {
			if match := whereClause.FindStringSubmatch(html.UnescapeString(operator)); match != nil {
				clauses = append(clauses, plainText(c.scrub(match[1])))
			}
		}
	}
	return clauses, nil
}

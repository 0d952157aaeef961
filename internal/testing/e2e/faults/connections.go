package faults

import (
	"context"
)

// connectionsFail cuts or delays the program's connections to the brokers.
func connectionsFail() []Case {
	var cases []Case
	for _, step := range []string{oneCommand, "rollback after the start", "return to a group"} {
		for _, side := range []string{"source", "target"} {
			for _, f := range []struct {
				fault string
				toxic func(seed uint64) Toxic
			}{
				{"cut after some bytes", func(seed uint64) Toxic {
					return Toxic{Type: "limit_data", Stream: "downstream", Attributes: map[string]int64{"bytes": 200 + int64(seed*91%1500)}}
				}},
				{"delayed beyond the timeout", func(uint64) Toxic {
					return Toxic{Type: "latency", Stream: "downstream", Attributes: map[string]int64{"latency": 20_000}}
				}},
			} {
				cases = append(cases, Case{
					Step: step, Fault: "connections to the brokers of the " + side + " " + f.fault, When: "throughout", family: "connections", exclusive: true,
					run: func(ctx context.Context, tr *trial) (*Outcome, error) {
						if err := tr.runUpTo(ctx, step); err != nil {
							return nil, err
						}
						link := tr.Network.Source
						if side == "target" {
							link = tr.Network.Target
						}
						return tr.runWithToxic(ctx, step, link, f.toxic(tr.Seed))
					},
				})
			}
		}
	}
	return cases
}

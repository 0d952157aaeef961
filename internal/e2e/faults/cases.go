package faults

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Cell is one fault at one place of a migration.
type Cell struct {
	// Step is what the migration is doing: a subcommand of the runbook, or what the
	// connector does by itself.
	Step string
	// Fault says what goes wrong, When at which moment.
	Fault, When string
	// At is the request that is met, where there are many such moments. Cells that differ
	// in it alone are one row of the table.
	At string

	family string // names the file of its scenario
	alone  bool   // no other cell may use the stage meanwhile
	memory bool   // parts in memory can show it too
	run    func(context.Context, *trial) (*Outcome, error)
}

// Outcome is the result of a migration with a fault.
type Outcome struct {
	// Ends says how the migration ended.
	Ends string
	// First is the run of the program during which the fault was injected, if there was one.
	First Ended
	// Lost counts the expected records that never arrived, and Repeated the duplicates. Allowed is
	// the number of duplicates that at-least-once delivery explains.
	Lost, Repeated, Allowed int
	// Rewound counts how often a Connect offset was rewound.
	Rewound int
}

func (o Outcome) String() string {
	text := fmt.Sprintf("%s: %d lost, %d rewound, %d duplicates (%d allowed)", o.Ends, o.Lost, o.Rewound, o.Repeated, o.Allowed)
	if o.First.Exit > 0 {
		text += fmt.Sprintf("; the first run exited with status %d: %s", o.First.Exit, o.First.Says)
	}
	return text
}

// ID names the cell.
func (c Cell) ID() string {
	return strings.TrimSuffix(c.Step+", "+c.Fault+", "+c.When+" "+c.At, " ")
}

// Family is the file of the cell's scenario, and of its record, without a suffix.
func (c Cell) Family() string { return c.family }

// Alone says whether the cell needs the stage for itself.
func (c Cell) Alone() bool { return c.alone }

// InMemory says whether a worker and brokers in memory can show it.
func (c Cell) InMemory() bool { return c.memory }

// Cells returns the matrix.
func Cells() []Cell {
	return slices.Concat(toolKilled(), workersFail(), brokersFail(), answersFail(), connectionsFail(), clocksJump(), disksFill(), stragglers(), many(), requestsComeLate())
}

package faults

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Case is one fault at one point of a migration.
type Case struct {
	// Step is a command of the program, or "copying".
	Step string
	// Fault says what fails, and When at which moment.
	Fault, When string
	// At is the request at which the fault is injected, if When does not name it.
	At string

	family    string // the kind of fault
	exclusive bool   // no other case may use the setup at the same time
	memory    bool   // the case also runs on in-memory parts
	run       func(context.Context, *trial) (*Outcome, error)
}

// Outcome is the result of a migration with a fault.
type Outcome struct {
	// Result says how the migration ended.
	Result string
	// First is the run of the program during which the fault was injected, if there was one.
	First Exit
	// Lost counts the expected records that never arrived, and Duplicates the extra copies. Allowed is
	// the number of duplicates that at-least-once delivery explains.
	Lost, Duplicates, Allowed int
	// Rewound counts how often a Connect offset was rewound.
	Rewound int
}

func (o Outcome) String() string {
	text := fmt.Sprintf("%s: %d lost, %d rewound, %d duplicates (%d allowed)", o.Result, o.Lost, o.Rewound, o.Duplicates, o.Allowed)
	if o.First.Status > 0 {
		text += fmt.Sprintf("; the first run exited with status %d: %s", o.First.Status, o.First.Message)
	}
	return text
}

// ID names the case.
func (c Case) ID() string {
	return strings.TrimSuffix(c.Step+", "+c.Fault+", "+c.When+" "+c.At, " ")
}

// Family names the kind of fault. A sample has cases of each family.
func (c Case) Family() string { return c.family }

// Exclusive reports whether the case needs the setup for itself. A cutover does, because the
// connectors of other cases would make the workers rebalance while it checks them.
func (c Case) Exclusive() bool { return c.exclusive || c.Step == oneCommand }

// InMemory reports whether the case also runs on in-memory brokers and an in-memory worker.
func (c Case) InMemory() bool { return c.memory }

// Cases returns the matrix.
func Cases() []Case {
	return slices.Concat(programKilled(), workersFail(), brokersFail(), responsesFail(), connectionsFail(), clocksJump(), disksFill(), slowCommits(), concurrentPrograms(), lateRequests())
}

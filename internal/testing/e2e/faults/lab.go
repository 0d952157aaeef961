package faults

import (
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const (
	flushEvery   = 5 * time.Second // the worker's offset.flush.interval.ms
	flushTimeout = "3000"          // the worker's offset.flush.timeout.ms
)

// workerProperties returns the settings of every worker.
func workerProperties() lab.Properties {
	return lab.Properties{
		"offset.flush.timeout.ms": flushTimeout, "task.shutdown.graceful.timeout.ms": "5000",
		// A killed worker stays a member for this long, and its successor waits.
		"session.timeout.ms": "6000", "heartbeat.interval.ms": "2000",
		// The tasks of a worker that has left wait this long for its return.
		"scheduled.rebalance.max.delay.ms": "3000",
	}
}

// LabOptions returns the options of the lab on which cases run. The program reaches the brokers through the network.
func LabOptions(network *Network) lab.Options {
	// A killed broker cannot register again until its session has expired.
	patient := lab.Properties{"broker.session.timeout.ms": "10000", "initial.broker.registration.timeout.ms": "180000"}
	return lab.Options{OffsetFlushInterval: flushEvery, Source: patient, Target: patient, Worker: workerProperties(), Front: network.Front}
}

// OnLab returns the setup of a lab that was started with [LabOptions].
func OnLab(l *lab.Lab, network *Network) (*Setup, error) {
	version, err := connectrest.ParseVersion(l.Version)
	if err != nil {
		return nil, err
	}
	return &Setup{
		Version: version, Source: l.Source.Bootstrap, Target: l.Target.Bootstrap, Connect: l.Worker.RESTURL,
		FlushTimeout: 4 * time.Second, Patience: time.Minute,
		Lab: l, Network: network, Clusters: lab.SourceClusterID + " to " + lab.TargetClusterID,
	}, nil
}

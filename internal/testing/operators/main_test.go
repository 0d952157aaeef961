//go:build e2e

package operators

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/kubelab"
)

// server is the API server of all tests. Each test takes its own namespace.
var server *kubelab.Server

// kind is a custom resource that the server knows.
type kind struct{ group, version, name string }

var (
	flinkDeployments   = kind{"flink.apache.org", "v1beta1", "FlinkDeployment"}
	flinkSessionJobs   = kind{"flink.apache.org", "v1beta1", "FlinkSessionJob"}
	kafkaConnects      = kind{"kafka.strimzi.io", "v1", "KafkaConnect"}
	kafkaConnectors    = kind{"kafka.strimzi.io", "v1", "KafkaConnector"}
	kafkaMirrorMaker2s = kind{"kafka.strimzi.io", "v1", "KafkaMirrorMaker2"}
)

func (k kind) apiVersion() string { return k.group + "/" + k.version }

func TestMain(m *testing.M) {
	// These tests mostly wait, so they can outnumber the CPUs.
	if err := flag.Set("test.parallel", "6"); err != nil {
		panic(err)
	}
	code, err := withServer(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func withServer(m *testing.M) (code int, err error) {
	ctx := context.Background()
	if server, err = kubelab.Start(ctx, kubelab.Options{}); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	for _, k := range []kind{flinkDeployments, flinkSessionJobs, kafkaConnects, kafkaConnectors, kafkaMirrorMaker2s} {
		if err := server.Define(ctx, k.group, k.name, k.version); err != nil {
			return 0, err
		}
	}
	return m.Run(), nil
}

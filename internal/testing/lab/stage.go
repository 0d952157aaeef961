package lab

import (
	"strings"
	"testing"
)

// Stage names an environment that some tests need and some machines lack.
type Stage string

const (
	// JVM is the stage of this package: Java 25 or newer, and the jars of the Kafka release or Maven to fetch them.
	JVM Stage = "jvm"
	// Flink is the stage of package flinklab, which asks for it by [RequireParts].
	Flink Stage = "flink"
	// Browser is the stage for HTML pages: a headless Chromium, which [Chromium] finds.
	Browser Stage = "browser"
	// Docker is the stage of package containers, which asks for it by [RequireParts].
	Docker Stage = "docker"
	// Promtool is the stage of rules and dashboards: Prometheus and its promtool.
	Promtool Stage = "promtool"
	// Kubernetes is the stage of manifests and of package kubelab, which ask for it by [RequireParts].
	Kubernetes Stage = "kubernetes"
)

// Require fails t unless the stage can run on this machine. The message says what to install.
//
// For [JVM] it checks what the default release needs. A test of another release may still fail in [Start].
func Require(t testing.TB, stage Stage) {
	t.Helper()
	require(t, stage, DefaultVersion)
}

func require(t testing.TB, stage Stage, version string) {
	t.Helper()
	switch stage {
	case Flink, Docker, Kubernetes:
		t.Fatalf("stage %s: its own package (flinklab, containers, kubernetes) knows what it needs", stage)
	case Browser:
		_, missing := chromium()
		RequireParts(t, stage, missing...)
	case Promtool:
		RequireParts(t, stage, missingForPromtool()...)
	case JVM:
		RequireParts(t, stage, missingForJVM(version)...)
	default:
		t.Fatalf("unknown stage %q: want one of %s, %s, %s", stage, JVM, Browser, Promtool)
	}
}

// RequireParts fails t if parts of a stage are missing, and names each of them.
func RequireParts(t testing.TB, stage Stage, missing ...string) {
	t.Helper()
	if len(missing) > 0 {
		t.Fatalf("stage %s cannot run here: %s", stage, strings.Join(missing, "; "))
	}
}

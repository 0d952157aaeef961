package flinktest

import (
	"fmt"
	"math"
)

// A release is the minor version of Flink 1. Flink 2 counts as later than all of them.
type release int

func releaseOf(version string) release {
	var minor release
	if _, err := fmt.Sscanf(version, "1.%d", &minor); err != nil {
		return math.MaxInt
	}
	return minor
}

// features returns what /config says about the web UI.
func (r release) features(application bool) object {
	features := object{"web-submit": !application}
	if r >= 14 {
		features["web-cancel"] = true
	}
	if r >= 18 {
		features["web-rescale"], features["web-history"] = false, false
	}
	return features
}

// vertex returns the name and the description of a vertex.
func (r release) vertex(legacy bool) (name, description string) {
	switch {
	case r < 15 && legacy:
		return "Source: Custom Source -> Sink: Unnamed", "Source: Custom Source -&gt; Sink: Unnamed"
	case r < 15:
		return "Source: Kafka -> Sink: Unnamed", "Source: Kafka -&gt; Sink: Unnamed"
	case legacy:
		return "Source: Custom Source -> Sink: Unnamed", "Source: Custom Source<br/>+- Sink: Unnamed<br/>"
	}
	return "Source: Kafka -> Sink: Writer -> Sink: Committer", "Source: Kafka<br/>+- Sink: Writer<br/>   +- Sink: Committer<br/>"
}

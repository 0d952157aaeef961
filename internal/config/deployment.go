package config

import (
	"regexp"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

// A DeploymentError reports a file that deploys MirrorMaker 2, and from which the config must
// be extracted first. Its text has the command that does so.
type DeploymentError struct {
	File string // the file that the command writes
	what string
}

func (e *DeploymentError) Error() string { return "this is not a connector config, but " + e.what }

const otherResource = "a Kubernetes resource other than Strimzi's: save the config that it contains in a file of its own, " +
	"as with `kubectl get configmap NAME -o jsonpath='{.data.mm2\\.properties}' > mm2.properties`"

var (
	helmAction     = regexp.MustCompile(`(?m)^[^#\n]*\{\{.*(\.(Values|Release|Chart|Files)\b|\b(include|define|template) ")`)
	composeService = regexp.MustCompile(`(?ms)^services:\s.*\b(image|build|extends):`)
	resourceHeader = regexp.MustCompile(`(?m)^apiVersion:\s`)
)

// hasAction reports whether a config contains an action of a template. Other resources of a
// rendered manifest may contain one too, such as the message of an alert.
func hasAction(config connectrest.Config) bool {
	for _, value := range config {
		if strings.Contains(value, "{{") {
			return true
		}
	}
	return false
}

// deploymentFile returns a [DeploymentError] if a text is of such a file, and otherwise nil.
// It matches patterns, because a template is often not valid YAML.
func deploymentFile(text string) error {
	switch {
	case helmAction.MatchString(text):
		return &DeploymentError{"rendered.yaml", "a Helm template: render it with `helm template RELEASE CHART --values VALUES > rendered.yaml`"}
	case composeService.MatchString(text):
		return &DeploymentError{"mm2.properties", "a Docker Compose file: use the properties file that its service mounts, or copy that file with " +
			"`docker compose cp SERVICE:PATH mm2.properties`; for a Connect worker, save the response of GET /connectors/NAME"}
	case resourceHeader.MatchString(text) && !strimziAPI.MatchString(text):
		return &DeploymentError{"mm2.properties", otherResource}
	}
	return nil
}

// Package kubernetes lints and renders the Helm chart, and checks the result.
package kubernetes

//go:build !race

package workspace_test

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

func TestMain(m *testing.M) {
	harness.Setup(24)
	m.Run()
}

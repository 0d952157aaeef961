//go:build !race

package workspace_test

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/testmain"
)

func TestMain(m *testing.M) {
	testmain.Setup(20)
	m.Run()
}

package clientprops_test

import (
	"testing"

	"go.uber.org/goleak"

	"github.com/flinkmm2/flinkmm2/internal/testing/fakeaws"
)

func TestMain(m *testing.M) {
	fakeaws.Isolate()
	goleak.VerifyTestMain(m)
}

package yarn_test

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/yarn"
)

func TestSplitAddress_TakesWhatABrowserShows(t *testing.T) {
	for address, want := range map[string][2]string{
		"http://rm:8088":                               {"http://rm:8088"},
		"http://cluster/":                              {"http://cluster"},
		"http://rm:8088/cluster":                       {"http://rm:8088"},
		"http://rm:8088/cluster/apps/RUNNING":          {"http://rm:8088"},
		"https://knox/gateway/yarn/cluster/":           {"https://knox/gateway/yarn"},
		"http://rm:8088/cluster/app/application_17_03": {"http://rm:8088", "application_17_03"},
		"http://rm:8088/proxy/application_17_03/":      {"http://rm:8088/proxy/application_17_03"},
	} {
		if resourceManager, application := yarn.SplitAddress(address); [2]string{resourceManager, application} != want {
			t.Errorf("%s: got %q and %q, want %q", address, resourceManager, application, want)
		}
	}
}

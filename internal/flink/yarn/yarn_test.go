package yarn_test

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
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

func TestEach_SplitsOnlyAListOfHosts(t *testing.T) {
	for address, want := range map[string]string{
		"http://a:1,b:2":             "http://a:1 http://b:2",
		"http://a:1/, http://b:2/":   "http://a:1 http://b:2",
		"http://a/p,http://b/p":      "http://a/p http://b/p",
		"https://li:x,y@a,[::1]:2/p": "https://li:x,y@a/p https://li:x,y@[::1]:2/p",
		"http://a/p,q":               "http://a/p,q",
		"http://a,https://b":         "http://a,https://b",
		"http://a,http://li:x@b":     "http://a,http://li:x@b",
		"http://li:x,y/z@a":          "http://li:x,y/z@a",
	} {
		if got := strings.Join(yarn.Each(address), " "); got != want {
			t.Errorf("%s: got %s, want %s", address, got, want)
		}
	}
}

package mm2config

import (
	"fmt"
	"testing"
)

func TestNamesAndPrefixes(t *testing.T) {
	for list, want := range map[string]string{
		``:                         `[] []`,
		`orders, eu\.pay,us.pay`:   `["eu.pay" "orders" "us.pay"] []`,
		`x\..*,orders`:             `["orders"] ["x."]`,
		`^(eu|us)\.pay-\d+$`:       `[] ["eu.pay-" "us.pay-"]`,
		`orders|orders-eu|payment`: `["orders" "orders-eu" "payment"] []`,
		`app-(a|b)-.*`:             `[] ["app-a-" "app-b-"]`,
		`log-[a-z][a-z]`:           `[] ["log-"]`,
		`logs?,log-.*`:             `[] ["log"]`,
		`.*-events,a.*`:            `[] [""]`,
		`(?i)orders`:               `[] [""]`,
		`(?!internal).*`:           `[] [""]`,
		`log-(?!test).*`:           `[] ["log-"]`,
	} {
		names, prefixes := NamesAndPrefixes(list)
		if got := fmt.Sprintf("%q %q", names, prefixes); got != want {
			t.Errorf("%s: got %s, want %s", list, got, want)
		}
	}
}

func TestReadable_KeepsTheBackslashesOfAPattern(t *testing.T) {
	if got, want := Readable(`eu\.pay, ad\..*`), `eu.pay,ad\..*`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

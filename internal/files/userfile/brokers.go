package userfile

import (
	"errors"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"
)

// hostPort is the pattern of Kafka's Utils.getHost and Utils.getPort.
var hostPort = regexp.MustCompile(`^(?:[0-9a-zA-Z\-%._]*://)?\[?([0-9a-zA-Z\-%._:]+)\]?:([0-9]+)$`)

// Brokers reads bootstrap servers as Kafka's clients do, and returns each as HOST:PORT. An
// element of list may hold several, separated by commas. Empty entries are skipped, and a
// prefix such as SASL_SSL:// is ignored. The error is about the first invalid entry.
func Brokers(list ...string) ([]string, error) {
	var brokers []string
	for entry := range strings.SplitSeq(strings.Join(list, ","), ",") {
		entry = Trim(entry)
		if entry == "" {
			continue
		}
		m := hostPort.FindStringSubmatch(entry)
		if m == nil {
			return nil, notABroker(entry)
		}
		if port, err := strconv.ParseUint(m[2], 10, 16); err != nil || port == 0 {
			return nil, notABroker(entry)
		}
		brokers = append(brokers, net.JoinHostPort(m[1], m[2]))
	}
	return brokers, nil
}

func notABroker(entry string) error {
	const want = "is not HOST:PORT, such as kafka-1:9092"
	if strings.ContainsAny(entry, "@=") { // it may hold a password
		return errors.New("an address " + want + ": it contains @ or =")
	}
	mistake := LikelyMistake(entry)
	if mistake == "" && strings.ContainsAny(entry, "; \t\n") && strings.Count(entry, ":") > 1 {
		mistake = ": separate brokers with commas"
	}
	return fmt.Errorf("%q %s%s", entry, want, mistake)
}

package usertime

import (
	"fmt"
	"regexp"
	"strconv"
	"time"
)

var leadingDays = regexp.MustCompile(`^(\d+(?:\.\d+)?) ?d(?:ays?)?(.*)$`)

// ParseDuration is [time.ParseDuration], but the text may begin with days of 24 hours, as in 4d or 1d12h.
func ParseDuration(text string) (time.Duration, error) {
	inHours := text
	if part := leadingDays.FindStringSubmatch(text); part != nil {
		days, _ := strconv.ParseFloat(part[1], 64) // too many days fail below
		inHours = strconv.FormatFloat(24*days, 'f', 9, 64) + "h" + part[2]
	}
	d, err := time.ParseDuration(inHours)
	if err != nil {
		return 0, fmt.Errorf("%q is not a duration such as 90s, 12h or 4d", text)
	}
	return d, nil
}

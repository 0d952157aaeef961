package usertime

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	numberAndUnit = regexp.MustCompile(`(\d*\.?\d+) ?([A-Za-z]+)`)
	// isoDuration leaves out years and months, which have no fixed length. Its groups are the date and the time.
	isoDuration = regexp.MustCompile(`^P((?:[\d.]+[WD])*)(?:T((?:[\d.]+[HMS])+))?$`)
)

// ParseDuration is [time.ParseDuration], but it also reads days of 24 hours and weeks, units that are
// spelled out as in Flink's config, and ISO 8601. Examples are 1d12h, 30 min and P7D.
func ParseDuration(text string) (time.Duration, error) {
	terms := text
	if part := isoDuration.FindStringSubmatch(text); part != nil {
		terms = strings.ToLower(part[1] + part[2])
	}
	d, err := time.ParseDuration(numberAndUnit.ReplaceAllStringFunc(terms, inGoUnits))
	if err != nil {
		return 0, fmt.Errorf("%q is not a duration such as 90s, 12h or 4d", text)
	}
	return d, nil
}

// inGoUnits rewrites one number and its unit. It leaves a capital M alone, because that can mean months.
func inGoUnits(term string) string {
	part := numberAndUnit.FindStringSubmatch(term)
	number := part[1]
	hours := func(each float64) string {
		n, _ := strconv.ParseFloat(number, 64) // the caller refuses a number that is too large
		return strconv.FormatFloat(each*n, 'f', 9, 64) + "h"
	}
	switch strings.ToLower(part[2]) {
	case "w", "week", "weeks":
		return hours(7 * 24)
	case "d", "day", "days":
		return hours(24)
	case "h", "hour", "hours":
		return number + "h"
	case "min", "minute", "minutes":
		return number + "m"
	case "s", "sec", "second", "seconds":
		return number + "s"
	}
	return number + part[2]
}

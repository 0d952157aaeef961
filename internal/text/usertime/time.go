// Package usertime reads times and durations as people write them.
package usertime

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // the program's image has no time zone files
)

var (
	// Thirteen digits are a time from 2001 to 2286 in milliseconds, and no likely time in any other unit.
	epochMillis = regexp.MustCompile(`^[1-9]\d{12}$`)
	// Ten digits are seconds until 2033. Later ones look like a date with an hour.
	epochSeconds = regexp.MustCompile(`^1\d{9}$`)
	// The groups are the date, the hours and minutes, the seconds and the zone.
	dateAndTime = regexp.MustCompile(`^(\d{4}[-/]\d\d[-/]\d\d)(?:[Tt]| +)(\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)? *(.+)$`)
	zoneOffset  = regexp.MustCompile(`^(?:UTC|GMT)?([+-])(\d\d?):?(\d\d)?$`)
)

// Parse reads a date and a time with its zone, or the seconds or milliseconds since 1970. It refuses a missing
// zone, and an abbreviation such as CST, because those have several meanings.
func Parse(text string) (time.Time, error) {
	stamp := strings.TrimSpace(text)
	if epochSeconds.MatchString(stamp) {
		stamp += "000"
	}
	if epochMillis.MatchString(stamp) {
		millis, err := strconv.ParseInt(stamp, 10, 64)
		return time.UnixMilli(millis).UTC(), err
	}
	if part := dateAndTime.FindStringSubmatch(stamp); part != nil {
		local := strings.ReplaceAll(part[1], "/", "-") + "T" + part[2] + cmp.Or(part[3], ":00")
		zone := cmp.Or(zoneOf(strings.ToUpper(part[4])), zoneOfPlace(part[4], local))
		if at, err := time.Parse(time.RFC3339, local+zone); err == nil {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is not %s", text, Wanted)
}

// Wanted describes what [Parse] reads.
const Wanted = "a time with its time zone, such as 2026-03-01T08:00:00Z or 2026-03-01 16:00 +0800, or milliseconds since 1970"

// zoneOf returns a zone as RFC 3339 writes it, or "".
func zoneOf(text string) string {
	if text == "Z" || text == "UTC" || text == "GMT" {
		return "Z"
	}
	part := zoneOffset.FindStringSubmatch(text)
	if part == nil {
		return ""
	}
	return fmt.Sprintf("%s%02s:%02s", part[1], part[2], part[3])
}

// zoneOfPlace is zoneOf for a name such as Asia/Shanghai. It returns "" near a change of the clocks, which skips or repeats a local time.
func zoneOfPlace(name, local string) string {
	const layout = "-07:00"
	place, err := time.LoadLocation(name)
	if err != nil || !strings.Contains(name, "/") {
		return ""
	}
	at, err := time.ParseInLocation("2006-01-02T15:04:05", local, place)
	if err != nil || at.Add(-time.Hour).Format(layout) != at.Add(time.Hour).Format(layout) {
		return ""
	}
	return at.Format(layout)
}

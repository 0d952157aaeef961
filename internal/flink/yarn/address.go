package yarn

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

var (
	trackingPath = regexp.MustCompile(`^(.*)/proxy/(application_\d+_\d+)(/.*)?$`)
	// webPage matches a ResourceManager's address, also with a page of its web UI.
	webPage       = regexp.MustCompile(`^(.*?://[^/]*.*?)(?:/cluster(?:/apps(?:/\w+)?|/app/(application_\d+_\d+))?)?/*$`)
	applicationID = regexp.MustCompile(`^application_\d+_\d+$`)
	// urlParts matches the scheme, the login, the hosts and the path.
	urlParts = regexp.MustCompile(`^(\w+://)([^/]*@)?([^/@]*)([^@]*)$`)
)

// SplitAddress returns the ResourceManager of an address, and the application if the address is that of its page.
func SplitAddress(address string) (resourceManager, application string) {
	parts := webPage.FindStringSubmatch(address)
	if parts == nil {
		return address, ""
	}
	return parts[1], parts[2]
}

// TrackingURL returns the address of an application that stays the same when its JobManager restarts.
func TrackingURL(resourceManager, application string) string {
	return resourceManager + "/proxy/" + application
}

// SplitTrackingURL is the inverse of [TrackingURL]. It returns empty strings for any other address.
func SplitTrackingURL(address string) (resourceManager, application string) {
	parts := trackingPath.FindStringSubmatch(address)
	if parts == nil {
		return "", ""
	}
	return parts[1], parts[2]
}

// IsTrackingURL reports whether an address is that of an application behind YARN's proxy.
func IsTrackingURL(address string) bool { return trackingPath.MatchString(address) }

// Identity returns a text that is the same for all tracking URLs of an application. It returns any other address unchanged.
func Identity(address string) string {
	_, application := SplitTrackingURL(address)
	return cmp.Or(application, address)
}

// Each returns a URL for each host of an address such as http://rm1:8088,rm2:8088/path. A later host may repeat
// the scheme and the path, but not the login. Each returns any other address unchanged.
func Each(address string) []string {
	parts := urlParts.FindStringSubmatch(address)
	if parts == nil {
		return []string{address}
	}
	scheme, login := parts[1], parts[2]
	rest := strings.ReplaceAll(parts[3]+parts[4], ", ", ",")
	var hosts []string
	var path string
	for url := range strings.SplitSeq(rest, ","+scheme) {
		list, _, _ := strings.Cut(url, "/")
		own := strings.TrimRight(url[len(list):], "/")
		differs := path != "" && own != path
		if differs || strings.Contains(url, "://") {
			return []string{address}
		}
		path = own
		hosts = append(hosts, strings.Split(list, ",")...)
	}
	if len(hosts) == 1 {
		return []string{address}
	}
	var urls []string
	for _, host := range hosts {
		urls = append(urls, scheme+login+host+path)
	}
	return urls
}

// Join is the inverse of [Each]. It reports false if the addresses differ in more than their hosts.
func Join(addresses ...string) (joined string, ok bool) {
	var before, after string
	var hosts []string
	for _, address := range addresses {
		for _, url := range Each(address) {
			parts := urlParts.FindStringSubmatch(strings.TrimRight(url, "/"))
			if parts == nil {
				return "", false
			}
			if hosts == nil {
				before = parts[1] + parts[2]
				after = parts[4]
			}
			if before != parts[1]+parts[2] || after != parts[4] {
				return "", false
			}
			if !slices.Contains(hosts, parts[3]) {
				hosts = append(hosts, parts[3])
			}
		}
	}
	return before + strings.Join(hosts, ",") + after, true
}

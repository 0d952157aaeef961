package restapi

import (
	"net/http"
	"net/url"
	"strings"
)

// ProxyHint explains a response that comes from a proxy or gateway in front of a server. The caller
// has found that the response is not the server's own. peer is the word for the server, and scrub
// removes secrets. The result is empty if nothing points to a proxy.
func ProxyHint(resp *http.Response, peer string, scrub func(string) string) string {
	// The query of a login page holds tickets and tokens.
	shown := func(u *url.URL) string {
		return Line(scrub((&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String()), 512)
	}
	direct := "use the " + peer + "'s own address"
	isPage := strings.HasPrefix(strings.ToLower(resp.Header.Get("Content-Type")), "text/html")
	switch status := resp.StatusCode; {
	case status == http.StatusMethodNotAllowed:
		what := "this method"
		if resp.Request != nil {
			what = resp.Request.Method + " requests"
		}
		return "a proxy, such as YARN's, does not pass " + what + ": " + direct
	case status/100 == 3 && resp.Header.Get("Location") != "":
		to := "a URL that cannot be parsed"
		if u, err := resp.Location(); err == nil {
			to = shown(u)
		}
		return "the response redirects to " + to + ", and the client does not follow it: if that is the login page of a gateway, " + direct + "; if it is the " + peer + ", use that address"
	case status == http.StatusUnauthorized && strings.HasPrefix(resp.Header.Get("WWW-Authenticate"), "Negotiate"):
		return "the server or a proxy asks for Kerberos over HTTP (SPNEGO), which is not supported: use an address without it"
	case isPage && status < 500 && resp.Request != nil && resp.Request.Response != nil:
		return "the request was redirected to the web page " + shown(resp.Request.URL) + ", which is probably the login page of a gateway: " + direct
	case isPage && status/100 == 2:
		return "the response is a web page, such as the login page of a gateway: check the URL, or " + direct
	}
	return ""
}

package mm2config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Kafka Connect's classes that act on nothing but a record's topic name.
const (
	RegexRouter      = "org.apache.kafka.connect.transforms.RegexRouter"
	FilterTransform  = "org.apache.kafka.connect.transforms.Filter"
	TopicNameMatches = "org.apache.kafka.connect.transforms.predicates.TopicNameMatches"
)

// IsNamingKey reports whether a key belongs to the replication policy, a transform or a predicate.
func IsNamingKey(key string) bool {
	first, _, _ := strings.Cut(key, ".")
	return first == "transforms" || first == "predicates" || strings.HasPrefix(key, "replication.policy.")
}

// A route is a RegexRouter, or a Filter with the predicate TopicNameMatches.
type route struct {
	name        namePattern
	replacement string // in the syntax of [regexp.Regexp.Expand]
	drops       bool
}

// namePattern is a Java regex that must match a whole topic name.
type namePattern struct {
	literal      string // the only name that matches, if whole is nil
	whole, first *regexp.Regexp
}

var (
	literalRegex = regexp.MustCompile(`^(?:[\w:-]|\\\.)+$`)
	// plainReplacement excludes escapes, named groups and $01, which Java reads as group 1.
	plainReplacement = regexp.MustCompile(`^(?:[\w.-]|\$[1-9]|\$0(?:[a-zA-Z_.-]|$))+$`)
	groupReference   = regexp.MustCompile(`\$[0-9]`)
)

func compileName(regex string) (namePattern, error) {
	if literalRegex.MatchString(regex) { // a config may rename hundreds of topics
		return namePattern{literal: strings.ReplaceAll(regex, `\`, "")}, nil
	}
	if ref := Reference(regex); ref != "" {
		return namePattern{}, fmt.Errorf("the regex refers to a config provider (%s), which only the worker resolves", ref)
	}
	first, err := compileJava(regex)
	if err != nil {
		return namePattern{}, err
	}
	whole := first.Copy() //nolint:staticcheck // Copy remains the way to get different Longest settings
	whole.Longest()
	return namePattern{whole: whole, first: first}, nil
}

func (p namePattern) matches(name string) bool {
	if p.whole == nil {
		return name == p.literal
	}
	return JavaList{re: p.whole}.Matches(name)
}

// replace is Matcher.replaceFirst, which RegexRouter calls for a name that matches.
func (r route) replace(name string) string {
	if r.name.first == nil {
		return strings.ReplaceAll(r.replacement, "${0}", name)
	}
	at := r.name.first.FindStringSubmatchIndex(name)
	return name[:at[0]] + string(r.name.first.ExpandString(nil, r.replacement, name, at)) + name[at[1]:]
}

// routesOf reads the connector's transforms. It fails unless each one is a route.
func routesOf(s Settings) ([]route, error) {
	aliases, _, err := s.Get("transforms")
	if err != nil {
		return nil, err
	}
	var routes []route
	for _, alias := range SplitList(aliases) {
		r, err := routeOf(s.Config, "transforms."+alias+".")
		if err != nil {
			return nil, fmt.Errorf("transform %s: %w", alias, err)
		}
		routes = append(routes, r)
	}
	return routes, nil
}

// routeOf reads one transform.
func routeOf(config map[string]string, prefix string) (route, error) {
	get := func(key string) string { return userfile.Trim(config[key]) }
	class, predicate := get(prefix+"type"), get(prefix+"predicate")
	if negate := get(prefix + "negate"); negate != "" && !strings.EqualFold(negate, "false") {
		return route{}, fmt.Errorf("%snegate is not supported", prefix)
	}
	switch {
	case class == RegexRouter && predicate == "":
		return routerOf(get(prefix+"regex"), get(prefix+"replacement"))
	case class == RegexRouter:
		return route{}, fmt.Errorf("%spredicate is not supported for a RegexRouter", prefix)
	case class == FilterTransform && predicate != "" && get("predicates."+predicate+".type") == TopicNameMatches:
		name, err := compileName(get("predicates." + predicate + ".pattern"))
		return route{name: name, drops: true}, err
	}
	return route{}, fmt.Errorf("the class %q may change or drop records", class)
}

func routerOf(regex, replacement string) (route, error) {
	name, err := compileName(regex)
	if err != nil {
		return route{}, err
	}
	groups := 0
	if name.first != nil {
		groups = name.first.NumSubexp()
	}
	// With ten groups or more, Java reads two digits after a dollar sign.
	understood := plainReplacement.MatchString(replacement) && groups < 10
	expanded := groupReference.ReplaceAllStringFunc(replacement, func(ref string) string {
		understood = understood && int(ref[1]-'0') <= groups
		return "${" + ref[1:] + "}"
	})
	if !understood {
		return route{}, fmt.Errorf("the replacement %q is not a topic name with references to the groups of %q", replacement, regex)
	}
	return route{name: name, replacement: expanded}, nil
}

// follow applies the routes to the name that the replication policy gives a topic.
func (p Policy) follow(topic string) (name string, dropped bool) {
	name = p.Remote(topic)
	for _, r := range p.routes {
		switch {
		case !r.name.matches(name):
		case r.drops:
			return name, true
		default:
			name = r.replace(name)
		}
	}
	return name, false
}

// Target returns the topic that a source topic's records are written to. It ignores the
// transforms if [Policy.Opaque] is set.
func (p Policy) Target(topic string) string {
	name, _ := p.follow(topic)
	return name
}

// Routed reports whether a transform sends a topic's records to another topic than
// [Policy.Remote]. MirrorMaker 2 neither creates that topic nor adds partitions to it.
func (p Policy) Routed(topic string) bool { return p.Target(topic) != p.Remote(topic) }

// HasRoutes reports whether the connector has transforms, all of which are understood.
func (p Policy) HasRoutes() bool { return len(p.routes) > 0 }

// Named returns the source topics that a RegexRouter selects by their literal name.
func (p Policy) Named() []string {
	var topics []string
	for _, r := range p.routes {
		if r.drops || r.name.whole != nil {
			continue
		}
		for _, topic := range []string{r.name.literal, strings.TrimPrefix(r.name.literal, p.SourceAlias+p.Separator)} {
			if p.Remote(topic) == r.name.literal {
				topics = append(topics, topic)
				break
			}
		}
	}
	return topics
}

// Sources returns source topics that would be written to a target topic. There may be
// others if a RegexRouter is neither a literal name nor of the form PREFIX(.*).
func (p Policy) Sources(target string) (topics []string) {
	names := []string{target} // what the name may have been before each route
	for _, r := range slices.Backward(p.routes) {
		switch {
		case r.drops:
		case r.name.whole == nil:
			names = append(names, r.name.literal)
		default:
			before, simple := strings.CutSuffix(r.name.first.String(), "(.*)")
			after, last := strings.CutSuffix(r.replacement, "${1}")
			hasWildcard := before != "" && !literalRegex.MatchString(before)
			if !simple || !last || strings.Contains(after, "$") || hasWildcard {
				continue
			}
			for _, name := range names {
				if rest, ok := strings.CutPrefix(name, after); ok {
					names = append(names, strings.ReplaceAll(before, `\`, "")+rest)
				}
			}
		}
	}
	for _, name := range names {
		for _, topic := range []string{name, strings.TrimPrefix(name, p.SourceAlias+p.Separator)} {
			if offsetmap.ValidateTopic(topic) == nil && p.Target(topic) == target {
				topics = append(topics, topic)
			}
		}
	}
	return topics
}

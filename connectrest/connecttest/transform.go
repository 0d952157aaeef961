package connecttest

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

const transformsPackage = "org.apache.kafka.connect.transforms."

// transform is a RegexRouter, or a Filter with the predicate TopicNameMatches.
type transform struct {
	whole, first *regexp.Regexp // Matcher.matches and Matcher.find
	replacement  string
	drops        bool
	// unknownGroup is a name in the replacement that the regex does not define. Java fails on it.
	unknownGroup string
}

var (
	javaGroup  = regexp.MustCompile(`\$(\d)`)
	namedGroup = regexp.MustCompile(`\$\{([A-Za-z][A-Za-z0-9]*)\}`)
)

// readTransforms reads the connector's transformation chain.
func readTransforms(c config) ([]transform, error) {
	get := func(key string) string {
		v, _ := c.get(key)
		return userfile.Trim(v)
	}
	var chain []transform
	for _, alias := range splitList(get("transforms")) {
		prefix := "transforms." + alias + "."
		class, predicate := get(prefix+"type"), get(prefix+"predicate")
		var t transform
		var regex string
		switch {
		case class == transformsPackage+"RegexRouter" && predicate == "":
			regex, t.replacement = get(prefix+"regex"), javaGroup.ReplaceAllString(get(prefix+"replacement"), "$${$1}")
		case class == transformsPackage+"Filter" && !strings.EqualFold(get(prefix+"negate"), "true") &&
			get("predicates."+predicate+".type") == transformsPackage+"predicates.TopicNameMatches":
			regex, t.drops = get("predicates."+predicate+".pattern"), true
		default:
			return nil, fmt.Errorf("connecttest runs only RegexRouter, and Filter with TopicNameMatches, so it refuses the transform %s", alias)
		}
		if err := checkJavaPattern(regex); err != nil {
			return nil, err
		}
		var err error
		if t.first, err = regexp.Compile(regex); err != nil {
			return nil, patternError(regex, err)
		}
		if t.whole, err = regexp.Compile(`\A(?:` + regex + `)\z`); err != nil {
			return nil, patternError(regex, err)
		}
		if named := namedGroup.FindStringSubmatch(t.replacement); named != nil && t.first.SubexpIndex(named[1]) < 0 {
			t.unknownGroup = named[1]
		}
		chain = append(chain, t)
	}
	return chain, nil
}

// destination returns the topic that the records of a source topic are sent to, or "" if a
// Filter drops them. The connector itself creates and grows only the policy's topic.
func (m *mirrorConfig) destination(source string) (string, error) {
	topic := m.policy.remoteTopic(source)
	for _, t := range m.transforms {
		switch {
		case !t.whole.MatchString(topic):
		case t.drops:
			return "", nil
		case t.unknownGroup != "":
			return "", &javaError{
				"org.apache.kafka.connect.errors.ConnectException",
				"Tolerance exceeded in error handler\nCaused by: java.lang.IllegalArgumentException: No group with name {" + t.unknownGroup + "}",
				"java.util.regex.Matcher.appendExpandedReplacement",
			}
		default:
			at := t.first.FindStringSubmatchIndex(topic)
			topic = topic[:at[0]] + string(t.first.ExpandString(nil, t.replacement, topic, at)) + topic[at[1]:]
		}
	}
	return topic, nil
}

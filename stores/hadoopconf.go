package stores

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// hadoopConf holds the properties of core-site.xml and hdfs-site.xml, and the flink.hadoop.* keys
// of Flink's configuration. The HDFS client's own parser is not used: it ignores includes and
// variables, keeps the whitespace around values, and mixes the NameNodes of all nameservices.
type hadoopConf struct {
	dir    string // "" if the environment names none
	values map[string]string
	final  map[string]bool // the properties that a later file cannot change
	getenv func(string) string
	files  int // read so far
	// flinkErr says why Flink's configuration cannot be read. That is not fatal, because the
	// XML files are usually enough, and the file often belongs to another user.
	flinkErr error
}

// Limits for includes and variables, which may be circular.
const (
	maxConfFiles    = 32
	maxSubstitution = 20 // as in Hadoop
)

// readHadoopConf finds the configuration where Flink does. As in Flink, a flink.hadoop.* key
// overrides the files, even if the property is final.
func readHadoopConf(getenv func(string) string) (*hadoopConf, error) {
	c := &hadoopConf{dir: getenv("HADOOP_CONF_DIR"), values: map[string]string{}, final: map[string]bool{}, getenv: getenv}
	if home := getenv("HADOOP_HOME"); c.dir == "" && home != "" {
		c.dir = filepath.Join(home, "etc", "hadoop")
		if _, err := os.Stat(c.dir); err != nil {
			c.dir = filepath.Join(home, "conf")
		}
	}
	for _, name := range []string{"core-site.xml", "hdfs-site.xml"} {
		file := filepath.Join(c.dir, name)
		if _, err := os.Stat(file); c.dir == "" || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := c.read(file); err != nil {
			return nil, fmt.Errorf("read the Hadoop configuration: %w", err)
		}
	}
	var flink map[string]string
	flink, c.flinkErr = readFlinkConf(getenv)
	for key, value := range flink {
		if name, ok := strings.CutPrefix(key, "flink.hadoop."); ok && value != "" {
			c.values[name] = value
		}
	}
	return c, nil
}

// confElement is a property or an include. A property's fields are child elements or attributes.
type confElement struct {
	XMLName   xml.Name
	Name      string    `xml:"name"`
	Value     string    `xml:"value"`
	Final     string    `xml:"final"`
	NameAttr  string    `xml:"name,attr"`
	ValueAttr *string   `xml:"value,attr"`
	FinalAttr string    `xml:"final,attr"`
	Href      string    `xml:"href,attr"`
	Fallback  *struct{} `xml:"fallback"`
}

// set stores a property. As in Hadoop, an element overrides an attribute, and an empty element counts as absent.
func (c *hadoopConf) set(e confElement) {
	name, value := userfile.Trim(cmp.Or(e.Name, e.NameAttr)), e.ValueAttr
	if c.final[name] {
		return
	}
	if e.Value != "" {
		value = &e.Value
	}
	if value != nil {
		c.values[name] = userfile.Trim(*value)
	}
	c.final[name] = cmp.Or(e.Final, e.FinalAttr) == "true"
}

func (c *hadoopConf) read(file string) error {
	c.files++
	if c.files > maxConfFiles {
		return fmt.Errorf("%s: more than %d files are included, perhaps in a cycle", file, maxConfFiles)
	}
	text, err := readSettings(file)
	if err != nil {
		return err
	}
	d := xml.NewDecoder(strings.NewReader(text))
	d.CharsetReader = func(_ string, in io.Reader) (io.Reader, error) { return in, nil }
	var root struct {
		Elements []confElement `xml:",any"`
	}
	if err := d.Decode(&root); err != nil {
		line, _ := d.InputPos()
		return fmt.Errorf("%s: line %d: the XML is not well-formed", file, line) // the decoder's message may quote a secret
	}
	for _, e := range root.Elements {
		switch e.XMLName.Local {
		case "property":
			c.set(e)
		case "include":
			included := strings.TrimPrefix(e.Href, "file:")
			if !filepath.IsAbs(included) {
				included = filepath.Join(filepath.Dir(file), included)
			}
			err := c.read(included)
			if fallsBack := e.Fallback != nil && errors.Is(err, fs.ErrNotExist); err != nil && !fallsBack {
				return err
			}
		}
	}
	return nil
}

// readSettings reads a file of Hadoop or Flink. Its comments may have any encoding.
func readSettings(file string) (string, error) {
	data, err := userfile.Read(file, userfile.ConfigFile)
	if err != nil {
		return "", err
	}
	text, err := userfile.Decode(data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	return strings.ToValidUTF8(text, "\uFFFD"), nil
}

var confVariable = regexp.MustCompile(`\$\{[^}$ ]+\}`)

// get returns a property with ${property}, ${env.NAME} and ${env.NAME:-default} replaced. As in
// Hadoop, the first variable without a value ends the substitution.
func (c *hadoopConf) get(key string) string {
	value := c.values[key]
	for range maxSubstitution {
		variable := confVariable.FindString(value)
		if variable == "" {
			break
		}
		name := variable[2 : len(variable)-1]
		with := c.values[name]
		if env, ok := strings.CutPrefix(name, "env."); ok {
			env, byDefault, _ := strings.Cut(env, ":-")
			with = cmp.Or(c.getenv(env), byDefault)
		}
		if with == "" {
			break
		}
		value = strings.Replace(value, variable, with, 1)
	}
	return value
}

// advice says where the configuration was looked for, and how to supply the right one.
func (c *hadoopConf) advice() string {
	fix := "set HADOOP_CONF_DIR to the directory with the cluster's core-site.xml and hdfs-site.xml, or FLINK_CONF_DIR if Flink's configuration has flink.hadoop.* keys"
	if c.flinkErr != nil {
		fix += fmt.Sprintf(" (Flink's configuration was ignored: %v)", c.flinkErr)
	}
	switch {
	case c.dir == "":
		return fix
	case c.files == 0:
		return c.dir + " has no Hadoop configuration; " + fix
	default:
		return "the configuration is read from " + c.dir + "; " + fix
	}
}

// defaultAuthority returns the nameservice or NameNode that hdfs:/path refers to.
func (c *hadoopConf) defaultAuthority() (string, error) {
	value := cmp.Or(c.get("fs.defaultFS"), c.get("fs.default.name"))
	if l, err := parseLocation(value); err == nil && l.scheme == "hdfs" && l.authority != "" {
		return l.authority, nil
	}
	state := "is not an hdfs:// URI"
	if value == "" {
		state = "is not set"
	}
	return "", fmt.Errorf("the location names no NameNode, and fs.defaultFS %s: %s, or write hdfs://NAMENODE:8020/path, or make a local copy with `hdfs dfs -get`", state, c.advice())
}

// nameNodes returns the addresses of a nameservice's NameNodes, or nil if name is not a nameservice.
func (c *hadoopConf) nameNodes(name string) ([]string, error) {
	key := "dfs.namenode.rpc-address." + name
	var all []string
	for id := range strings.SplitSeq(c.get("dfs.ha.namenodes."+name), ",") {
		id = userfile.Trim(id)
		if id == "" {
			continue
		}
		address := c.get(key + "." + id)
		if address == "" {
			return nil, fmt.Errorf("dfs.ha.namenodes.%s lists %s, but %s.%[2]s is not set: %[4]s", name, id, key, c.advice())
		}
		all = append(all, address)
	}
	if address := c.get(key); all == nil && address != "" {
		all = []string{address}
	}
	return all, nil
}

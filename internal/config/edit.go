package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/config/strictyaml"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// AddWaivers adds the waivers that are new to the accept section of the file, and to m.
func (m *Migration) AddWaivers(waivers []offsetmap.Acceptance) error {
	var p Problems
	var added []offsetmap.Acceptance
	for i, w := range waivers {
		checkWaiver(fmt.Sprintf("waivers[%d]", i), w, &p)
		same := func(a offsetmap.Acceptance) bool { return a.Check == w.Check && a.Scope == w.Scope }
		if !slices.ContainsFunc(m.Accept, same) && !slices.ContainsFunc(added, same) {
			added = append(added, w)
		}
	}
	if len(p) > 0 || len(added) == 0 {
		return p.Usage(nil)
	}
	err := m.edit(func(f *File) { f.Accept = append(f.Accept, added...) }, func(root *yaml.Node) {
		list := member(root, "accept")
		list.Kind, list.Tag, list.Value, list.Style = yaml.SequenceNode, "", "", 0
		for _, w := range added {
			item := &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
			setText(item, "check", w.Check)
			setText(item, "scope", w.Scope)
			setText(item, "by", w.By)
			setText(item, "reason", w.Reason)
			list.Content = append(list.Content, item)
		}
	})
	if err != nil {
		return fmt.Errorf("%s: the waivers were not added: %w", m.Path, err)
	}
	return nil
}

// SetJob sets flink.job to a job id, and flink.rest unless rest is empty, in the file and in m.
func (m *Migration) SetJob(id, rest string) error {
	parsed, err := flinkrest.ParseJobID(id)
	if err != nil {
		return hint.Usage(err)
	}
	if m.Flink.Resource != "" {
		return hint.Usagef("the migration takes the job's id from flink.resource, so it needs no change")
	}
	if m.Flink.REST == "" {
		return hint.Usagef("the migration has no access to Flink's REST API, so it names no job")
	}
	rest = cmp.Or(m.Flink.FlinkURL(rest), m.Flink.REST)
	if _, passwords := WithoutPasswords(FlinkPasswordVariable, rest); rest != m.Flink.REST && len(passwords) > 0 {
		return hint.Usagef("the URL has a password, which is not written to a file: write ${env:%s} in its place", FlinkPasswordVariable)
	}
	var p Problems
	if m.Flink.checkURL(rest, &p); len(p) > 0 {
		return hint.Usage(p[0])
	}
	err = m.edit(func(f *File) { f.Flink.Job, f.Flink.REST = id, rest }, func(root *yaml.Node) {
		flink := member(root, "flink")
		setText(flink, "job", id)
		setText(flink, "rest", rest)
	})
	if err != nil {
		return fmt.Errorf("%s: the job was not changed: %w", m.Path, err)
	}
	m.Job = flinkrest.Job{ID: parsed, Name: m.Flink.Name}
	return nil
}

// edit makes one change, which is given both for the fields and for the YAML. It keeps the file's
// comments, and changes nothing unless the new text reads as the changed fields.
func (m *Migration) edit(fields func(*File), tree func(root *yaml.Node)) error {
	path, err := filepath.EvalSymlinks(m.abs)
	if err != nil {
		return err
	}
	text, err := userfile.Read(path, userfile.ConfigFile)
	if err != nil {
		return err
	}
	var want, got File
	var document yaml.Node
	if err := errors.Join(strictyaml.Unmarshal(text, &want), yaml.Unmarshal(text, &document)); err != nil {
		return err
	}
	if len(document.Content) != 1 {
		return errors.New("the file is empty")
	}
	fields(&want)
	tree(document.Content[0])
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	if err := errors.Join(encoder.Encode(&document), encoder.Close()); err != nil {
		return err
	}
	if err := strictyaml.Unmarshal(out.Bytes(), &got); err != nil || !reflect.DeepEqual(got, want) {
		return errors.Join(errors.New("the file cannot be rewritten without changing other fields"), err)
	}
	before, err := os.Stat(path)
	if err != nil {
		return err
	}
	if err := localfs.WriteFile(path, out.Bytes()); err != nil {
		return err
	}
	fields(&m.File)
	return os.Chmod(path, before.Mode().Perm()) // other users may need it for a rollback
}

// setText sets a key of a mapping to a quoted text, and keeps its comments.
func setText(mapping *yaml.Node, key, text string) {
	n := member(mapping, key)
	n.Kind, n.Tag, n.Style, n.Value = yaml.ScalarNode, "", yaml.DoubleQuotedStyle, text
}

// member returns the value of a key in a mapping. It adds the key if it is missing.
func member(mapping *yaml.Node, key string) *yaml.Node {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	value := &yaml.Node{}
	mapping.Content = append(mapping.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, value)
	return value
}

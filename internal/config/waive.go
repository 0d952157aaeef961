package config

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/flinkmm2/flinkmm2/internal/localfs"
	"github.com/flinkmm2/flinkmm2/internal/strictyaml"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// AddWaivers adds the waivers that are new to the accept section of the file, and to m. It keeps
// the file's comments. It changes nothing unless all other fields read the same afterwards.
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
	if len(p) > 0 {
		return &UsageError{Err: errors.Join(p...)}
	}
	if len(added) == 0 {
		return nil
	}
	path, err := filepath.EvalSymlinks(m.abs)
	if err != nil {
		return err
	}
	before, err := userfile.Read(path, userfile.ConfigFile)
	if err != nil {
		return err
	}
	after, err := withWaivers(before, added)
	if err != nil {
		return fmt.Errorf("%s: the waivers were not added: %w", m.Path, err)
	}
	if err := localfs.WriteFile(path, after); err != nil {
		return err
	}
	m.Accept = append(m.Accept, added...)
	return nil
}

// withWaivers returns the text of a migration file with more waivers.
func withWaivers(text []byte, waivers []offsetmap.Acceptance) ([]byte, error) {
	var want, got File
	var document yaml.Node
	if err := errors.Join(strictyaml.Unmarshal(text, &want), yaml.Unmarshal(text, &document)); err != nil {
		return nil, err
	}
	if len(document.Content) != 1 {
		return nil, errors.New("the file is empty")
	}
	list := member(document.Content[0], "accept")
	list.Kind, list.Tag, list.Value, list.Style = yaml.SequenceNode, "", "", 0
	for _, w := range waivers {
		item := &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
		for _, field := range [][2]string{{"check", w.Check}, {"scope", w.Scope}, {"by", w.By}, {"reason", w.Reason}} {
			*member(item, field[0]) = yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: field[1]}
		}
		list.Content = append(list.Content, item)
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	if err := errors.Join(encoder.Encode(&document), encoder.Close()); err != nil {
		return nil, err
	}
	want.Accept = append(want.Accept, waivers...)
	if err := strictyaml.Unmarshal(out.Bytes(), &got); err != nil || !reflect.DeepEqual(got, want) {
		return nil, errors.Join(errors.New("the file cannot be rewritten without changing other fields"), err)
	}
	return out.Bytes(), nil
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

package workspace

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
)

// This file holds what the migrations of one job do together. They are called siblings.

// job identifies the migration's job. It is empty if the file names none. An id alone is not enough,
// because some application clusters give every job the same one.
func (w *Workspace) job() string {
	s := w.session()
	if s.Flink.Resource != "" {
		return s.Kube.Context + " " + s.Flink.Resource
	}
	return strings.TrimRight(s.Flink.REST, "/") + cmp.Or(string(s.Job.ID), s.Job.Name)
}

// siblingsIn returns the other members that migrate the same job.
func (w *Workspace) siblingsIn(members []member) []member {
	return slices.DeleteFunc(slices.Clone(members), func(m member) bool {
		return m.Err != nil || m.Value.Dir() == w.Dir() || w.job() == "" || m.Value.job() != w.job()
	})
}

// neighbors opens the migrations of the directory that holds this migration's directory. They have no connections yet.
func (w *Workspace) neighbors() []member {
	s := w.session()
	set := Set{filepath.Dir(s.FileDir()), Options{Kubernetes: s.OpenKubernetes, SourceKafka: s.SourceKafka, TargetKafka: s.TargetKafka}}
	members, _ := set.open() // a migration need not be in a set
	return members
}

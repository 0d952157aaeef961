package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/kube/flinkoperator"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// AttestSection holds the attestations.
type AttestSection struct {
	// By is the author of every attestation and waiver that names none. If the field is present,
	// the missing attestations are observed, or put on the checklist that the approval confirms.
	By *string `json:"by"`
	offsetmap.Attestations
}

// sign gives the name in attest.by to the attestations and waivers that have none.
func (m *Migration) sign() {
	if m.Attest.By == nil || strings.TrimSpace(*m.Attest.By) == "" {
		return
	}
	by, a, c := *m.Attest.By, m.Attest.Attestations, m.Attest.Confirm
	signEach(by, a.CopyOnly, a.AutoRestartOff, a.PredecessorStopped)
	signEach(by, a.Checkpointing, a.RollbackWindow, c.FlinkVersions, c.SinkEvidence, c.ClustersAndTopics, c.Image, c.Kubernetes, c.Limits)
	signEach(by, a.FlinkStopped)
	signEach(by, a.SinkGuarantee)
	signEach(by, a.Isolation)
	signEach(by, a.MaxDuplicates)
	signEach(by, c.TargetNames)
	for i := range m.Accept {
		m.Accept[i].By = cmp.Or(m.Accept[i].By, by)
	}
}

// signEach signs attestations that have one type of value.
func signEach[T any](by string, all ...*offsetmap.Attestation[T]) {
	for _, a := range all {
		if a != nil && fmt.Sprint(a.Value) != "" {
			a.By = cmp.Or(a.By, by)
			a.Reason = cmp.Or(a.Reason, offsetmap.DefaultReason)
		}
	}
}

// checkAttest refuses invalid values only until a plan exists. A plan has its own
// attestations, and a typo in the file must not block its rollback. They are
// validated again for a new plan.
func (m *Migration) checkAttest(p *Problems) {
	if _, err := os.Stat(filepath.Join(m.State.Dir, statedir.Plan)); errors.Is(err, fs.ErrNotExist) && !m.NoPositions && !m.RollingBack {
		*p = append(*p, m.Misspelled()...)
	}
}

// Misspelled returns the attestations whose values are not valid.
func (m *Migration) Misspelled() (p Problems) {
	for _, one := range each(m.Attest.CheckValues()) {
		p = append(p, fmt.Errorf("attest.%w", one))
	}
	return p
}

// boundarySection limits how much is read around each C. preflight.DeliveryBounds has the
// defaults.
type boundarySection struct {
	Samples *int64       `json:"samples"`
	Records *int64       `json:"records"`
	Bytes   *int64       `json:"bytes"`
	Within  durationText `json:"within"`
}

// maxSamples is less than the number of records that are always read around each C.
const maxSamples = 64

// checkBoundary makes the bounds of the section.
func (m *Migration) checkBoundary(p *Problems) {
	b := m.Boundary
	number := func(field string, value *int64) int64 {
		if value == nil {
			return 0
		}
		if *value < 1 {
			p.Add("boundary."+field, "%d is not a number above 0; leave it out for the default", *value)
		}
		return *value
	}
	samples := number("samples", b.Samples)
	if samples > maxSamples {
		p.Add("boundary.samples", "%d is above the maximum of %d records before each cutover offset", samples, maxSamples)
	}
	m.Bounds = preflight.DeliveryBounds{
		Samples: int(min(samples, maxSamples)), Records: number("records", b.Records), Bytes: number("bytes", b.Bytes),
		Within: p.duration("boundary.within", b.Within, "10m"),
	}
}

// FlinkSection says how to reach Flink. Without this section, the program cannot check
// that the job has stopped, and relies on the user's attestation.
type FlinkSection struct {
	// Resource is the FlinkDeployment or FlinkSessionJob that owns the job, as NAMESPACE/KIND/NAME.
	Resource string `json:"resource"`
	REST     string `commas:"true" json:"rest"`
	Job      string `json:"job"`
	Name     string `json:"name"`
	Access
	// SavepointDir is where Flink writes the savepoints that are requested through REST.
	SavepointDir string `json:"savepointDir"`
	// Stop is rest or manual. StopCommand replaces it with a program and its arguments.
	Stop        string   `json:"stop"`
	StopCommand []string `json:"stopCommand"`
}

// Configured reports whether the section says how to reach Flink.
func (f FlinkSection) Configured() bool { return f.REST != "" || f.Resource != "" }

// CheckResource validates a flink.resource that is set.
func (f FlinkSection) CheckResource(p *Problems) {
	_, err := flinkoperator.ParseRef(f.Resource)
	p.Check("flink.resource", err)
	if f.SavepointDir != "" {
		p.Add("flink.savepointDir", "the operator writes the final savepoint to the state.savepoints.dir of its resource: leave this out")
	}
	if f.Stop == "rest" {
		p.Add("flink.stop", "the job is stopped through flink.resource: leave this out")
	}
	if f.StopCommand != nil {
		p.Add("flink.stopCommand", "the job is stopped through flink.resource: leave this out, or set flink.stop to manual instead")
	}
}

// StopManually is the value of flink.stop with which cutover waits for the user to stop the job.
const StopManually = "manual"

func (f FlinkSection) checkStop(p *Problems) {
	switch {
	case f.Stop != "" && f.StopCommand != nil:
		p.Add("flink.stop", "flink.stopCommand is there too; keep one of them")
	case f.Stop != "" && f.Stop != "rest" && f.Stop != StopManually:
		p.Add("flink.stop", "%q is neither rest nor manual; to stop the job with a command, set flink.stopCommand", f.Stop)
	case f.StopCommand == nil:
	case len(f.StopCommand) == 0 || f.StopCommand[0] == "":
		p.Add("flink.stopCommand", "missing: a program and its arguments, such as [./stop-job.sh]")
	}
}

// SavepointDir records a problem unless dir is empty, or is a location at which Flink can write savepoints.
func (p *Problems) SavepointDir(field, dir string) {
	absolute := strings.HasPrefix(dir, "/") || strings.Contains(dir, ":/")
	if restapi.HoldsCredentials(dir) {
		p.Add(field, "contains credentials, which would be written to a file: configure them in Flink instead")
	} else if dir != "" && !absolute {
		p.Add(field, "%q is relative: give a URI as Flink sees it, such as s3://bucket/savepoints or file:///savepoints", dir)
	}
}

// checkURL validates a URL for flink.rest, without reading files or variables.
func (f FlinkSection) checkURL(rest string, p *Problems) {
	if _, err := flinkrest.New(withAnyPassword(rest)); p.Check("flink.rest", err) {
		login, _ := f.withoutYARNUser()
		p.Check("flink", login.check(rest))
	}
}

// checkFlink validates the section. A job that has the form of an id is taken as an id.
func (m *Migration) checkFlink(p *Problems) {
	f := m.Flink
	f.checkStop(p)
	p.SavepointDir("flink.savepointDir", f.SavepointDir)
	if f.Resource+f.REST+f.Job+f.Name+f.SavepointDir == "" && f.Access == (Access{}) && f.Stop != "rest" {
		return
	}
	if f.Resource != "" {
		f.CheckResource(p)
		f.REST = cmp.Or(f.REST, "http://the-operators-service")
	}
	if f.REST == "" {
		p.Add("flink.rest", "missing: the base URL of Flink's REST API or history server, such as http://jobmanager:8081")
	} else {
		f.checkURL(f.REST, p)
	}
	id, err := flinkrest.ParseJobID(f.Job)
	switch {
	case f.Job+f.Name == "" && f.Resource != "":
	case f.Job+f.Name == "":
		p.Add("flink.job", "missing: the id of the old job, or its name")
	case err == nil:
		m.Job = flinkrest.Job{ID: id, Name: f.Name}
	case f.Job == "" || f.Name == "":
		m.Job = flinkrest.Job{Name: f.Job + f.Name}
	default:
		p.Add("flink.job", "%w; flink.job must be an id when flink.name is set", err)
	}
}

// KubernetesSection says which Kubernetes cluster holds the resources and the Lease that the file names.
type KubernetesSection struct {
	// Context is a context of the kubeconfig. By default, the current context is used, or the pod's service account.
	Context string `json:"context"`
}

// LockSection names the locks that are held in addition to that of state.dir.
type LockSection struct {
	// Kafka is a transactional id on the target that is named for the connector.
	Kafka bool `json:"kafka"`
	// Lease names a coordination.k8s.io Lease, as NAMESPACE/NAME.
	Lease string `json:"lease"`
}

// leaseName matches the names that Kubernetes accepts for a namespace and a Lease.
var leaseName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?/[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$`)

func (m *Migration) checkLock(p *Problems) {
	if l := m.Lock.Lease; l != "" && !leaseName.MatchString(l) {
		p.Add("lock.lease", "%q is not NAMESPACE/NAME of a Lease, such as kafka/mm2-migration", l)
	}
}

// acceptanceSection holds the attestations for acceptance criteria.
type acceptanceSection map[migration.AcceptanceID]offsetmap.Attestation[string]

func (m *Migration) checkAcceptance(p *Problems) {
	for _, id := range collect.SortedKeys(m.Acceptance) {
		field := fmt.Sprintf("acceptance.%s", id)
		if !id.Attestable() {
			p.Add(field, "is not a criterion that can be attested; the command accept lists the criteria")
			continue
		}
		a := m.Acceptance[id]
		p.Require(field+".value", a.Value, "the statement that you attest")
		p.Check(field, a.Check())
	}
}

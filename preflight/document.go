package preflight

import (
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// DocumentKind is the kind of a [Document].
const DocumentKind = "Preflight"

// A Document is the JSON form of a [Report]. It is stored next to a plan as preflight.json.
type Document struct {
	APIVersion string              `json:"apiVersion"`
	Kind       string              `json:"kind"`
	CreatedAt  offsetmap.Time      `json:"createdAt"`
	Blocked    bool                `json:"blocked"`
	Findings   []offsetmap.Finding `json:"findings"`
	Rows       []offsetmap.Row     `json:"rows"` // empty if anything blocks
	// Results holds each check that ran, sorted by id.
	Results []Result `json:"results"`
	// Forecast is the expected number of duplicates. It is nil if they were not counted.
	Forecast *Forecast `json:"forecast"`
	// Remedies holds the fixes of all findings that are not merely informational.
	Remedies []Remedy `json:"remedies"`
	// LatestStart is the deadline for starting MirrorMaker 2 without loss. LatestRollback is
	// the deadline for restoring the old job at its offsets.
	LatestStart    Latest `json:"latestStart"`
	LatestRollback Latest `json:"latestRollback"`
}

// Document returns the report's JSON form, dated at. The names fill the placeholders of its
// remedies, except that the topics are the report's own.
func (r Report) Document(at time.Time, names Names) Document {
	if r.Topics != nil {
		names.Topics = r.Topics
	}
	serious := collect.Without(r.Findings, func(f offsetmap.Finding) bool { return f.Severity == offsetmap.Info })
	return Document{
		APIVersion: offsetmap.APIVersion, Kind: DocumentKind, CreatedAt: offsetmap.At(at), Blocked: r.Err() != nil,
		Findings: collect.NonNil(r.Findings), Rows: collect.NonNil(r.Rows),
		Results: collect.NonNil(r.Results), Forecast: r.Forecast, Remedies: RemediesFor(serious, names),
		LatestStart: LatestOf(r.LatestStart), LatestRollback: LatestOf(r.LatestRollback),
	}
}

// Encode returns the document as the content of its file.
func (d Document) Encode() ([]byte, error) { return jsonfile.Encode(d) }

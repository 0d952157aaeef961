package session

import (
	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// CompleteChanges gives an assessment the list of changes that a draft with the findings has. Only the checks know the
// workers and the consumer groups. A topic that they could not judge keeps its list.
func CompleteChanges(r *assess.Result, findings []offsetmap.Finding) {
	var topics []string
	for _, t := range r.Topics {
		topics = append(topics, t.Source)
	}
	changes := consumers.ByTopic(findings, topics)
	for i, topic := range topics {
		if changes[topic] != nil {
			r.Topics[i].Findings = changes[topic]
			r.Topics[i].Changes = consumers.Texts(changes[topic])
		}
	}
}

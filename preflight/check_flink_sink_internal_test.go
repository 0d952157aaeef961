package preflight

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/flinkstate"
)

func TestAPreparedTransactionIsJudgedByProducerAndEpoch(t *testing.T) {
	for name, c := range map[string]struct {
		t     flinkstate.Transaction
		state string
		id    int64
		epoch int16
		want  string
	}{
		"aborted":                              {flinkstate.Transaction{ProducerID: 7, Epoch: 3}, transactionAborted, 7, 4, "block"},
		"aborted, and the state has no number": {flinkstate.Transaction{ProducerID: -1, Epoch: -1}, transactionAborted, 7, 4, "block"},
		"another's was aborted":                {flinkstate.Transaction{ProducerID: 7, Epoch: 3}, transactionAborted, 8, 3, "warn"},
		"that of producer 0 was not":           {flinkstate.Transaction{ProducerID: 0, Epoch: 3}, transactionAborted, 8, 3, "warn"},
		"committed":                            {flinkstate.Transaction{ProducerID: 7, Epoch: 3}, transactionCommitted, 7, 3, ""},
		"committed, of producer and epoch 0":   {flinkstate.Transaction{ProducerID: 0, Epoch: 0}, transactionCommitted, 0, 0, ""},
		"committed, and no epoch was kept":     {flinkstate.Transaction{ProducerID: 7, Epoch: -1}, transactionCommitted, 7, 9, ""},
		"committed in epoch 1, prepared in 0":  {flinkstate.Transaction{ProducerID: 7, Epoch: 0}, transactionCommitted, 7, 1, "warn"},
		"another's was committed":              {flinkstate.Transaction{ProducerID: 7, Epoch: 3}, transactionCommitted, 8, 3, "warn"},
		"without records":                      {flinkstate.Transaction{ProducerID: 7, Epoch: 3}, transactionEmpty, 7, 3, ""},
		"empty in a later epoch":               {flinkstate.Transaction{ProducerID: 7, Epoch: 3}, transactionEmpty, 7, 4, "warn"},
		"open":                                 {flinkstate.Transaction{ProducerID: 7, Epoch: 3}, "Ongoing", 7, 3, "block"},
	} {
		c.t.TransactionalID = "sink-1"
		got, _ := findings(func(r *Reporter) {
			judgePrepared(c.t, kadm.DescribedTransaction{State: c.state, ProducerID: c.id, ProducerEpoch: c.epoch}, r)
		})
		if text := strings.Join(got, "\n"); (text == "") != (c.want == "") || !strings.HasPrefix(text, c.want) {
			t.Errorf("%s: %q, want %q", name, text, c.want)
		}
	}
}

// A FlinkKafkaProducer aborts its open transaction at the end of the job, and that loses nothing.
func TestPreparedBy_LeavesOutTheOpenTransaction(t *testing.T) {
	got := preparedBy([]flinkstate.Sink{{Transactions: []flinkstate.Transaction{{TransactionalID: "sink-1"}, {TransactionalID: "sink-2", Open: true}}}})
	if len(got) != 1 || got[0].TransactionalID != "sink-1" {
		t.Errorf("got %+v, want only sink-1", got)
	}
}

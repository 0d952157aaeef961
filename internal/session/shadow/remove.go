package shadow

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Remove deletes the ledger's connector with its offsets, then its topics, and checks that
// they are gone. It returns the rehearsal's name, or "" if there is no ledger. Anything that
// has one of the rehearsal's names but was not created by it is kept, and causes an error.
// Offsets that the workers cannot delete stay.
// After an error the ledger is kept too, and Remove can be called again.
func (s Site) Remove(ctx context.Context) (Name, error) {
	l, err := readLedger(s.Ledger)
	if err != nil || l == nil {
		return "", err
	}
	// The connector goes first: while it runs it would create the topics again.
	if err := s.removeConnector(ctx, l); err != nil {
		return l.Name, fmt.Errorf("connector %s: %w", l.Name, err)
	}
	if err := s.removeTopics(ctx, l); err != nil {
		return l.Name, err
	}
	return l.Name, os.Remove(s.Ledger)
}

func (s Site) removeConnector(ctx context.Context, l *ledger) error {
	ctx, cancel := context.WithTimeout(ctx, 2*waitLimit+s.FlushTimeout)
	defer cancel()
	name := string(l.Name)
	if !slices.ContainsFunc(s.Workers, func(url string) bool { return slices.Contains(l.Workers, url) }) {
		return fmt.Errorf("the rehearsal belongs to the workers %s, and connect.urls names none of them", strings.Join(l.Workers, ", "))
	}
	if err := service.DeleteTrials(ctx, s.Connect, name); err != nil {
		return err
	}
	info, err := s.Connect.Connector(ctx, name)
	switch {
	case errors.Is(err, connectrest.ErrNotFound):
		return nil
	case err != nil:
		return err
	case info.Config["source.cluster.alias"] != name:
		return errors.New("the connector was not deleted, because its source alias is not the rehearsal's")
	}
	if err := s.Connect.Stop(ctx, name); err != nil {
		return err
	}
	if _, err := s.Connect.AwaitStopped(ctx, name); err != nil {
		return err
	}
	if service.KeepsOffsets(ctx, s.Connect, info.Config) { // no later connector has this name
		return s.Connect.Delete(ctx, name)
	}
	// Offsets outlive their connector, and a task may commit some after its stop.
	if _, err := s.Connect.AwaitStableOffsets(ctx, name, s.FlushTimeout, waitLimit+s.FlushTimeout); err != nil {
		return err
	}
	if err := s.Connect.ResetOffsets(ctx, name); err != nil {
		return err
	}
	none := func(stored []connectrest.Offset) error {
		if slices.ContainsFunc(stored, func(o connectrest.Offset) bool { return !o.IsNull() }) {
			return errors.New("offsets are still stored")
		}
		return nil
	}
	if _, err := s.Connect.AwaitOffsets(ctx, name, none, waitLimit); err != nil {
		return err
	}
	return s.Connect.Delete(ctx, name)
}

func (s Site) removeTopics(ctx context.Context, l *ledger) error {
	all, err := kafkaread.Topics(ctx, kadm.NewClient(s.Target))
	if err != nil {
		return fmt.Errorf("target: %w", err)
	}
	if all.ClusterID != l.Target {
		return fmt.Errorf("the scratch topics are on cluster %s, and the target is now %s", l.Target, all.ClusterID)
	}
	var errs []error
	for _, t := range l.Topics {
		delete(all.Topics, t.Name)
		if err := s.removeTopic(ctx, t); err != nil {
			errs = append(errs, fmt.Errorf("topic %s: %w", t.Name, err))
		}
	}
	for _, name := range collect.SortedKeys(all.Topics) {
		if l.Name.owns(name) {
			errs = append(errs, fmt.Errorf("topic %s: %w", name, errForeign))
		}
	}
	return errors.Join(errs...)
}

var errForeign = errors.New("the topic was not deleted, because nothing shows that the rehearsal created it; find out who uses it")

func (s Site) removeTopic(ctx context.Context, t entry) error {
	admin := kadm.NewClient(s.Target)
	// Ask by name, because a list of all topics omits unauthorized ones.
	describe := func() (kafkaread.Topic, error) {
		c, err := kafkaread.Topics(ctx, admin, t.Name)
		topic := c.Topics[t.Name]
		if topic.Missing() {
			return topic, err
		}
		return topic, errors.Join(err, topic.Err)
	}
	topic, err := describe()
	switch {
	case err != nil, topic.Missing():
		return err
	case t.Created && topic.ID != t.ID:
		return errForeign
	case !t.Created:
		// The process ended between request and answer. No connector existed then, so
		// a topic of the rehearsal has never had a record.
		ranges, err := kafkaread.Ranges(ctx, admin, t.Name)
		if err != nil {
			return err
		}
		for _, r := range ranges {
			if end, known := r.End.Value(); !known || end != 0 {
				return errForeign
			}
		}
		t.ID = topic.ID
	}
	if err := s.deleteTopic(ctx, t); err != nil {
		return err
	}
	return ctxtime.Retry(ctx, retryInterval, waitLimit, func() error {
		if topic, err := describe(); err != nil || topic.Missing() {
			return err
		}
		return errors.New("the topic was deleted, but the brokers still list it")
	})
}

// deleteTopic deletes by id where brokers have ids (KIP-516), so that it cannot hit a topic
// that was recreated under the same name since the check.
func (s Site) deleteTopic(ctx context.Context, t entry) error {
	req, one := kmsg.NewPtrDeleteTopicsRequest(), kmsg.NewDeleteTopicsRequestTopic()
	if one.TopicID = t.ID; t.ID == (offsetmap.TopicID{}) {
		one.Topic = &t.Name
	}
	req.Topics, req.TopicNames = append(req.Topics, one), []string{t.Name} // the names are for versions before 6
	resp, err := req.RequestWith(ctx, s.Target)
	if err != nil {
		return err
	}
	for _, r := range resp.Topics {
		if err := kerr.ErrorForCode(r.ErrorCode); err != nil && !errors.Is(err, kerr.UnknownTopicID) && !errors.Is(err, kerr.UnknownTopicOrPartition) {
			return err
		}
	}
	return nil
}

package statetopic

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// This file creates the topic, and checks its settings.

// optionalSettings has groups of settings. The topic gets the first of each group that the brokers allow.
var optionalSettings = [][]struct{ name, value string }{
	{{"message.timestamp.type", "LogAppendTime"}}, // the lease then needs only the brokers' clock
	// Every command reads the whole topic, and the cleaner never compacts the newest segment.
	{{"segment.ms", "600000"}, {"max.compaction.lag.ms", "600000"}, {"segment.ms", "14400000"}, {"segment.bytes", "52428800"}},
	{{"min.cleanable.dirty.ratio", "0.1"}},
	{{"delete.retention.ms", "3600000"}},
}

// A RefusedError says that the brokers' rules do not allow the topic, whatever the ACLs are. It matches [ErrDenied].
type RefusedError struct {
	code   error
	reason string
}

func (e *RefusedError) Error() string {
	return fmt.Sprintf("the brokers refuse it: %v %s", e.code, escape.Line(e.reason))
}

func (e *RefusedError) Unwrap() []error { return []error{ErrDenied, e.code} }

func isRefused(err error) bool { return errors.As(err, new(*RefusedError)) }

// createError returns the error of a request to create the topic, with the brokers' reason.
func (s *Store) createError(answers kadm.CreateTopicResponses, err error) error {
	switch answer := answers[s.topic]; {
	case err != nil, errors.Is(answer.Err, kerr.TopicAlreadyExists):
		return err
	case isOneOf(answer.Err, kerr.PolicyViolation, kerr.InvalidConfig, kerr.InvalidRequest, kerr.InvalidReplicationFactor, kerr.InvalidPartitions):
		return &RefusedError{answer.Err, answer.ErrMessage}
	case answer.Err != nil && answer.ErrMessage != "":
		return fmt.Errorf("%w %s", answer.Err, escape.Line(answer.ErrMessage))
	default:
		return answer.Err
	}
}

func (s *Store) isCreated() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.exists
}

// create creates the topic, unless the last reading has found it.
func (s *Store) create(ctx context.Context) error {
	if s.isCreated() {
		return nil
	}
	admin := kadm.NewClient(s.client)
	replicas, err := s.allowedReplicas(ctx)
	if err != nil {
		return err
	}
	configs := requiredSettings()
	for _, group := range optionalSettings {
		configs[group[0].name] = new(group[0].value)
	}
	create := func() error { return s.createError(admin.CreateTopics(ctx, 1, replicas, configs, s.topic)) }
	if err := create(); !isRefused(err) {
		return err
	}
	configs = requiredSettings()
	for _, group := range optionalSettings {
		for _, setting := range group {
			more := maps.Clone(configs)
			more[setting.name] = new(setting.value)
			if s.createError(admin.ValidateCreateTopics(ctx, 1, replicas, more, s.topic)) == nil {
				configs = more
				break
			}
		}
	}
	if err := create(); !isRefused(err) {
		return err
	}
	configs = requiredSettings() // not every service applies its rules to a validation
	return create()
}

func requiredSettings() map[string]*string {
	return map[string]*string{"cleanup.policy": new("compact")}
}

// allowedReplicas returns a replication factor with which the brokers would create the topic.
func (s *Store) allowedReplicas(ctx context.Context) (int16, error) {
	admin := kadm.NewClient(s.client)
	brokers, err := admin.ListBrokers(ctx)
	if err != nil {
		return 0, err
	}
	validate := func(replicas int16) error {
		return s.createError(admin.ValidateCreateTopics(ctx, 1, replicas, requiredSettings(), s.topic))
	}
	const brokersDefault = -1
	replicas := int16(min(3, len(brokers)))
	if err = validate(replicas); isRefused(err) && validate(brokersDefault) == nil {
		return brokersDefault, nil
	}
	return replicas, err
}

// CheckCreation asks whether the brokers would create the topic, if it does not exist. [Store.Denied] then has their refusal.
func (s *Store) CheckCreation(ctx context.Context) {
	if !s.isCreated() {
		_, err := s.allowedReplicas(ctx)
		_ = s.explain("create", err) // the first write reports any other error
	}
}

// settingsLifetime is how long the topic's settings are not described again.
const settingsLifetime = 5 * time.Second

// LosesRecords reports whether the topic is not compacted, or also has a retention. It is false if the settings cannot be described.
func (s *Store) LosesRecords(ctx context.Context) bool {
	s.reading <- struct{}{}
	defer func() { <-s.reading }()
	if !s.isCreated() {
		return false
	}
	if time.Since(s.describedAt) >= settingsLifetime {
		ctx, cancel := context.WithTimeout(ctx, settingsLifetime)
		defer cancel()
		topics, _, _ := proof.DescribeOrAssume(ctx, s.client, s.topic)
		s.deletes, s.describedAt = topics[s.topic].Deletes, time.Now()
	}
	return s.deletes
}

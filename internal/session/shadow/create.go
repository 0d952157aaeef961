package shadow

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// waitLimit bounds each wait for brokers or workers.
const waitLimit = 2 * time.Minute

// retryInterval is the time between two requests to brokers, which learn of a change one by one.
const retryInterval = 100 * time.Millisecond

// Site is the target cluster and Connect workers on which rehearsals run, one at a time.
type Site struct {
	Ledger  string // a file that exists until everything is cleaned up
	Target  *kgo.Client
	Connect *connectrest.Client
	// Workers are the URLs of Connect, without credentials. A Connect cluster has no id.
	Workers []string
	// FlushTimeout is for how long a stopped task may still commit an offset.
	FlushTimeout time.Duration
}

// Topic is a scratch topic to be created.
type Topic struct {
	Name       string
	Partitions int32
	Replicas   int16 // -1 is the brokers' default
	Configs    map[string]*string
}

// Create claims the name for a connector, which the caller creates afterwards, and creates
// the topics. It refuses names that exist. Call [Site.Remove] even if it fails.
func (s Site) Create(ctx context.Context, name Name, topics []Topic) error {
	l, err := s.claim(ctx, name, topics)
	if err != nil {
		return err
	}
	var acls []preflight.ToolRight
	for _, t := range topics {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := s.createTopic(ctx, l, t); err != nil {
			return fmt.Errorf("create topic %s: %w", t.Name, err)
		}
		acls = append(acls, preflight.ToolRight{Resource: kmsg.ACLResourceTypeTopic, Name: t.Name, Operations: []kmsg.ACLOperation{kmsg.ACLOperationDelete}})
	}
	// Do not copy records into topics that could not be deleted afterwards.
	lacking, _, err := preflight.LackingToolRights(ctx, s.Target, acls)
	if err == nil && len(lacking) > 0 {
		err = fmt.Errorf("%s: %w", lacking[0], kerr.TopicAuthorizationFailed)
	}
	return err
}

// claim makes sure that nothing has the names, and writes them to the ledger.
func (s Site) claim(ctx context.Context, name Name, topics []Topic) (*ledger, error) {
	l := &ledger{APIVersion: offsetmap.APIVersion, Kind: ledgerKind, Name: name, Workers: s.Workers}
	for _, t := range topics {
		l.Topics = append(l.Topics, entry{Name: t.Name})
	}
	if err := l.check(); err != nil {
		return nil, err
	}
	if _, err := os.Stat(s.Ledger); !errors.Is(err, fs.ErrNotExist) {
		return nil, errors.Join(fmt.Errorf("%s: an earlier rehearsal is not cleaned up", s.Ledger), err)
	}
	target, err := kafkaread.Topics(ctx, kadm.NewClient(s.Target), l.topics()...)
	if err != nil {
		return nil, fmt.Errorf("scratch topics: %w", err)
	}
	for _, t := range topics {
		switch there := target.Topics[t.Name]; {
		case there.Err == nil:
			return nil, fmt.Errorf("topic %s exists already", t.Name)
		case !there.Missing():
			return nil, fmt.Errorf("topic %s: %w", t.Name, there.Err)
		}
	}
	switch _, err := s.Connect.Connector(ctx, string(name)); {
	case err == nil:
		return nil, fmt.Errorf("connector %s exists already", name)
	case !errors.Is(err, connectrest.ErrNotFound):
		return nil, err
	}
	l.Target = target.ClusterID
	return l, statedir.Write(s.Ledger, l)
}

func (s Site) createTopic(ctx context.Context, l *ledger, t Topic) error {
	// An abandoned request could still take effect after Remove has checked.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), waitLimit)
	defer cancel()
	made, err := kadm.NewClient(s.Target).CreateTopic(ctx, t.Partitions, t.Replicas, t.Configs, t.Name)
	i := slices.Index(l.topics(), t.Name)
	switch {
	case err == nil:
		l.Topics[i] = entry{Name: t.Name, Created: true, ID: offsetmap.TopicID(made.ID)}
	case errors.Is(err, kerr.TopicAlreadyExists): // the rehearsal may not own it
		l.Topics = slices.Delete(l.Topics, i, i+1)
	case made.ErrMessage != "":
		err = fmt.Errorf("%w: %s", err, made.ErrMessage)
	}
	if err := errors.Join(err, statedir.Write(s.Ledger, l)); err != nil {
		return err
	}
	// Remove would mistake a topic that the brokers do not list yet for a deleted one.
	return ctxtime.Retry(ctx, retryInterval, waitLimit, func() error {
		_, err := kafkaread.Ranges(ctx, kadm.NewClient(s.Target), t.Name)
		return err
	})
}

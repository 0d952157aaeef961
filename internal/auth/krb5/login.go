// Package krb5 logs in to Kerberos with a ticket cache or a keytab, for Kafka and for HDFS.
package krb5

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"

	"github.com/flinkmm2/flinkmm2/internal/auth/credfile"
)

// A Login gets and keeps the tickets of one user. A logged-in gokrb5 client is not used for that,
// because it renews tickets in a goroutine, and one built from a cache never sees a later kinit.
type Login struct {
	User          Principal // may be empty with a cache
	Keytab, Cache string    // files, one at least; the cache is tried first
	Conf          *Conf
	Now           func() time.Time
	Settings      Settings

	files credfile.Rereader
	mu    sync.Mutex
	held  map[string]heldTicket // by service
}

// Settings name the user's settings in hints.
type Settings struct {
	Principal, Keytab, Cache string
	// Service is the advice for a service that the KDC does not know.
	Service string
}

// heldTicket is the ticket for one service, with the ticket that was used to obtain it.
type heldTicket struct {
	user         Principal
	tgt, service ticket
	renew        time.Time
}

// Client returns a client that holds the ticket for a service, such as kafka/HOST, and contacts no
// KDC. The caller destroys it. A failed login is an [*Error].
func (s *Login) Client(ctx context.Context, service string) (*client.Client, error) {
	held, err := s.get(ctx, service)
	if err != nil {
		return nil, err
	}
	holder, err := s.holder(held)
	if err != nil {
		return nil, fmt.Errorf("kerberos: %w", err)
	}
	return holder, nil
}

// CheckKeytab returns an error if the keytab has no usable key for the user.
func (s *Login) CheckKeytab() error {
	_, _, err := s.readKeytab()
	return err
}

// get caches a ticket for four fifths of its lifetime, as a Java client does
// (sasl.kerberos.ticket.renew.window.factor), or until it expires if renewal fails.
func (s *Login) get(ctx context.Context, service string) (heldTicket, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := ctx.Err(); err != nil { // gokrb5 takes no context, and another login may have waited long for a KDC
		return heldTicket{}, err
	}
	if s.held == nil {
		s.held = map[string]heldTicket{}
	}
	old := s.held[service]
	if s.Now().Before(old.renew) {
		return old, nil
	}
	held, err := s.ask(service)
	switch now := s.Now(); {
	case err == nil:
		held.renew = now.Add(held.service.end.Sub(now) * 4 / 5)
		s.held[service] = held
	case now.Before(old.service.end):
		return old, nil
	}
	return held, err
}

func (s *Login) ask(name string) (_ heldTicket, err error) {
	defer func() {
		if recover() != nil { // gokrb5 removes the checksum from a ciphertext without checking its length
			err = &Error{
				errors.New("the KDC's reply cannot be decoded"),
				"the server is not a working KDC: check kdc under [realms] in " + s.Conf.Files,
			}
		}
	}()
	user, tgt, err := s.login()
	if err != nil {
		return heldTicket{}, err
	}
	conf := s.Conf.config()
	asker := client.NewWithKeytab(user.Name, user.Realm, keytab.New(), conf)
	defer asker.Destroy() // a referral to another realm starts a goroutine
	exchange := func(of Principal, by ticket) (ticket, error) {
		_, reply, err := asker.TGSREQGenerateAndExchange(of.parts(), of.Realm, by.Ticket, by.key, false)
		if err != nil {
			return ticket{}, s.refused(of, err)
		}
		return ticketOf(reply.KDCRepFields), nil
	}
	server, by := Principal{name, user.Realm}, tgt
	_, host, _ := strings.Cut(name, "/")
	if realm := conf.ResolveRealm(host); realm != "" && realm != user.Realm {
		server.Realm = realm
		if by, err = exchange(Principal{"krbtgt/" + realm, user.Realm}, tgt); err != nil {
			return heldTicket{}, err
		}
	}
	service, err := exchange(server, by)
	return heldTicket{user: user, tgt: tgt, service: service}, err
}

func ticketOf(reply messages.KDCRepFields) ticket {
	return ticket{reply.Ticket, reply.DecryptedEncPart.Key, reply.DecryptedEncPart.EndTime}
}

// login rereads the files each time, because kinit rewrites the cache and keytabs are rotated.
func (s *Login) login() (Principal, ticket, error) {
	if s.Cache != "" {
		user, tgt, err := s.readCache()
		if err == nil {
			return user, tgt, nil
		}
		if s.Keytab == "" {
			return user, tgt, &Error{err, s.cacheHint()}
		}
	}
	keys, offered, err := s.readKeytab()
	if err != nil {
		return s.User, ticket{}, &Error{err, s.keytabHint()}
	}
	conf := s.Conf.config()
	conf.LibDefaults.DefaultTktEnctypeIDs = offered
	request, err := messages.NewASReqForTGT(s.User.Realm, conf, s.User.parts())
	if err != nil {
		return s.User, ticket{}, s.refused(s.User, err)
	}
	// Active Directory does not negotiate FAST as gokrb5 requires, and Java does not use FAST.
	reply, err := client.NewWithKeytab(s.User.Name, s.User.Realm, keys, conf, client.DisablePAFXFAST(true)).ASExchange(s.User.Realm, request, 0)
	if err != nil {
		return s.User, ticket{}, s.refused(s.User, err)
	}
	return s.User, ticketOf(reply.KDCRepFields), nil
}

// holder returns a client that already has the tickets, as the Kafka and HDFS clients require. The ticket
// times are invented: if the local clock were a second slow, the client would consider a
// ticket not yet valid and contact the KDC.
func (s *Login) holder(held heldTicket) (*client.Client, error) {
	var cache credentials.CCache
	cache.DefaultPrincipal.Realm = held.user.Realm
	cache.DefaultPrincipal.PrincipalName = held.user.parts()
	for _, t := range []ticket{held.tgt, held.service} {
		data, err := t.Marshal()
		if err != nil {
			return nil, err
		}
		c := &credentials.Credential{Ticket: data, Key: t.key, AuthTime: time.Now(), EndTime: time.Now().Add(time.Hour)}
		c.Server.PrincipalName = t.SName
		cache.Credentials = append(cache.Credentials, c)
	}
	return client.NewFromCCache(&cache, s.Conf.config())
}

package statetopic

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
)

// This file stores what is known about connectors whose config is not in Git.
//
// One process may adopt a connector while another saves its discovery. Kafka has no conditional write,
// so an adoption has a key of its own, which counts only while there is no discovery.

const (
	discoveredPrefix = "discovered/"
	adoptedPrefix    = "adopted/"
)

// Discovered returns what was saved under a key, and reports whether there is anything.
func (s *Store) Discovered(key string) (Discovered, bool, error) {
	if d, found, err := load[Discovered](s, discoveredPrefix+key); found || err != nil {
		return d, found, err
	}
	return load[Discovered](s, adoptedPrefix+key)
}

// AllDiscovered returns what was saved under each key. It leaves out what cannot be read.
func (s *Store) AllDiscovered() map[string]Discovered {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[string]Discovered{}
	for _, prefix := range []string{adoptedPrefix, discoveredPrefix} {
		for key, e := range s.entries {
			rest, matches := strings.CutPrefix(key, prefix)
			if !matches {
				continue
			}
			if d, err := decode[Discovered](s, e); err == nil {
				all[rest] = d
			}
		}
	}
	return all
}

// SaveDiscovered writes what was discovered, unless the key has that value. An adoption never replaces a discovery.
func (s *Store) SaveDiscovered(ctx context.Context, key string, d Discovered) error {
	value, err := json.Marshal(d)
	if err != nil {
		return err
	}
	prefix := discoveredPrefix
	// Earlier releases have stored adoptions as discoveries, and those stay where they are.
	if earlier, _, _ := load[Discovered](s, discoveredPrefix+key); d.Adopted && !earlier.Adopted {
		prefix = adoptedPrefix
	}
	s.mu.Lock()
	saved := s.entries[prefix+key].value
	s.mu.Unlock()
	if bytes.Equal(saved, value) {
		return nil
	}
	return s.write(ctx, prefix+key, value)
}

// DeleteDiscovered removes what was saved under a key.
func (s *Store) DeleteDiscovered(ctx context.Context, key string) error {
	return s.writeAll(ctx, []keyValue{{key: adoptedPrefix + key}, {key: discoveredPrefix + key}})
}

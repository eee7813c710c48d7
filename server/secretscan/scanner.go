// Package secretscan finds the values of secrets in texts, by their fingerprints.
package secretscan

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/state"
)

// Keys derives keys from the permanent part of the keyring, so fingerprints outlast its rotation.
type Keys interface {
	Derive(label string) ([]byte, error)
}

const (
	// spareFingerprints is how many more fingerprints than twice the watched ones stay in memory before all are loaded again.
	spareFingerprints = 256
	// retryAfter is the time between two attempts to open the fingerprints that did not open.
	retryAfter = state.Time(5 * time.Second / time.Microsecond)
)

// Scanner keeps the opened fingerprints in memory. It implements fingerprint.Scanner.
type Scanner struct {
	keys Keys

	// loading is held by Load. It guards the fields up to mu.
	loading sync.Mutex
	// last is the highest number that was read.
	last uint64
	// unopened are the numbers of fingerprints whose key this node did not have at the time tried.
	unopened []uint64
	tried    state.Time
	// missing are the keys that the current Load could not get. Each attempt can take a read round.
	missing []string

	mu    sync.RWMutex // guards index, which only Load changes
	index *index
}

// New returns a Scanner. The keyring need not be available yet.
func New(keys Keys) *Scanner { return &Scanner{keys: keys} }

func (s *Scanner) hasher() (hasher, error) {
	key, err := s.keys.Derive("weir/secret-fingerprint/1")
	if err != nil {
		return hasher{}, fmt.Errorf("secretscan: derive the key of fingerprints: %w", err)
	}
	return newHasher(key), nil
}

// Fingerprint implements fingerprint.Scanner.
func (s *Scanner) Fingerprint(value string) ([]byte, error) {
	h, err := s.hasher()
	if err != nil {
		return nil, err
	}
	return h.fingerprint(value), nil
}

// Search implements fingerprint.Scanner.
func (s *Scanner) Search(text string) []uint64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.index == nil {
		return nil
	}
	return s.index.search(text)
}

// Load implements fingerprint.Scanner. It reads only new rows. Deleted ones stay in memory until they are the majority.
func (s *Scanner) Load(v *op.View) error {
	totals := fingerprint.TotalsOf(v)
	s.loading.Lock()
	defer s.loading.Unlock()
	if s.missing = nil; totals.Last > s.last {
		if err := s.loadNew(v, totals); err != nil {
			return err
		}
	}
	if len(s.unopened) > 0 && totals.Last == s.last && (v.Time < s.tried || v.Time >= s.tried+retryAfter) {
		s.tried = v.Time
		s.unopened = slices.DeleteFunc(slices.Clone(s.unopened), func(number uint64) bool {
			r, ok := fingerprint.Numbered(v, number)
			return !ok || s.add(v, s.index, r)
		})
	}
	return nil
}

// loadNew adds the rows after the last one, or replaces the index. If a read fails, the next call continues or starts again.
func (s *Scanner) loadNew(v *op.View, totals fingerprint.Totals) error {
	if s.index != nil && s.index.size <= 2*totals.Watched+spareFingerprints {
		fingerprint.After(v, s.last).Each(func(r *fingerprint.Row) bool {
			if s.last = r.Number; !s.add(v, s.index, r) {
				s.unopened = append(s.unopened, r.Number)
			}
			return true
		})
		s.last = totals.Last
		return nil
	}
	h, err := s.hasher()
	if err != nil {
		return err
	}
	fresh, unopened := newIndex(h), []uint64(nil)
	fingerprint.After(v, 0).Each(func(r *fingerprint.Row) bool {
		if !s.add(v, fresh, r) {
			unopened = append(unopened, r.Number)
		}
		return true
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.index, s.last, s.unopened = fresh, totals.Last, unopened
	return nil
}

// add adds a fingerprint to an index, and reports whether it could be opened.
func (s *Scanner) add(v *op.View, x *index, r *fingerprint.Row) bool {
	key, _, _ := strings.Cut(string(r.Sealed), ".")
	if slices.Contains(s.missing, key) {
		return false
	}
	opened, ok := v.Sealer.Unseal(r.Sealed)
	if !ok {
		s.missing = append(s.missing, key)
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	x.add(r.Number, []byte(opened))
	return true
}

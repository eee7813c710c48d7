// Package secretscan finds the values of secrets in texts, by their fingerprints.
package secretscan

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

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
	retryAfter = 5 * state.Second
)

// Scanner keeps the opened fingerprints in memory. It implements fingerprint.Scanner.
type Scanner struct {
	keys Keys

	// loading is held while new fingerprints are added; last is the highest number that was read.
	loading sync.Mutex
	last    atomic.Uint64
	// upkeep is held by the one Load that does the work for which others need not wait. It guards tried.
	upkeep sync.Mutex
	tried  state.Time

	mu    sync.RWMutex // guards the fields below
	index *index
	// retired is the previous index, which is searched too until its successor is complete.
	retired *index
	// unopened are the numbers of fingerprints whose key this node did not have at the time tried.
	unopened []uint64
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
func (s *Scanner) Search(text string) (numbers []uint64) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.index != nil {
		numbers = s.index.search(text)
	}
	if s.retired != nil {
		numbers = append(numbers, s.retired.search(text)...)
	}
	return numbers
}

// Only implements fingerprint.Scanner.
func (s *Scanner) Only(fingerprints [][]byte) (search func(text string) []uint64, err error) {
	h, err := s.hasher()
	if err != nil {
		return nil, err
	}
	x := newIndex(h)
	for _, f := range fingerprints {
		x.add(x.size, f)
	}
	return x.search, nil
}

// Load implements fingerprint.Scanner. Calls wait for each other only while new rows are read. If a read fails, the next call
// repeats the work.
func (s *Scanner) Load(v *op.View) error {
	totals := fingerprint.TotalsOf(v)
	l := &loader{Scanner: s, view: v}
	if totals.Last > s.last.Load() {
		if err := l.addNew(totals); err != nil {
			return err
		}
	}
	if totals.Last > 0 && s.upkeep.TryLock() {
		defer s.upkeep.Unlock()
		if l.retire(totals) {
			l.rebuild()
		}
		l.retry(totals)
	}
	return nil
}

// loader is one call of Load.
type loader struct {
	*Scanner
	view *op.View
	// missing are the keys that it could not get. Each attempt can take a read round.
	missing []string
}

// addNew adds the rows after the last one.
func (l *loader) addNew(totals fingerprint.Totals) error {
	l.loading.Lock()
	defer l.loading.Unlock()
	if l.last.Load() == 0 {
		h, err := l.hasher()
		if err != nil {
			return err
		}
		l.mu.Lock()
		l.index = newIndex(h)
		l.mu.Unlock()
	}
	for r := range fingerprint.After(l.view, l.last.Load()) {
		l.add(r)
		l.last.Store(r.Number)
	}
	l.last.Store(max(l.last.Load(), totals.Last))
	return nil
}

// retire begins a new index if most fingerprints in memory are deleted ones. It reports whether this call must fill it.
func (l *loader) retire(totals fingerprint.Totals) bool {
	l.mu.RLock()
	due := l.retired != nil || l.index.size > 2*totals.Watched+spareFingerprints
	l.mu.RUnlock()
	if !due || !l.loading.TryLock() {
		return false
	}
	defer l.loading.Unlock()
	if totals.Last != l.last.Load() {
		return false // the view lacks rows that the index has
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.retired == nil {
		l.retired, l.index, l.unopened = l.index, newIndex(l.index.hasher), nil
	}
	return true
}

// rebuild adds all rows of the view to the index, and drops the retired one.
func (l *loader) rebuild() {
	for r := range fingerprint.After(l.view, 0) {
		l.add(r)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.retired = nil
}

// retry opens the fingerprints that did not open before, if that is due.
func (l *loader) retry(totals fingerprint.Totals) {
	l.mu.RLock()
	unopened := l.unopened // others only append to it
	l.mu.RUnlock()
	if now := l.view.Time; len(unopened) == 0 || totals.Last != l.last.Load() || now >= l.tried && now < l.tried+retryAfter {
		return
	}
	l.tried = l.view.Time
	for _, number := range unopened {
		if r, ok := fingerprint.Numbered(l.view, number); ok {
			l.add(r)
		} else if number > totals.Last {
			l.postpone(number) // another call is adding newer rows
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unopened = l.unopened[len(unopened):]
}

// add adds a fingerprint to the index, or to the unopened ones.
func (l *loader) add(r *fingerprint.Row) {
	key, _, _ := strings.Cut(string(r.Sealed), ".")
	if slices.Contains(l.missing, key) {
		l.postpone(r.Number)
		return
	}
	opened, ok := l.view.Sealer.Unseal(r.Sealed)
	if !ok {
		l.missing = append(l.missing, key)
		l.postpone(r.Number)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.index.add(r.Number, []byte(opened))
}

func (l *loader) postpone(number uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unopened = append(l.unopened, number)
}

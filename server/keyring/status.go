package keyring

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
)

// WrapperStatus is the state of one wrapper on one node.
type WrapperStatus struct {
	// Name is the value of the setting; Kind is file, transit or awskms.
	Name, Kind string
	// Up reports whether the last call succeeded. Otherwise Error is the cause.
	Up    bool
	Error string
	// Stale reports that the file has no copy of its current key for this wrapper.
	Stale bool
}

// wrapperBoard keeps the state of the wrappers, and logs its changes.
type wrapperBoard struct {
	log *slog.Logger

	mu  sync.Mutex
	all []WrapperStatus
}

func newWrapperBoard(wrappers []Wrapper, log *slog.Logger) *wrapperBoard {
	b := &wrapperBoard{log: log}
	for _, w := range wrappers {
		b.all = append(b.all, WrapperStatus{Name: w.Name(), Kind: Kind(w.Name())})
	}
	return b
}

func (b *wrapperBoard) list() []WrapperStatus {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.all)
}

// record notes the results of calls.
func (b *wrapperBoard) record(outcomes []outcome) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, o := range outcomes {
		i := slices.IndexFunc(b.all, func(w WrapperStatus) bool { return w.Name == o.name })
		if i < 0 {
			continue
		}
		w, before := &b.all[i], b.all[i].Error
		if w.Up, w.Error = o.err == nil, ""; !w.Up {
			w.Error = o.err.Error()
		}
		switch {
		case w.Error == before:
		case w.Up:
			b.log.Info("keyring wrapper available", "wrapper", w.Name)
		default:
			b.log.Warn("keyring wrapper unavailable", "wrapper", w.Name, "error", w.Error)
		}
	}
}

// stored notes which wrappers have a copy in the file.
func (b *wrapperBoard) stored(e envelope) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.all {
		b.all[i].Stale = e.copyOf(b.all[i].Name) == nil
	}
}

// failing reports whether the last call of any wrapper failed.
func (b *wrapperBoard) failing() bool { return b.cause() != "" }

// cause returns the errors of the wrappers with their kinds; empty if there are none.
func (b *wrapperBoard) cause() string {
	var causes []string
	for _, w := range b.list() {
		if w.Error != "" {
			causes = append(causes, w.Kind+": "+w.Error)
		}
	}
	return strings.Join(causes, "; ")
}

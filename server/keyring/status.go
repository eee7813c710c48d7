package keyring

import (
	"bytes"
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
	// Copy is that copy. Superseded reports that the wrapper has a newer key, under which the node failed to store one.
	Copy       Copy
	Superseded bool
	// superseded and unchecked keep the fields of outcome between checks.
	superseded []byte
	unchecked  bool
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
	all := slices.Clone(b.all)
	for i, w := range all {
		all[i].Superseded = w.superseded != nil && bytes.Equal(w.superseded, w.Copy.Wrapped)
	}
	return all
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
		w, before := &b.all[i], b.all[i]
		w.Up, w.Error, w.unchecked = o.err == nil, publicText(o.err), o.unchecked != nil
		if o.superseded != nil || w.Up && !w.unchecked {
			w.superseded = o.superseded
		}
		switch {
		case w.Error == before.Error:
		case w.Up:
			b.log.Info("keyring wrapper available", "wrapper", w.Name)
		case o.superseded != nil:
			b.log.Warn("failed to wrap the keyring under the new key version", "wrapper", w.Name, "error", o.err.Error())
		default:
			b.log.Warn("keyring wrapper unavailable", "wrapper", w.Name, "error", o.err.Error())
		}
		if w.unchecked && !before.unchecked {
			b.log.Warn("failed to check the keyring wrapper for a new key version", "wrapper", w.Name, "error", o.unchecked.Error())
		}
	}
}

// stored notes the copies in the file.
func (b *wrapperBoard) stored(e envelope) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.all {
		w, c := &b.all[i], e.copyOf(b.all[i].Name)
		if before := w.Copy.KeyVersion; before != "" && c.KeyVersion != "" && c.KeyVersion != before {
			b.log.Warn("keyring wrapped under a new key version, copies of it are outdated", "wrapper", w.Name, "from", before, "to", c.KeyVersion)
		}
		w.Copy, w.Stale = c, c.Wrapped == nil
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

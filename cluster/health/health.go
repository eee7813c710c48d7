// Package health contains the reasons why a running node is degraded. The component that
// watches a part of the node raises a reason and clears it. A degraded node answers, but
// another node should lead if possible.
package health

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
)

// Code identifies a reason, in kebab-case. It is shown to operators and in metrics.
type Code string

// The reasons.
const (
	// DiskFull: the disk has too little room for growth.
	DiskFull Code = "disk-full"
	// DiskSlow: syncs of the log are slow.
	DiskSlow Code = "disk-slow"
	// ReplicasDisagree: no majority of the nodes has the same state.
	ReplicasDisagree Code = "replicas-disagree"
	// ClockOff: the wall clock differs from the clocks of most other nodes.
	ClockOff Code = "clock-off"
	// KeyringUnavailable: the node waits for a wrapper of its keyring.
	KeyringUnavailable Code = "keyring-unavailable"
)

// Codes returns all codes.
func Codes() []Code {
	return []Code{DiskFull, DiskSlow, ClockOff, ReplicasDisagree, KeyringUnavailable}
}

// Reason is a reason why a node is degraded.
type Reason struct {
	Code Code `json:"code"`
	// Detail describes it for the operator.
	Detail string `json:"detail"`
	// Since is when it was raised.
	Since time.Time `json:"since"`
}

// Board contains the reasons of a node. The zero Board is empty. It is safe for concurrent use.
type Board struct {
	mu      sync.Mutex
	reasons map[Code]Reason
}

// Raise adds a reason, or updates its detail. It reports whether the reason is new.
func (b *Board) Raise(code Code, detail string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	r, up := b.reasons[code]
	if !up {
		r = Reason{Code: code, Since: time.Now().UTC()}
	}
	r.Detail = detail
	if b.reasons == nil {
		b.reasons = map[Code]Reason{}
	}
	b.reasons[code] = r
	return !up
}

// Clear removes a reason. It reports whether it was present.
func (b *Board) Clear(code Code) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, up := b.reasons[code]
	delete(b.reasons, code)
	return up
}

// Reasons returns all reasons, sorted by code.
func (b *Board) Reasons() []Reason {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.SortedFunc(maps.Values(b.reasons), func(a, c Reason) int { return cmp.Compare(a.Code, c.Code) })
}

// Has reports whether a reason is among others.
func Has(reasons []Reason, code Code) bool {
	return slices.ContainsFunc(reasons, func(r Reason) bool { return r.Code == code })
}

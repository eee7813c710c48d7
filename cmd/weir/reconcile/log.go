package reconcile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/weir-store/weir/cmd/weir/trail"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/system"
)

// Source is an export.
type Source struct {
	// Flag names the export in errors.
	Flag string
	// Key is the trusted key of its log. If it is empty, the key in the export is used.
	Key  string
	Open func() (io.ReadCloser, error)
}

// Export describes a verified export.
type Export struct {
	Origin string `json:"origin"`
	LogKey string `json:"log_key,omitempty"`
	// Pinned reports that the key comes from another source than the export.
	Pinned bool `json:"pinned"`
	// First and Last are the range of the export, and Signed the last entry under a checkpoint.
	First    uint64 `json:"first"`
	Last     uint64 `json:"last"`
	Signed   uint64 `json:"signed"`
	Filtered bool   `json:"filtered"`
	// Entries counts the entries about the connector, and Unsigned those after Signed.
	Entries  uint64 `json:"entries"`
	Unsigned uint64 `json:"unsigned"`
}

// entry is an audit entry about the connector.
type entry struct {
	Sequence uint64 `json:"sequence"`
	Revision uint64 `json:"revision"`
	Action   string `json:"action"`
	Kind     string `json:"metadata.kind"`
	Reason   string `json:"metadata.reason"`
	State    string `json:"metadata.state"`
	Epoch    uint64 `json:"metadata.epoch"`
	First    uint64 `json:"metadata.first"`
	Last     uint64 `json:"metadata.last"`
	// Batch is the hash of the own entry that an acknowledgement confirms.
	Batch string `json:"metadata.batch"`
	// Statement is the hash of the other side's entry at PartnerSequence, which came with a checkpoint of PartnerSize and PartnerRoot.
	Statement       string `json:"metadata.statement"`
	PartnerSequence uint64 `json:"metadata.partner_sequence"`
	PartnerSize     uint64 `json:"metadata.partner_size"`
	PartnerRoot     string `json:"metadata.partner_root"`

	hash string
}

// restore locates a restore in a log. The backup ended with entry kept or later, and before entry at.
type restore struct{ kept, at uint64 }

// log is the part of an export that concerns one connector.
type log struct {
	Export
	side string
	// name is the ID or the link of the connector, until an entry has the link.
	name    string
	entries []*entry
	// statements contains the own statements by their hashes.
	statements map[string]*entry
	restores   []restore
	// pins are the entries that accepted a new log key of the other side.
	pins  []*entry
	ended bool
	tree  tree
}

// tree computes the roots of a log at the sizes that the other side has recorded.
type tree struct {
	size  uint64
	peaks [][32]byte
	// roots has an empty root for each size that is wanted and not computed.
	roots map[uint64]string
}

func (t *tree) open(g *chain.Segment) {
	switch {
	case g.Picked != nil:
		t.note(g.Picked.Size, func() [32]byte { return g.Picked.Root })
	case t.size == 0: // the verification compares only the peaks of the first part
		t.size, t.peaks = g.From-1, nil
		for _, p := range g.Peaks {
			t.peaks = append(t.peaks, p)
		}
	}
}

func (t *tree) add(entry []byte) {
	t.peaks = chain.Grow(t.peaks, t.size, chain.Leaf(entry))
	t.size++
	t.note(t.size, func() [32]byte { return chain.Root(t.peaks) })
}

func (t *tree) note(size uint64, root func() [32]byte) {
	if _, wanted := t.roots[size]; wanted {
		t.roots[size] = chain.Hex(root())
	}
}

// read verifies an export. It keeps the entries of the connector, and the roots that the other side names, if that is known.
func read(s Source, side, name string, other *log) (_ *log, err error) {
	l := &log{Export: Export{LogKey: s.Key, Pinned: s.Key != ""}, side: side, name: name, statements: map[string]*entry{}}
	if other != nil {
		l.tree.roots = map[uint64]string{}
		for _, e := range other.entries {
			l.tree.roots[e.PartnerSize] = ""
		}
	}
	in, err := s.Open()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	var unreadable error
	add := func(text []byte) {
		err := l.add(text)
		if unreadable == nil {
			unreadable = err
		}
	}
	report, err := trail.Verify(s.Flag, in, chain.Export{VerifierKey: s.Key, OnSegment: l.open, OnEntry: add})
	l.Signed = min(report.Signed, l.Last)
	for _, e := range l.entries {
		l.Entries++
		if e.Sequence > l.Signed {
			l.Unsigned++
		}
	}
	switch origin, _ := chain.NameOf(l.LogKey); {
	case err != nil:
		return nil, err
	case l.Origin != "" && l.LogKey != "" && l.Origin != origin:
		return nil, fmt.Errorf("%s: the export is of the log %q, and the key of %q; use an export of that log, or after a restore its other key", s.Flag, l.Origin, origin)
	case report.Missing != "":
		return nil, fmt.Errorf("%s: the export is incomplete: it lacks %s; export the trail again", s.Flag, report.Missing)
	case report.Verdict == chain.Broken:
		return nil, fmt.Errorf("%s: the export fails verification at entry %d (%s); export the trail again", s.Flag, report.BrokenAt, report.Reason)
	case unreadable != nil:
		return nil, fmt.Errorf("%s: an entry of the connector is malformed: %w", s.Flag, unreadable)
	case len(l.entries) == 0:
		return nil, fmt.Errorf("%s: the export has no entry of this connector; check the connector, and the range and filter of the export", s.Flag)
	}
	return l, nil
}

func (l *log) open(g *chain.Segment) {
	l.First, l.LogKey = cmp.Or(l.First, g.From), cmp.Or(l.LogKey, g.VerifierKey)
	l.Origin, l.Last, l.Filtered = g.Origin, g.To, g.Picked != nil
	l.tree.open(g)
}

func (l *log) add(text []byte) error {
	if l.tree.roots != nil && !l.Filtered {
		l.tree.add(text)
	}
	action, entity, link := chain.Text(text, "action"), chain.Text(text, "entity"), chain.Text(text, "metadata.link")
	linked := link != "" && (entity == connector.Entity || entity == connector.EntityStatement)
	if linked && chain.Text(text, "target_id") == l.name {
		l.name = link
	}
	linked = linked && link == l.name
	restored := action == "restore" && entity == system.Entity
	if !linked && !restored && action != wire.ActionIdentity || chain.Text(text, "outcome") == chain.Denied {
		return nil
	}
	e := &entry{hash: chain.Hex(chain.Hash(text))}
	if err := json.Unmarshal(text, e); err != nil {
		return err
	}
	if restored || e.Reason == wire.ReasonRestored { // a filtered export has only the suspension
		l.restores = append(l.restores, restore{kept: l.lastBefore(e.Revision), at: e.Sequence})
	}
	if entity == connector.EntityStatement || action == wire.ActionIdentity {
		l.statements[e.hash] = e
	}
	if e.Kind == kindSuccession || action == actionRepin {
		l.pins = append(l.pins, e)
	}
	if linked {
		l.entries = append(l.entries, e)
		l.ended = l.ended || e.State == connector.Revoked
	}
	return nil
}

// lastBefore returns the last entry of the connector that has a lower revision.
func (l *log) lastBefore(revision uint64) uint64 {
	for i := len(l.entries) - 1; i >= 0; i-- {
		if e := l.entries[i]; e.Revision < revision {
			return e.Sequence
		}
	}
	return 0
}

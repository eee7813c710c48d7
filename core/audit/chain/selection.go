package chain

import (
	"bytes"
	"encoding/json"

	"golang.org/x/mod/sumdb/tlog"
)

// selection is the state of a segment whose entries a filter selected. Each entry has its
// own inclusion proof.
type selection struct {
	// count is the number of verified entries, part the number in this segment; first and last
	// are their sequences.
	count, part, first, last uint64
	// entry is the entry whose proof is on the next line.
	entry []byte
}

// openSelection starts a segment of selected entries. If the checkpoint has the size of its
// tree, both must have the same root.
func (s *exportScan) openSelection(g *Segment) {
	c := s.checkpoint
	switch {
	case s.broken() != nil:
	case g.Picked.Size < g.To || g.From <= s.selected.last:
		s.verifier.fail(g.From, Malformed)
	case c != nil && c.Size == g.Picked.Size && c.Root != g.Picked.Root:
		s.verifier.fail(g.To, Signed)
	case c != nil && c.Size == g.Picked.Size:
		s.signed = c.Size
	}
	s.selected.part = 0
}

// addSelected handles an entry or its proof.
func (s *exportScan) addSelected(kind lineKind, line []byte) {
	if s.selected.entry == nil {
		s.size += len(line)
		s.selected.entry = bytes.Clone(line)
		return
	}
	entry, proof := s.selected.entry, Proof{}
	s.selected.entry = nil
	sequence, _, ok := links(entry)
	g := s.segment
	switch {
	case !ok || kind != proofLine || json.Unmarshal(line, &proof) != nil:
		s.verifier.fail(s.selected.last+1, Malformed)
		return
	case sequence <= s.selected.last || sequence < g.From || sequence > g.To:
		s.verifier.fail(sequence, Missing)
		return
	case tlog.CheckRecord(proof.Path, int64(g.Picked.Size), g.Picked.Root, int64(sequence)-1, tlog.Hash(Leaf(entry))) != nil:
		s.verifier.fail(sequence, Changed)
		return
	}
	if s.export.OnEntry != nil {
		s.export.OnEntry(entry)
	}
	if s.selected.count == 0 {
		s.selected.first = sequence
	}
	s.selected.count, s.selected.part, s.selected.last = s.selected.count+1, s.selected.part+1, sequence
	if s.export.Progress != nil && s.selected.count%progressEvery == 0 {
		s.export.Progress(sequence)
	}
}

// closeSelection ends a segment of selected entries.
func (s *exportScan) closeSelection(line []byte) {
	end := &End{}
	if json.Unmarshal(line, end) != nil || s.selected.entry != nil || end.Count != s.selected.part {
		s.verifier.fail(s.selected.last+1, Missing)
	}
	s.expectNext(s.segment, end)
	s.segment = nil
}

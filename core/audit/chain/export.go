package chain

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/bits"

	"golang.org/x/mod/sumdb/tlog"
)

// An export has one JSON object per line: a Segment, the canonical bytes of its entries,
// and an End. A file can contain several segments.

// Segment is the first line of a part of an export. It describes the entries From to To and
// connects them to a signed checkpoint.
type Segment struct {
	Format uint64 `json:"weir_export"`
	Origin string `json:"origin"`
	From   uint64 `json:"from"`
	To     uint64 `json:"to"`
	// Previous is the hash of entry From-1. Peaks are the peaks of the tree over the
	// entries before From.
	Previous string      `json:"previous"`
	Peaks    []tlog.Hash `json:"peaks"`
	// Checkpoint is a signed note, if there is one for these entries. If its size is larger
	// than To, Consistency proves that its tree begins with the tree over these entries.
	Checkpoint  string         `json:"checkpoint,omitempty"`
	VerifierKey string         `json:"verifier_key,omitempty"`
	Consistency tlog.TreeProof `json:"consistency,omitempty"`
	// Picked is set if a filter selected the entries. It is the tree for which each entry
	// has an inclusion proof. The export cannot prove that no matching entry is missing.
	Picked *Picked `json:"picked,omitempty"`
}

// Picked describes a tree. It is the signed one if the checkpoint has the same size.
type Picked struct {
	Size uint64    `json:"size"`
	Root tlog.Hash `json:"root"`
}

// Proof is the line after each selected entry: its inclusion proof.
type Proof struct {
	Path tlog.RecordProof `json:"weir_proof"`
}

// End is the last line of a part of an export.
type End struct {
	Head string `json:"weir_export_end"`
	// Next is the first entry of the following part, or 0 at the end of the trail.
	Next uint64 `json:"next,omitempty"`
	// Count is the number of entries, if a filter selected them.
	Count uint64 `json:"count,omitempty"`
}

// ExportFormat is the version of the export format.
const ExportFormat = 1

// A store ends a part before the requested last entry only if the part has this many
// entries, or entries of this many bytes.
const (
	PartEntries = 20_000
	PartBytes   = 8 << 20
)

// Report is the result of verifying an audit trail.
type Report struct {
	Verdict string `json:"verdict" doc:"valid, broken or empty"`
	Valid   bool   `json:"valid" doc:"whether the verdict is valid"`
	Checked uint64 `json:"checked" doc:"number of entries that were read and verified"`
	First   uint64 `json:"first,omitempty" doc:"the first entry that was read"`
	Last    uint64 `json:"last,omitempty" doc:"the last entry that was verified"`
	Head    string `json:"head,omitempty" doc:"hash of entry last"`
	// Signed is the size of the largest checkpoint that covers verified entries.
	Signed uint64 `json:"signed,omitempty" doc:"the last entry that a signed checkpoint covers"`
	// Bodies is the number of bodies that were compared with their entries.
	Bodies uint64 `json:"bodies,omitempty" doc:"number of entry bodies that were recomputed and match"`
	// States is the number of states that were compared with the digests in entries.
	States uint64 `json:"states,omitempty" doc:"number of states before and after changes that were recomputed and match"`
	// Compacted entries are valid: the keys of their digests were deleted by compaction.
	Compacted uint64 `json:"compacted,omitempty" doc:"number of entries whose states cannot be recomputed, because compaction deleted the keys of their digests"`
	// Picked is the number of entries that a filter selected, each verified by its own
	// inclusion proof.
	Picked   uint64 `json:"picked,omitempty" doc:"number of entries verified one by one, in an export that was made with a filter; the export cannot prove that no entry is missing"`
	BrokenAt uint64 `json:"broken_at,omitempty" doc:"the first entry that was changed or is missing"`
	Reason   string `json:"reason,omitempty" doc:"missing, malformed, hash, link, tree, checkpoint, signature, body, before state, after state, cosignature, unfinished or format"`
	Missing  string `json:"missing,omitempty" doc:"the part that is missing from an incomplete export"`
}

// The verdicts.
const (
	Valid  = "valid"
	Broken = "broken"
	Empty  = "empty"
)

// Settle sets the verdict.
func (r *Report) Settle(b *Break) {
	switch {
	case b != nil:
		r.Verdict, r.BrokenAt, r.Reason = Broken, b.Sequence, b.Reason
	case r.Checked == 0:
		r.Verdict = Empty
	default:
		r.Verdict, r.Valid = Valid, true
	}
}

// Export verifies exports.
type Export struct {
	// VerifierKey is the trusted key of the log. If it is empty, the key in the export is
	// used, and a valid report only means that the export is consistent.
	VerifierKey string
	// To is the last entry that the export must contain. If it is 0, the export must
	// contain all entries that were requested when it was made.
	To uint64
	// Progress, if set, is called regularly with the sequence of the last entry.
	Progress func(sequence uint64)
	// OnSegment and OnEntry, if set, receive the parts and their entries in order. They are
	// verified only once the report is valid. OnEntry must not keep its argument.
	OnSegment func(*Segment)
	OnEntry   func(entry []byte)
}

const progressEvery = 1 << 14

// Verify reads and verifies an export. Errors come from the reader. Exports that
// another program reformatted are accepted if their entries are unchanged.
func (x Export) Verify(r io.Reader) (Report, error) {
	in := bufio.NewReaderSize(r, 2*MaxEntry)
	s := exportScan{export: x, verifier: NewVerifier(Anchor{})}
	cut := false
	for s.broken() == nil && !cut {
		line, err := in.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			s.failUnreadable()
			break
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return Report{}, fmt.Errorf("chain: read export: %w", err)
		}
		if len(line) == 0 {
			break
		}
		if line = s.trim(line); err != nil && s.isCut(line) {
			cut = true
		} else if len(line) > 0 {
			s.line(line)
		}
	}
	s.finish(cut)
	at := s.verifier.At()
	report := Report{Checked: at.Size - s.start, Signed: s.signed, Missing: s.missing}
	if report.Checked > 0 {
		report.First, report.Last, report.Head = s.start+1, at.Size, Hex(at.Hash)
	}
	if p := &s.selected; p.count > 0 {
		report.Checked, report.Picked, report.First, report.Last = p.count, p.count, p.first, p.last
	}
	report.Settle(s.broken())
	return report, nil
}

// exportScan is the state of a scan over the lines of an export.
type exportScan struct {
	export   Export
	verifier *Verifier
	// segment is the current part, and size the length of its entries in bytes. opened is
	// set after the first part, begun after the first part without a filter.
	segment       *Segment
	size          int
	opened, begun bool
	// next is the entry that must follow the last part, if the file should contain it.
	next       uint64
	start      uint64
	checkpoint *Checkpoint
	signed     uint64
	selected   selection
	// missing describes the part that is missing from an incomplete export.
	missing string
}

func (s *exportScan) broken() *Break { return s.verifier.Broken() }

func (s *exportScan) line(text []byte) {
	next := s.verifier.At().Size + 1
	kind, line := classify(text)
	switch {
	case s.segment == nil && kind == segmentLine:
		s.open(line)
	case s.segment == nil && !s.opened:
		s.failWithoutSegment(line)
	case s.segment == nil || kind == damagedLine:
		s.verifier.fail(next, Malformed)
	case s.segment.Picked != nil && kind == endLine:
		s.closeSelection(line)
	case s.segment.Picked != nil:
		s.addSelected(kind, line)
	case kind == endLine:
		s.end(line)
	default:
		s.entry(line)
	}
}

func (s *exportScan) entry(line []byte) {
	s.size += len(line)
	if !s.verifier.Add(line) {
		return
	}
	if s.export.OnEntry != nil {
		s.export.OnEntry(line)
	}
	at := s.verifier.At().Size
	if s.checkpoint != nil && at == s.checkpoint.Size && s.verifier.Match(s.checkpoint.Root, Signed) {
		s.signed = at
	}
	if s.export.Progress != nil && at%progressEvery == 0 {
		s.export.Progress(at)
	}
}

// open starts a segment. The first segment can start anywhere in the trail, each other one
// must continue the previous segment.
func (s *exportScan) open(line []byte) {
	next := s.verifier.At().Size + 1
	g := &Segment{}
	if json.Unmarshal(line, g) != nil {
		s.failUnreadable()
		return
	}
	s.opened, s.size = true, 0
	previous, ok := ParseHex(g.Previous)
	if !ok || g.Format != ExportFormat || g.From == 0 || g.To < g.From-1 || len(g.Peaks) != bits.OnesCount64(g.From-1) {
		s.verifier.fail(next, Malformed)
		return
	}
	if s.export.OnSegment != nil {
		s.export.OnSegment(g)
	}
	if g.Picked != nil && !s.begun {
		s.segment, s.checkpoint = g, nil
		s.openCheckpoint(g)
		s.openSelection(g)
		return
	}
	if g.Picked != nil || s.selected.count > 0 {
		s.verifier.fail(next, Malformed) // segments with and without a filter cannot be combined
		return
	}
	if !s.begun {
		a := Anchor{Size: g.From - 1, Hash: previous}
		for _, p := range g.Peaks {
			a.Peaks = append(a.Peaks, p)
		}
		s.start, s.verifier = a.Size, NewVerifier(a)
	} else if g.From != next || previous != s.verifier.At().Hash {
		s.verifier.fail(next, Missing)
		return
	}
	s.begun, s.segment, s.checkpoint = true, g, nil
	s.openCheckpoint(g)
}

// openCheckpoint verifies the signature of the segment's checkpoint.
func (s *exportScan) openCheckpoint(g *Segment) {
	if g.Checkpoint == "" {
		return
	}
	verifierKey := cmp.Or(s.export.VerifierKey, g.VerifierKey)
	c, err := Open([]byte(g.Checkpoint), verifierKey)
	if err != nil || c.Origin != g.Origin {
		s.verifier.fail(g.From, Signature)
		return
	}
	s.checkpoint = c
	if c.Size == g.From-1 && g.Picked == nil && s.verifier.Match(c.Root, Signed) {
		s.signed = c.Size
	}
}

// end closes a segment. The segment must contain all entries that it describes, and its
// tree must be a prefix of the signed one.
func (s *exportScan) end(line []byte) {
	g, end := s.segment, &End{}
	s.segment = nil
	err := json.Unmarshal(line, end)
	hash, ok := ParseHex(end.Head)
	if err != nil || !ok {
		s.verifier.fail(s.verifier.At().Size+1, Malformed)
		return
	}
	s.expectNext(g, end)
	c := s.checkpoint
	if !s.verifier.Finish(g.To, hash) || c == nil || c.Size <= g.To || g.To == 0 {
		return
	}
	root := Root(s.verifier.At().Peaks)
	if tlog.CheckTree(g.Consistency, int64(c.Size), c.Root, int64(g.To), root) != nil {
		s.verifier.fail(g.To, Signed)
		return
	}
	s.signed = g.To
}

// SetPeaks sets the peaks.
func (g *Segment) SetPeaks(peaks [][32]byte) { g.Peaks = tlogHashes(peaks) }

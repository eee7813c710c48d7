package audit

import (
	"bytes"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// VerifyInput selects a range of entries.
type VerifyInput struct {
	From uint64 `json:"from,omitempty" op:"query,min=1" doc:"the first entry; 1 if absent"`
	To   uint64 `json:"to,omitempty" op:"query,min=1" doc:"the last entry; the newest if absent or larger"`
	// Bodies are stored beside the chain, so they can be erased without breaking it.
	Bodies bool `json:"bodies,omitempty" op:"query" doc:"also recompute the bodies of read batches and statements, and the states before and after changes, and compare them with the digests in the entries; compacted entries are skipped"`
}

// Verify recomputes the hash chain and the tree from the stored entries, and compares them
// with the stored tiles, the signed checkpoints and the head.
var Verify = op.NewQuery(Ops, op.Spec[VerifyInput, chain.Report]{
	Name:    "verify",
	Schema:  2,
	Summary: "Verify the hash chain, the tree and the checkpoints of the audit trail.",
	Doc: "To compare nodes, call this on each with the same value of to, and compare the heads. To verify the trail without trusting the " +
		"nodes, run weir audit verify on an export.",
	Route:   "GET /v1/audit/verify",
	Aliases: []string{"GET /v1/admin/audit/verify"},
	Access:  op.Holding("read", op.ReadAudit),
	Faults:  []fault.Code{fault.MalformedRequest},
	Example: VerifyInput{From: 1, To: 42},
	Result:  chain.Report{Verdict: chain.Valid, Valid: true, Checked: 42, First: 1, Last: 42, Head: strings.Repeat("5e", 32), Signed: 41},
	Validate: func(in *VerifyInput) *fault.Fault {
		if in.To != 0 && in.From > in.To {
			return invertedRange("to", "must not be before from")
		}
		return nil
	},
}, func(v *op.View, in VerifyInput) (chain.Report, error) {
	t := open(v)
	from, to := max(in.From, t.base+1), t.size
	if in.To != 0 {
		to = min(to, in.To)
	}
	if from > to {
		r := chain.Report{}
		r.Settle(nil)
		return r, nil
	}
	return Check{From: from, To: to, Bodies: in.Bodies, Catalog: v.Catalog, Look: v.AtRevision, Keys: v}.verify(v.Now), nil
})

// Check describes which parts of a trail to verify.
type Check struct {
	// From and To are the first and the last entry; 0 means no limit.
	From, To uint64
	// Bodies also verifies read batches and the states of targets. Catalog declares the
	// entities and Look opens the state at a revision. Without a catalog, states are not
	// verified.
	Bodies  bool
	Catalog *op.Catalog
	Look    func(revision uint64, fn func(past state.View))
	// Keys, if set, is a view with the keyring, so that sealed content is compared with its commitments too.
	Keys *op.View
	// Progress, if set, is called regularly with the sequence of the last entry.
	Progress func(sequence uint64)
}

// Run verifies the trail of a view of the newest state, like the query. Its memory use does
// not depend on the length of the trail.
func (c Check) Run(v state.View) (report chain.Report, err error) {
	defer state.Guard(&err)
	c.From = max(c.From, base(v).Size+1)
	if size := head(v).Sequence; c.To == 0 || c.To > size {
		c.To = size
	}
	if c.From > c.To {
		report.Settle(nil)
		return report, nil
	}
	return c.verify(v), nil
}

// verify verifies the entries From..To.
func (c Check) verify(v state.View) chain.Report {
	from, to := c.From, c.To
	if from > base(v).Size+1 && !entries.Has(v, entries.Key(from-1)) {
		r := chain.Report{}
		r.Settle(&chain.Break{Sequence: from - 1, Reason: chain.Missing})
		return r
	}
	p := trailVerifier{v: v, verifier: chain.NewVerifier(anchor(v, from-1)), reader: &reader{v: v}}
	p.verifier.Leaf = p.leaf
	p.signed = checkpoints.Open(v, state.Range{Prefix: state.Key(key.AuditCheckpoint), After: state.Key(key.AuditCheckpoint, from-1)})
	defer p.signed.Close()
	p.nextCheckpoint()
	if c.Bodies {
		p.checksBodies, p.bodies = true, reads.Scan(v, from)
		defer p.bodies.Close()
		if c.Catalog != nil {
			p.states = &stateVerifier{check: c, v: v, seen: map[target]bool{}}
		}
	}
	rows := entries.Open(v, state.Range{Prefix: state.Key(key.Audit), After: state.Key(key.Audit, from-1)})
	defer rows.Close()
	var r row // refers to memory of the storage engine, and is reused in each step
	for n := from; n <= to && rows.Next(); n++ {
		r.read(rows.Raw())
		if !p.verifier.Add(r.Entry) {
			break
		}
		p.checkTree()
		p.checkBatch(&r)
		p.checkStatement(&r)
		p.checkState(&r)
		if c.Progress != nil && n%progressEvery == 0 {
			c.Progress(n)
		}
	}
	p.finish(to)
	p.verifyStates()
	return p.report(from)
}

// finish compares the last entry with the hash in the next entry or in the head.
func (p *trailVerifier) finish(to uint64) {
	h := head(p.v)
	if to == h.Sequence {
		if p.next != nil { // a checkpoint covers more entries than there are
			to = p.next.Size
		}
		if p.verifier.Finish(to, h.Chain) {
			p.verifier.Match(chain.Root(h.Peaks), chain.Tree)
		}
		return
	}
	r, ok := entries.Find(p.v, to+1)
	if !ok {
		p.verifier.Reject(chain.Missing)
		return
	}
	if hash, ok := chain.Previous(r.Entry); ok {
		p.verifier.Finish(to, hash)
	}
}

const progressEvery = 1 << 14

// trailVerifier scans entries, checkpoints and read batches in parallel.
type trailVerifier struct {
	v        state.View
	verifier *chain.Verifier
	reader   *reader
	signed   *state.Rows[checkpoint]
	// next is the next checkpoint, and claim its signed content.
	next   *checkpoint
	claim  *chain.Checkpoint
	proven uint64
	// batch is the next read batch, and matched the number of batches and bodies that match
	// their entries.
	checksBodies bool
	bodies       *state.Rows[reads.Batch]
	batch        *reads.Batch
	matched      uint64
	// states is nil if states are not verified.
	states *stateVerifier
}

// leaf returns the leaf of an entry in the stored tree.
func (p *trailVerifier) leaf(sequence uint64) (leaf [32]byte, known bool) {
	t := p.reader.tile(0, (sequence-1)/tileWidth)
	at := (sequence - 1) % tileWidth * hashSize
	if at >= uint64(len(t.Hashes)) {
		return leaf, false
	}
	return [32]byte(t.Hashes[at : at+hashSize]), true
}

// nextCheckpoint reads the next checkpoint and verifies its signature.
func (p *trailVerifier) nextCheckpoint() {
	p.next, p.claim = nil, nil
	if p.signed.Next() {
		p.next = p.signed.Row()
		p.claim = openStored(p.v, p.next)
	}
}

// checkTree compares the tree with the checkpoint of its size, if there is one.
func (p *trailVerifier) checkTree() {
	at := p.verifier.At().Size
	if p.next == nil || p.next.Size != at {
		return
	}
	if p.claim == nil || p.claim.Size != at {
		p.verifier.Reject(chain.Signature)
		return
	}
	if !p.checkCosignatures() {
		p.verifier.Reject(chain.Cosigned)
		return
	}
	if p.verifier.Match(p.claim.Root, chain.Signed) {
		p.proven = at
		p.nextCheckpoint()
	}
}

// checkCosignatures verifies the cosignatures of the checkpoint.
func (p *trailVerifier) checkCosignatures() bool {
	for _, c := range witness.Under(p.v, p.next.Size) {
		w, err := chain.ParseWitness(c.VerifierKey)
		if err != nil {
			return false
		}
		if _, err := w.Cosigned(p.next.Note, c.Line); err != nil {
			return false
		}
	}
	return true
}

// checkBatch compares the body of a read batch with the digest in its entry.
func (p *trailVerifier) checkBatch(r *row) {
	if p.bodies == nil || p.verifier.At().Size != r.Sequence {
		return
	}
	for p.batch == nil || p.batch.Sequence < r.Sequence {
		if !p.bodies.Next() {
			p.bodies = nil
			return
		}
		p.batch = p.bodies.Row()
	}
	if p.batch.Sequence == r.Sequence && len(r.Opening) > 0 { // otherwise it was compacted
		p.compareBody(r, p.batch.Body)
	}
}

// checkStatement compares the body of a statement with the digest in its entry.
func (p *trailVerifier) checkStatement(r *row) {
	if !p.checksBodies || p.verifier.At().Size != r.Sequence || chain.Text(r.Entry, fieldEntity) != EntityStatement {
		return
	}
	if b, ok := bodies.Get(p.v, bodyKey(r.Sequence)); ok {
		p.compareBody(r, b.Text)
	}
}

func (p *trailVerifier) compareBody(r *row, text []byte) {
	if chain.Text(r.Entry, "after_digest") != chain.Digest(r.Opening, "after", text) {
		p.verifier.Reject(chain.Body)
		return
	}
	p.matched++
}

// checkState adds an entry to the claims of its command. The first entry of the next
// command completes it, and its states are verified.
func (p *trailVerifier) checkState(r *row) {
	if p.states == nil || p.verifier.At().Size != r.Sequence {
		return
	}
	if r.Revision != p.states.revision {
		p.verifyStates()
		p.states.revision = r.Revision
	}
	p.states.add(r)
}

// verifyStates compares the states of a command with its entries.
func (p *trailVerifier) verifyStates() {
	if p.states != nil && p.verifier.Broken() == nil {
		p.verifier.RejectAt(p.states.verify())
	}
}

func (p *trailVerifier) report(from uint64) chain.Report {
	at := p.verifier.At()
	r := chain.Report{Checked: at.Size - (from - 1), Signed: p.proven, Bodies: p.matched}
	if p.states != nil {
		r.States, r.Compacted = p.states.matched, p.states.erased
	}
	if r.Checked > 0 {
		r.First, r.Last, r.Head = from, at.Size, chain.Hex(at.Hash)
	}
	r.Settle(p.verifier.Broken())
	return r
}

// CheckpointValid reports whether the newest checkpoint is signed and matches the stored
// entries, or there is none. It computes only a few hashes; Check reads every entry.
func CheckpointValid(v state.View) bool {
	c, signed := newest(v, Size(v))
	if !signed {
		return true
	}
	claim := openStored(v, c)
	return claim != nil && claim.Size == c.Size && claim.Root == Root(v, c.Size)
}

// openStored returns the content of a stored checkpoint, verified with the key of its log,
// or nil.
func openStored(v state.View, c *checkpoint) *chain.Checkpoint {
	name, _, _ := bytes.Cut(c.Note, []byte{'\n'})
	k, ok := KeyOf(v, string(name))
	if !ok {
		return nil
	}
	claim, err := chain.Open(c.Note, k.VerifierKey)
	if err != nil {
		return nil
	}
	return claim
}

// anchor returns the hash and the tree of the first size entries.
func anchor(v state.View, size uint64) chain.Anchor {
	a := chain.Anchor{Size: size}
	if b := base(v); size > 0 && size == b.Size {
		a.Hash, a.Peaks = b.Hash, peaks(v, size)
	} else if size > 0 {
		a.Hash, a.Peaks = chain.Hash(load(v, size).Entry), peaks(v, size)
	}
	return a
}

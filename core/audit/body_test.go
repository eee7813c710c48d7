package audit

import (
	"bytes"
	"strconv"
	"testing"

	"golang.org/x/mod/sumdb/note"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

const (
	testConnector = "con_01890a5d0c1e7000a000000000000001"
	testImport    = "obj_01890a5d0c1e7000a000000000000002"
	// indexedAction marks the statements for which indexDiscarded writes two keys.
	indexedAction = "test_indexed"
)

func indexDiscarded(tx *op.Tx, e *chain.Entry) {
	if _, ok := BodyOf(tx, e.Sequence); ok && e.Action == indexedAction {
		links.Insert(tx.Tx, &link{Parent: 1 << 50, Child: e.Sequence})
		links.Insert(tx.Tx, &link{Parent: 1 << 51, Child: e.Sequence})
	}
}

// statement appends an entry with a body and returns its sequence.
func (l *testLog) statement(b op.Body) uint64 {
	l.t.Helper()
	if f := l.append(op.System, op.Record{Action: indexedAction, Entity: EntityStatement, TargetID: testConnector, Body: &b}); f != nil {
		l.t.Fatal(f)
	}
	return l.head.Sequence
}

func (l *testLog) discarded(sequence uint64) bool {
	return links.Has(l.view(), state.Key(key.AuditLink, uint64(1<<50), sequence))
}

func TestStatementsAreProven(t *testing.T) {
	l, text := newLog(t), `{"b": 1.10, "a":"<"}`
	n := l.statement(op.Body{Text: op.JSON(text), Attachment: []byte("of the partner")})
	l.fill(300, 50)
	v, c := l.view(), Current(l.view())
	p, ok := Prove(v, n, c.Size)
	if !ok || string(p.Body) != text || chain.Text(p.Entry, "after_digest") != chain.Digest(p.Opening, "after", []byte(text)) {
		t.Fatalf("got %s, %v", p.Body, ok)
	}
	if err := chain.CheckInclusion(p.Path, c, n-1, p.Entry); err != nil {
		t.Error(err)
	}
	if b, ok := BodyOf(v, n); !ok || string(b.Attachment) != "of the partner" {
		t.Errorf("got %+v", b)
	}
	for _, bad := range [][2]uint64{{0, c.Size}, {n, n - 1}, {n, c.Size + 1}, {n + 1, c.Size}} {
		if _, ok := Prove(v, bad[0], bad[1]); ok {
			t.Errorf("entry %d is proven in a tree of %d", bad[0], bad[1])
		}
	}
	if r := must(l, Verify, VerifyInput{Bodies: true}); !r.Valid || r.Bodies != 1 {
		t.Errorf("got %+v", r)
	}
	changed, err := state.Marshal(&body{Sequence: n, Text: []byte(`{}`)})
	if err != nil {
		t.Fatal(err)
	}
	l.rewrite(bodyKey(n), changed)
	if r := must(l, Verify, VerifyInput{Bodies: true}); r.BrokenAt != n || r.Reason != chain.Body {
		t.Errorf("with a changed body: %+v", r)
	}
}

func TestCompactionOfBodies(t *testing.T) {
	changes := []op.ObjectChange{{Number: 1, ID: testImport, Type: "note", Action: "create", Version: 1}}
	for name, x := range map[string]struct {
		lasting, kept bool
		hold          urn.ID
	}{
		"plain":                  {},
		"lasting":                {lasting: true, kept: true},
		"hold on the connector":  {hold: testConnector, kept: true},
		"hold on the import":     {hold: testImport, kept: true},
		"hold on another object": {hold: "obj_01890a5d0c1e7000a000000000000003"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLog(t)
			n := l.statement(op.Body{Text: op.JSON(`{}`), Changes: changes, Lasting: x.lasting})
			if x.hold != "" {
				if _, err := exec(l, Place, PlaceInput{Name: "case", TargetID: x.hold}); err != nil {
					t.Fatal(err)
				}
			}
			estimate := must2(l, EstimateQuery, EstimateInput{})
			got, err := exec(l, Compact, CompactInput{BeforeSequence: l.head.Sequence + 1})
			if err != nil || got.Compacted != estimate.Compact || got.Held != estimate.Held {
				t.Errorf("got %+v, %v; the estimate was %+v", got, err, estimate)
			}
			_, proven := Prove(l.view(), n, n)
			if _, stored := BodyOf(l.view(), n); stored != x.kept || proven != x.kept || l.discarded(n) == x.kept {
				t.Errorf("stored %v, proven %v, listener called %v", stored, proven, l.discarded(n))
			}
			if r := must(l, Verify, VerifyInput{Bodies: true}); !r.Valid {
				t.Errorf("got %+v", r)
			}
		})
	}
}

// Pruning removes lasting bodies too, within the 5,000 keys that a command may write.
func TestPruningOfBodies(t *testing.T) {
	l := newLog(t)
	k := l.key()
	const to = 6 * tileWidth
	var last uint64
	for last < to {
		last = l.statement(op.Body{Text: op.JSON(`{}`), Lasting: true})
	}
	l.sign(k)
	for from := uint64(1); from <= to; from += tileWidth {
		l.export(from, from+tileWidth-1)
	}
	if _, err := exec(l, SetRetention, SetRetentionInput{PruneAfterDays: 1}); err != nil {
		t.Fatal(err)
	}
	l.later = 2 * state.Day
	l.states(1, "alice")
	in := PruneInput{To: l.head.Sequence, Head: l.hash(l.head.Sequence)} // more is true until the last entry that can be removed
	for more := true; more; {
		if f := l.do(op.System, func(tx *op.Tx) {
			out, err := op.Execute(Prune.Operation, tx, in)
			if keys, _ := tx.Writes(); err != nil || keys > 4990 {
				t.Fatalf("%d keys: %v", keys, err)
			}
			more = out.(PruneResult).More
		}); f != nil {
			t.Fatal(f)
		}
	}
	rows := bodiesAfter(l.view(), 0)
	defer rows.Close()
	if Pruned(l.view()) != to || rows.Next() || !l.discarded(to) {
		t.Errorf("%d entries were pruned, or bodies remain", Pruned(l.view()))
	}
}

func TestCosignaturesOfPartners(t *testing.T) {
	l := newLog(t)
	k := l.key()
	c := Current(l.view())
	signed, err := k.Sign(c)
	if err != nil {
		t.Fatal(err)
	}
	if f := l.do(op.System, func(tx *op.Tx) {
		tx.Record(op.Record{Action: "update", Entity: "thing", TargetID: "thing_1"})
		err = StoreCheckpoint(tx, string(signed))
	}); f != nil {
		t.Fatal(f)
	}
	if _, due := DueCheckpoint(l.view()); err != nil || due {
		t.Fatalf("a checkpoint is still due: %v", err)
	}
	store := func(size uint64, w *chain.Cosigner, text string) (err error) {
		if f := l.do(op.System, func(tx *op.Tx) { err = StoreCosignature(tx, size, w.VerifierKey(), w.Cosign(text, 1767225600)) }); f != nil {
			t.Fatal(f)
		}
		return err
	}
	first := chain.NewCosigner("first/witness", [32]byte{})
	if err := store(c.Size+1, first, c.Text()); !fault.Is(err, fault.NotFound) {
		t.Errorf("without a checkpoint: %v", err)
	}
	if err := store(c.Size, first, "another\n"); !fault.Is(err, fault.TraceIntegrity) || HasCosignature(l.view(), c.Size, first.VerifierKey()) {
		t.Errorf("of another text: %v", err)
	}
	for i := range 2 * 105 { // each twice, and two keys with each name
		w := chain.NewCosigner("partner"+strconv.Itoa(i/4), [32]byte{byte(i / 2)})
		if err := store(c.Size, w, c.Text()); err != nil || !HasCosignature(l.view(), c.Size, w.VerifierKey()) {
			t.Fatalf("cosignature %d: %v", i, err)
		}
	}
	verifier, err := note.NewVerifier(k.VerifierKey())
	if err != nil {
		t.Fatal(err)
	}
	n, err := note.Open(must(l, Checkpoint, CheckpointInput{}).Body, note.VerifierList(verifier))
	if err != nil || len(n.UnverifiedSigs) != maxCosignatures {
		t.Fatalf("got %v, %v", n, err)
	}
	if size, bare, _ := NewestCheckpoint(l.view()); size != c.Size || !bytes.Equal(bare, signed) {
		t.Errorf("the newest checkpoint is %s", bare)
	}
	if r := must(l, Verify, VerifyInput{}); !r.Valid {
		t.Errorf("got %+v", r)
	}
}

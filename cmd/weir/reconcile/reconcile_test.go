package reconcile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
)

const testLink = "7d1f0000000000000000000000000000"

type facts = map[string]any

// testTrail is a log with real hashes.
type testTrail struct {
	origin  string
	entries [][]byte
	// from and to limit the export.
	from, to int
}

func (l *testTrail) add(action string, metadata facts) int {
	e := facts{"action": action, "entity": "statement", "metadata.link": testLink, "previous": "", "sequence": len(l.entries) + 1, "revision": len(l.entries) + 1, "target_id": "con_1"}
	if n := len(l.entries); n > 0 {
		e["previous"] = l.hash(n)
	}
	if action == "restore" {
		e["entity"], l.origin = "cluster", strings.Replace(l.origin, "/1", "/2", 1)
		delete(e, "metadata.link")
	}
	for name, value := range metadata {
		e["metadata."+name] = value
	}
	text, _ := canon.Canonical(marshal(e))
	l.entries = append(l.entries, text)
	return len(l.entries)
}

func marshal(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return text
}

func (l *testTrail) hash(sequence int) string { return chain.Hex(chain.Hash(l.entries[sequence-1])) }

func (l *testTrail) peaks(size int) (peaks [][32]byte) {
	for i, e := range l.entries[:size] {
		peaks = chain.Grow(peaks, uint64(i), chain.Leaf(e))
	}
	return peaks
}

// named adds the facts about an entry of the log, with its newest checkpoint.
func (l *testTrail) named(sequence int, f facts) facts {
	f["statement"], f["partner_sequence"] = l.hash(sequence), sequence
	f["partner_size"], f["partner_root"] = len(l.entries), chain.Hex(chain.Root(l.peaks(len(l.entries))))
	return f
}

func (l *testTrail) export() []byte {
	from, to := max(l.from, 1), len(l.entries)
	if l.to != 0 {
		to = l.to
	}
	g := chain.Segment{Format: chain.ExportFormat, Origin: l.origin, From: uint64(from), To: uint64(to)}
	g.SetPeaks(l.peaks(from - 1))
	if from > 1 {
		g.Previous = l.hash(from - 1)
	}
	return bytes.Join(slices.Concat([][]byte{marshal(g)}, l.entries[from-1:to], [][]byte{marshal(chain.End{Head: l.hash(to)}), nil}), []byte{'\n'})
}

func source(text []byte) Source {
	return Source{Flag: "--peer", Open: func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil }}
}

// pair is a sender a and a receiver b. Each begins with one entry.
type pair struct{ a, b *testTrail }

func newPair() pair {
	p := pair{&testTrail{origin: "weir/a/1"}, &testTrail{origin: "weir/b/1"}}
	p.a.add("connector_approve", nil)
	p.b.add("connector_notice", p.a.named(1, facts{"kind": "approve"}))
	return p
}

func items(epoch, first, last int) facts { return facts{"epoch": epoch, "first": first, "last": last} }

func (p pair) send(epoch, first, last int) {
	batch := p.a.add("connector_batch", items(epoch, first, last))
	p.acknowledge(batch, p.b.add("connector_receipt", p.a.named(batch, items(epoch, first, last))), items(epoch, first, last))
}

func (p pair) acknowledge(batch, receipt int, f facts) {
	f["batch"] = p.a.hash(batch)
	p.a.add("connector_acknowledge", p.b.named(receipt, f))
}

// cut drops the entries after a size, and continues with another entry.
func (l *testTrail) cut(size int, action string) {
	l.entries = l.entries[:size]
	l.add(action, nil)
}

func TestJoin(t *testing.T) {
	for _, row := range []struct {
		name string
		// after follows the items 1 to 3 of epoch 1.
		after func(p pair)
		valid bool
		want  string
	}{
		{"complete", func(p pair) { p.send(1, 4, 4); p.send(2, 1, 9) }, true, ""},
		{"in flight", func(p pair) { p.a.add("connector_batch", items(1, 4, 5)) }, true, "in-flight local 1:4-5"},
		{"abandoned", func(p pair) { p.a.add("connector_batch", items(1, 4, 5)); p.send(2, 1, 1) }, true, "abandoned local 1:4-5"},
		{"revoked", func(p pair) { p.a.add("connector_batch", items(1, 4, 5)); p.a.add("revoke", facts{"state": "revoked"}) }, true, "abandoned local 1:4-5"},
		{"older export", func(p pair) { p.send(1, 4, 5); p.send(1, 6, 6); p.b.to = 2 }, true, "newer local 1:4-6"},
		{"pruned", func(p pair) { p.send(1, 4, 5); p.b.from = 3 }, true, "pruned local 1:1-3"},
		{"skipped numbers", func(p pair) { p.send(1, 7, 8) }, false, "gap local 1:4-6, gap remote 1:4-6"},
		{"an epoch without its beginning", func(p pair) { p.send(2, 3, 3) }, false, "gap local 2:1-2, gap remote 2:1-2"},
		{"repeated numbers", func(p pair) { p.send(1, 3, 5) }, false, "overlap local 1:3-3, overlap remote 1:3-3"},
		{"an old epoch", func(p pair) { p.send(2, 1, 1); p.send(1, 4, 4) }, false, "overlap local 1:4-4, overlap remote 1:4-4"},
		{"a batch without a receipt", func(p pair) { p.a.add("connector_batch", items(1, 4, 5)); p.send(1, 6, 6) }, false, "gap local 1:4-5, gap remote 1:4-5"},
		{"a receipt with other numbers", func(p pair) {
			batch := p.a.add("connector_batch", items(1, 4, 5))
			p.acknowledge(batch, p.b.add("connector_receipt", p.a.named(batch, items(1, 4, 4))), items(1, 4, 5))
		}, false, "mismatch local 1:4-5"},
		{"a rewritten trail", func(p pair) { p.send(1, 4, 5); p.b.cut(2, "update") }, false, "gap local 1:4-5, fork local 1:4-5"},
		{
			"a statement that was never made", func(p pair) { p.b.add("connector_notice", p.a.named(3, facts{"kind": "revoke"})); p.a.cut(2, "update") }, false,
			"in-flight local 1:1-3, gap remote 0:0-0, fork remote 0:0-0",
		},
		{"a restore that the partner does not know", func(p pair) { p.send(1, 4, 5); p.b.cut(2, "restore") }, true, "lost local 1:4-5"},
		{"a pretended restore", func(p pair) { p.send(1, 4, 5); p.b.cut(2, "restore"); p.b.origin = "weir/b/1" }, false, "gap local 1:4-5, fork local 1:4-5"},
		{"a restore of the sender", func(p pair) {
			p.send(1, 4, 5)
			p.a.cut(3, "restore")
			p.b.add("connector_notice", facts{"kind": "succession", "partner_size": 3})
			p.send(2, 1, 1)
		}, true, "lost remote 1:4-5"},
		{"a rewritten trail after a restore", func(p pair) {
			p.b.cut(2, "restore")
			p.a.add("connector_notice", facts{"kind": "succession", "partner_size": 2})
			p.send(2, 1, 1)
			p.b.cut(3, "update")
		}, false, "gap local 2:1-1, fork local 2:1-1"},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := newPair()
			p.send(1, 1, 3)
			row.after(p)
			r, err := Join("con_1", source(p.a.export()), source(p.b.export()))
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, f := range r.Findings {
				got = append(got, fmt.Sprintf("%s %s %d:%d-%d", f.Kind, f.Side, f.Epoch, f.First, f.Last))
			}
			if r.Valid != row.valid || strings.Join(got, ", ") != row.want {
				t.Errorf("valid is %t with %q, want %t with %q", r.Valid, got, row.valid, row.want)
			}
			if row.want == "" && (r.Sent != Traffic{3, 13} || r.Statements != 7 || r.Roots != 7) {
				t.Errorf("the counts are wrong: %+v", r)
			}
			mirrored, err := Join(testLink, source(p.b.export()), source(p.a.export()))
			if err != nil || mirrored.Valid != r.Valid || mirrored.Received != r.Sent || len(mirrored.Findings) != len(r.Findings) {
				t.Errorf("the partner gets %+v, %v", mirrored, err)
			}
		})
	}
}

func TestUnusableExports(t *testing.T) {
	p := newPair()
	p.send(1, 1, 3)
	own, peer := p.a.export(), p.b.export()
	for want, text := range map[string][]byte{
		"of your own cluster":           own,
		"is incomplete":                 peer[:len(peer)-20],
		"fails verification at entry 1": bytes.Replace(peer, []byte("approve"), []byte("suspend"), 1),
		"is not an ndjson export":       []byte("sequence,id\n"),
	} {
		if _, err := Join(testLink, source(own), source(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := Join("con_2", source(own), source(peer)); err == nil || !strings.Contains(err.Error(), "no entry of this connector") {
		t.Errorf("another connector: %v", err)
	}
}

package objects_test

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/tests/testkit"
)

// newestView returns the newest state of a store.
func newestView(tb testing.TB, s *testkit.Solo) *op.View {
	tb.Helper()
	snapshot, err := s.Engine.Snapshot(s.Engine.Published())
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(snapshot.Close)
	v := state.NewView(snapshot, s.Catalog.Wiring())
	return &op.View{View: v, Now: v, Sealer: s.Sealer()}
}

func TestReaderEqualsPointReads(t *testing.T) {
	t.Parallel()
	for _, sealed := range []bool{false, true} {
		w := newWriter(t, testkit.New(t), 1)
		for i := range 120 {
			if sealed && i == 40 {
				w.Seal()
			}
			w.change()
		}
		rule := w.must(w.Admin(), "rule.create", `{"name":"own","rule_type":"redaction","effect":"deny","conditions":{"redactions":{"n":{"strategy":"mask"}}}}`)
		w.must(w.Admin(), "rule.bind", `{"id":"`+rule+`","target_type":"object","target_id":"`+w.ids[1]+`"}`)
		if sealed {
			w.answer(w.users[0], op.Call{Op: "object.delete", Input: op.JSON(`{"id":"` + w.ids[2] + `"}`)})
			w.must(w.users[0], "object.purge", `{"id":"`+w.ids[2]+`"}`)
		}
		v := newestView(t, w.Solo)
		all := slices.Collect(objects.After(v, ""))
		for _, gap := range []int{1, 3, 15} {
			r := objects.NewReader(v)
			for i := 0; i < len(all); i += gap {
				id, _ := all[i].ID.Bytes()
				x, _ := objects.FindVersion(v, all[i].ID, all[i].Version)
				want, _, _ := x.Unmasked(v)
				h, ok := r.Header(id)
				if !ok || !reflect.DeepEqual(h, all[i]) {
					t.Fatalf("the header is %+v, want %+v", h, all[i])
				}
				if got := r.Unmasked(id, h); !bytes.Equal(got, want) || (got == nil) != (h.ErasedAt != 0) {
					t.Errorf("the content of %+v is %q, want %q", h, got, want)
				}
				if bound := rules.HasBound(r.View(), h.ID); bound != (string(h.ID) == w.ids[1]) {
					t.Errorf("HasBound is %v for %s", bound, h.ID)
				}
			}
			if h, ok := r.Header(search.ID{0xFF}); ok {
				t.Errorf("a missing object has the header %+v", h)
			}
			r.Close()
		}
	}
}

func TestPropertyOfATimeEqualsItsText(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		h := objects.Header{CreatedAt: state.Time(rapid.Int64Range(1, int64(state.MaxTime)).Draw(t, "time"))}
		if got, want := h.Property("created_at"), search.Text(h.CreatedAt.String()); !bytes.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	})
}

// BenchmarkReader reads sealed tickets from Badger's tables, with a Reader for each 1,000 and with point reads.
func BenchmarkReader(b *testing.B) {
	db, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := db.Close(); err != nil {
			b.Error(err)
		}
	})
	s := testkit.Bare(b, db)
	s.Seal()
	for first := 0; first < 30_000; first += 500 {
		var in portable.ImportInput
		for n := first; n < first+500; n++ {
			in.Items = append(in.Items, portable.ImportItem{Type: "ticket", Data: fmt.Appendf(nil, `{"n":%d,"text":"%0350d"}`, n, n)})
		}
		if _, err := portable.Import.Call(b.Context(), s.Admin(), in); err != nil {
			b.Fatal(err)
		}
	}
	if err := db.Flush(); err != nil {
		b.Fatal(err)
	}
	v := newestView(b, s)
	all := slices.Collect(objects.After(v, ""))
	for _, gap := range []int{1, 4, 10, 30} {
		var headers []*objects.Header
		for i := 0; i < len(all); i += gap {
			headers = append(headers, all[i])
		}
		measure := func(name string, read func(some []*objects.Header)) {
			b.Run(fmt.Sprintf("%s, 1 in %d", name, gap), func(b *testing.B) {
				for b.Loop() {
					for some := range slices.Chunk(headers, 1000) {
						read(some)
					}
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(headers)), "ns/object")
			})
		}
		measure("reader", func(some []*objects.Header) {
			r := objects.NewReader(v)
			defer r.Close()
			for _, stored := range some {
				id, _ := stored.ID.Bytes()
				if h, _ := r.Header(id); r.Unmasked(id, h) == nil || rules.HasBound(r.View(), h.ID) {
					b.Fatalf("%s has no content, or a rule", h.ID)
				}
			}
		})
		measure("point reads", func(some []*objects.Header) {
			for _, stored := range some {
				h, _ := objects.Find(v, stored.ID)
				x, _ := objects.FindVersion(v, h.ID, h.Version)
				if _, _, ok := x.Unmasked(v); !ok || rules.HasBound(v, h.ID) {
					b.Fatalf("%s has no content, or a rule", h.ID)
				}
			}
		})
	}
}

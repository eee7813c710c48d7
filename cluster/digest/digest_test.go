package digest

import (
	"bytes"
	"context"
	"fmt"
	"testing"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
)

func read(int) error { return nil }

// Neighboring spaces whose IDs have two bytes.
var (
	historicSpace = key.Declare(key.Space{ID: 0xE001, Layer: "objects", Name: "test_historic"})
	volatileSpace = key.Declare(key.Space{ID: 0xE002, Layer: "objects", Name: "test_volatile", Volatile: true})
)

// filled returns an engine with rows in historic and volatile spaces. odd may change a
// row before it is written; rows without a key are omitted.
func filled(t *testing.T, odd func(*storage.Write)) *memdb.DB {
	t.Helper()
	db := memdb.New()
	revision := uint64(0)
	put := func(space key.Space, i, version int) {
		revision++
		w := storage.Write{
			Key: append(key.New(space), fmt.Sprintf("%06d", i)...), Value: fmt.Appendf(nil, "value %d of %d", version, i), Volatile: space.Volatile,
		}
		if odd != nil {
			odd(&w)
		}
		c := storage.Commit{Revision: revision}
		if w.Key != nil {
			c.Writes = append(c.Writes, w)
		}
		if err := db.Apply(&storage.Batch{Commits: []storage.Commit{c}}); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 20_000 {
		put(key.Object, i, 1)
		if i%100 == 0 {
			put(key.Object, i, 2)
			put(key.Scope, i, 1)
			put(key.Idempotency, i, 1)
			put(historicSpace, i, 1)
			put(volatileSpace, i, 1)
		}
	}
	return db
}

// Each row changes one row of one replica. The ranges must lead to it.
func TestFirstDifference(t *testing.T) {
	base := filled(t, nil)
	revision := base.Published()
	want, err := Compute(t.Context(), base, revision, read)
	if err != nil || len(want) < 4 {
		t.Fatalf("%d ranges, %v", len(want), err)
	}
	odd := append(key.New(key.Object), "012300"...)
	for _, row := range []struct {
		name     string
		change   func(*storage.Write)
		how      string
		volatile bool
	}{
		{"nothing", nil, "", true},
		{"a value", func(w *storage.Write) {
			if bytes.Equal(w.Key, odd) {
				w.Value[0] ^= 1
			}
		}, "the row has another content than on the other nodes", false},
		{"an older version", func(w *storage.Write) {
			if bytes.Equal(w.Key, odd) && bytes.Contains(w.Value, []byte("value 1")) {
				w.Value[0] ^= 1
			}
		}, "the row has another content than on the other nodes", false},
		{"a row that is missing", func(w *storage.Write) {
			if bytes.Equal(w.Key, odd) {
				w.Key = nil
			}
		}, "the row is missing here", false},
		{"a tombstone", func(w *storage.Write) {
			if bytes.Equal(w.Key, odd) {
				w.Delete, w.Value = true, nil
			}
		}, "the row has another content than on the other nodes", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			db := filled(t, row.change)
			got, err := Compute(t.Context(), db, revision, read)
			if err != nil {
				t.Fatal(err)
			}
			after, differ := Differ(got, want, true)
			if differ != (row.how != "") || differ == bytes.Equal(Total(got, false), Total(want, false)) {
				t.Fatalf("differ is %v", differ)
			}
			if !differ {
				return
			}
			pages := func(db *memdb.DB) Pages {
				return func(ctx context.Context, after []byte) ([]Row, error) { return Rows(ctx, db, revision, after, 500) }
			}
			found, how, err := Locate(t.Context(), pages(db), pages(base), after)
			if err != nil || !bytes.Equal(found.Key, odd) || how != row.how {
				t.Errorf("found %s: %s, %v; want %s: %s", Name(found.Key), how, err, Name(odd), row.how)
			}
		})
	}
}

// counting is an engine that counts the versions that it returns.
type counting struct {
	*memdb.DB
	given int
}

func (c *counting) Dump(ctx context.Context, revision uint64, start []byte, fn func(storage.Version) error) error {
	return c.DB.Dump(ctx, revision, start, func(v storage.Version) error {
		c.given++
		return fn(v)
	})
}

// The cost of a page does not depend on the position of its first key.
func TestPagesAreReadOnce(t *testing.T) {
	db := &counting{DB: filled(t, nil)}
	rows, pages := 0, 0
	for after := []byte(nil); ; pages++ {
		page, err := Rows(t.Context(), db, db.Published(), after, 500)
		if err != nil {
			t.Fatal(err)
		}
		if len(page) == 0 {
			break
		}
		rows += len(page)
		after = page[len(page)-1].Key
	}
	// A page reads all versions of the key before it again, and the one behind it.
	if limit := rows + 4*pages; rows < 20_000 || db.given > limit {
		t.Errorf("%d versions were read for %d rows on %d pages, want %d at most", db.given, rows, pages, limit)
	}
}

func TestVolatileRangesAreApart(t *testing.T) {
	a := filled(t, nil)
	b := filled(t, func(w *storage.Write) {
		if w.Volatile {
			w.Value = []byte("other")
		}
	})
	ra, err := Compute(t.Context(), a, a.Published(), read)
	if err != nil {
		t.Fatal(err)
	}
	rb, err := Compute(t.Context(), b, b.Published(), read)
	if err != nil {
		t.Fatal(err)
	}
	if _, differ := Differ(ra, rb, false); differ || !bytes.Equal(Total(ra, false), Total(rb, false)) {
		t.Error("volatile rows count although they were not asked for")
	}
	if _, differ := Differ(ra, rb, true); !differ || bytes.Equal(Total(ra, true), Total(rb, true)) {
		t.Error("volatile rows do not count")
	}
}

func TestCount(t *testing.T) {
	for _, row := range []struct {
		name   string
		votes  string // a letter is the digest of a voter, a capital one the digest of a server without a vote
		voters int
		want   Verdict
		digest string
	}{
		{"all agree", "aaa", 3, Agreed, "a"},
		{"one is odd", "aba", 3, Agreed, "a"},
		{"the one that leads is odd", "baa", 3, Agreed, "a"},
		{"two of three answer and agree", "aa", 3, Agreed, "a"},
		{"two of three answer and differ", "ab", 3, Split, ""},
		{"all differ", "abc", 3, Split, ""},
		{"one answers", "a", 3, Unknown, ""},
		{"two of five agree", "aa", 5, Unknown, ""},
		{"two against two", "aabb", 4, Split, ""},
		{"those without a vote do not count", "aBB", 2, Unknown, ""},
		{"one without a vote is odd", "aaB", 2, Agreed, "a"},
	} {
		t.Run(row.name, func(t *testing.T) {
			var votes []Vote
			for i, c := range []byte(row.votes) {
				v := Vote{Server: fmt.Sprint(i), Voter: c >= 'a', Digest: string(bytes.ToLower([]byte{c}))}
				votes = append(votes, v)
			}
			if got, digest := Count(votes, row.voters); got != row.want || digest != row.digest {
				t.Errorf("verdict %v %q, want %v %q", got, digest, row.want, row.digest)
			}
		})
	}
}

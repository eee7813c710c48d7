package arch

import (
	"flag"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

var (
	update   = flag.Bool("update", false, "write words.txt anew")
	listed   = flag.String("words", "", "list the odd phrases of files whose path begins like this")
	measured = flag.String("tree", "../..", "module whose words are read, to compare projects; -v prints the rates")
)

// TestWords holds each area to the number of odd phrases that it had. Texts for users and
// the documentation may have twice as many in a thousand words as other projects on average:
// hashicorp/raft, hashicorp/raft-wal, hashicorp/memberlist, openfga and spicedb.
func TestWords(t *testing.T) {
	tree, err := Load(*measured)
	if err != nil {
		t.Fatal(err)
	}
	areas, err := tree.Words()
	if err != nil {
		t.Fatal(err)
	}
	sum := map[string]*Words{}
	for _, name := range slices.Sorted(maps.Keys(areas)) {
		w := areas[name]
		kind, _, _ := strings.Cut(name, " ")
		if sum[kind] == nil {
			sum[kind] = &Words{}
		}
		sum[kind].Count += w.Count
		sum[kind].Phrases = append(sum[kind].Phrases, w.Phrases...)
		t.Logf("%-20s %7d words, %5d odd phrases, %.2f in a thousand", name, w.Count, len(w.Phrases), w.PerThousand())
		for _, f := range w.Phrases {
			if *listed != "" && strings.HasPrefix(f.Path, *listed) {
				t.Logf("%s: %s", kind, f)
			}
		}
	}
	for kind, w := range sum {
		t.Logf("%-20s %7d words, %5d odd phrases, %.2f in a thousand", "all "+kind, w.Count, len(w.Phrases), w.PerThousand())
	}
	if *measured != "../.." {
		return
	}
	if *update {
		if err := os.WriteFile("words.txt", []byte(formatWords(areas)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	limits, err := parseWords(read(t, "words.txt"))
	if err != nil {
		t.Fatal(err)
	}
	for name, w := range areas {
		if len(w.Phrases) > limits[name] {
			t.Errorf("%s has %d odd phrases, and had %d; -words FOLDER lists them, words.go says what they are", name, len(w.Phrases), limits[name])
		}
	}
}

package feature_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
)

// gate is a declaration in gates.go.
type gate struct {
	name, comment string
	level         int
	// heading is the comment of its group.
	heading string
}

func readGates(t *testing.T) (gates []gate) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "gates.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}

	for _, d := range file.Decls {
		group := d.(*ast.GenDecl)
		for _, spec := range group.Specs {
			value := spec.(*ast.ValueSpec)
			name := value.Names[0].Name
			if value.Type == nil || types.ExprString(value.Type) != "Gate" {
				t.Fatalf("%s is not declared with the type Gate", name)
			}

			level, err := strconv.Atoi(types.ExprString(value.Values[0]))
			if err != nil {
				t.Fatalf("the level of %s is not a number: %v", name, err)
			}

			comment := strings.Join(strings.Fields(value.Doc.Text()), " ")
			gates = append(gates, gate{name: name, comment: comment, level: level, heading: group.Doc.Text()})
		}
	}

	if len(gates) == 0 {
		t.Fatal("gates.go has no gates")
	}

	return gates
}

func TestGatesAreOrderedByLevel(t *testing.T) {
	var previous gate
	for _, g := range readGates(t) {
		if g.level <= state.FirstFormat || g.level > state.Format {
			t.Errorf("%s has level %d, want %d to %d", g.name, g.level, state.FirstFormat+1, state.Format)
		}

		if want := "Feature level " + strconv.Itoa(g.level) + ".\n"; g.heading != want {
			t.Errorf("%s is in the group %q, want %q", g.name, g.heading, want)
		}

		if g.level < previous.level || (g.level == previous.level && g.name < previous.name) {
			t.Errorf("%s follows %s, want the order of levels and then of names", g.name, previous.name)
		}

		previous = g
	}
}

func TestGatesDescribeTheEarlierBehavior(t *testing.T) {
	for _, g := range readGates(t) {
		if !regexp.MustCompile(`^` + g.name + ` .+\. At earlier levels, .+\.$`).MatchString(g.comment) {
			t.Errorf("the comment of %s is %q, want \"%[1]s does this. At earlier levels, that happens.\"", g.name, g.comment)
		}
	}
}

func TestGatesAreUsed(t *testing.T) {
	use := regexp.MustCompile(`\bfeature\.(\w+)`)
	used := map[string]bool{}
	err := filepath.WalkDir("../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}

		text, err := os.ReadFile(path)
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(strings.TrimSpace(line), "//") {
				continue
			}

			for _, match := range use.FindAllStringSubmatch(line, -1) {
				used[match[1]] = true
			}
		}

		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	for _, g := range readGates(t) {
		if !used[g.name] {
			t.Errorf("no code outside of tests uses feature.%s; use it or delete it", g.name)
		}
	}
}

func TestEnabled(t *testing.T) {
	for level, want := range map[uint64]bool{1: false, 4: false, 5: true, 6: true} {
		tx := state.NewBatch(nil, state.Head{Format: level}, nil).Begin(1, nil)
		if got := feature.LastingGrants.Enabled(tx); got != want {
			t.Errorf("LastingGrants.Enabled in a transaction at level %d = %t, want %t", level, got, want)
		}
	}
}

type settings struct {
	Level uint64 `cbor:"1,keyasint"`
}

func (s *settings) FeatureLevel() uint64 { return s.Level }

var settingsTable = state.SettingsTable[settings]()

func setLevel(tx *state.Tx, level uint64) {
	tx.Head().Format = level
	settingsTable.Put(tx, &settings{Level: level})
}

func TestThePastHasTheLevelOfItsRevision(t *testing.T) {
	batch := state.NewBatch(nil, state.Head{Format: state.FirstFormat}, nil)
	for _, level := range []uint64{4, 5} {
		tx := batch.Begin(1, nil)
		setLevel(tx, level)
		tx.Keep()
	}

	tx := batch.Begin(1, nil)
	for revision, want := range []uint64{state.FirstFormat, 4, 5} {
		if got := tx.Past(uint64(revision)).FeatureLevel(); got != want {
			t.Errorf("revision %d has level %d, want %d", revision, got, want)
		}
	}
}

// The charges of the second computation are part of the work of logged commands.
func TestAWriteOfTheSettingsRepeatsComputationsWithGates(t *testing.T) {
	tx := state.NewBatch(nil, state.Head{Format: 5}, nil).Begin(1, nil)
	computed := 0
	ask := func() {
		state.OncePerCommand(tx, "question", func(v state.View) bool {
			computed++
			return feature.LastingGrants.Enabled(v)
		})
	}

	ask()
	ask()
	setLevel(tx, 5)
	ask()

	if computed != 2 {
		t.Errorf("two calls, a write of the settings and a third call computed the result %d times, want 2", computed)
	}
}

package core_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
)

// testdata/level1.txt lists the commands that every release supports; it never changes. A newer
// command in the log would stop older binaries, so it must declare the feature level that it
// requires.
func TestNewCommandsSayTheirLevel(t *testing.T) {
	b, err := os.ReadFile("testdata/level1.txt")
	if err != nil {
		t.Fatal(err)
	}
	first := strings.Fields(string(b))
	// Those that are proposed only where every member is known to know them.
	careful := []string{system.RaiseLevel.Name, audit.Begin.Name, audit.BeginCopy.Name, auth.RevokeAll.Name}
	for _, o := range core.NewCatalog().Operations() {
		early := o.Kind != op.KindCommand || slices.Contains(first, o.Name) || slices.Contains(careful, o.Name)
		switch {
		case early && o.Since != 1:
			t.Errorf("%s: %s existed at the first level", o.Source(), o.Name)
		case !early && o.Since < 2:
			t.Errorf("%s: %s is new; set Since: %d, the newest feature level", o.Source(), o.Name, system.Level)
		case o.Since > system.Level:
			t.Errorf("%s: %s requires a level that does not exist", o.Source(), o.Name)
		}
	}
}

// An input field that is newer than its command would stop binaries that do not know the schema, so
// it must declare the feature level that it requires.
func TestNewMembersSayTheirLevel(t *testing.T) {
	// Fields of the first levels, which every supported release knows.
	first := []string{"key.found level", "cluster.join_token node_id", "cluster.remove server_id", "cluster.transfer term"}
	for _, o := range core.NewCatalog().Operations() {
		for _, f := range o.Input.Fields {
			if o.Kind != op.KindCommand || f.Schema == 0 || f.Secret || slices.Contains(first, o.Name+" "+f.Name) {
				continue
			}
			if f.Since < 2 || f.Since > system.Level {
				t.Errorf("%s: %s of %s is new; set since=%d, the newest feature level", o.Source(), f.Name, o.Name, system.Level)
			}
		}
	}
}

// The cost and the relief and entry flags of a command affect how the log is applied.
// testdata/judged.txt contains the values of released binaries. Replicas with other values would
// diverge, so a line may change only with the feature level.
func TestWhatApplyReadsOfDeclarationsStays(t *testing.T) {
	b, err := os.ReadFile("testdata/judged.txt")
	if err != nil {
		t.Fatal(err)
	}
	known := strings.Split(strings.TrimSpace(string(b)), "\n")
	for _, o := range core.NewCatalog().Operations() {
		if o.Kind != op.KindCommand || o.Internal {
			continue
		}
		switch line := fmt.Sprintf("%s cost=%d relief=%v entry=%v", o.Name, o.Cost, o.Relief, o.Entry); {
		case slices.Contains(known, line):
		case *update && !strings.Contains("\n"+string(b), "\n"+o.Name+" "):
			known = append(known, line)
		default:
			t.Errorf("%s: testdata/judged.txt has no line %q; run go generate ./core if the command is new", o.Source(), line)
		}
	}
	if *update {
		if err := os.WriteFile("testdata/judged.txt", []byte(strings.Join(known, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// The rows of idempotency keys contain less for operations whose output can be rebuilt. If a later release added
// Rebuild to another operation, its nodes would store other bytes than nodes of this one.
func TestRebuiltOutputs(t *testing.T) {
	released := []string{"object.create", "object.update", "object.patch", "object.modify"} // since feature levels 6, 6, 7 and 12
	for _, o := range core.NewCatalog().Operations() {
		if listed := slices.Contains(released, o.Name); listed != (o.Rebuild != nil) {
			t.Errorf("%s: %s: Rebuild is set: %v, released: %v", o.Source(), o.Name, o.Rebuild != nil, listed)
		}
	}
}

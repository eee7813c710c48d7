package catalog_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/size"
)

// erasureSetup is one way to play a script, and to erase its subjects.
type erasureSetup struct {
	level uint64
	// plain writes plain content, which is sealed only before the first erasure.
	plain bool
	// inOrg moves Alice, Bob and their team into an organization, which owns their new objects and records.
	inOrg bool
	// ownersFirst erases owners before their members, agents and organizations, so that they need successors.
	ownersFirst bool
}

var erasureSetups = []erasureSetup{
	{level: 12},
	{level: system.Level, inOrg: true},
	{level: system.Level, plain: true, ownersFirst: true},
	{level: 12, plain: true, inOrg: true, ownersFirst: true},
}

// erasureScripts returns the scenarios of all commands, and the scripts of testdata/erasure.txt.
func erasureScripts(t *testing.T) (seed []step, scripts map[string][]step) {
	t.Helper()
	seed, all := ways(t)
	scripts = map[string][]step{}
	for _, w := range all {
		if steps := append(slices.Clone(w.before), w.call); !slices.ContainsFunc(steps, losesKeys) {
			scripts[w.name] = steps
		}
	}

	for title, lines := range sections(t, "testdata/erasure.txt") {
		var steps []step
		for _, line := range lines {
			var last, times int
			if _, err := fmt.Sscanf(line, "repeat the last %d lines %d times", &last, &times); err == nil {
				steps = append(steps, slices.Repeat(steps[len(steps)-last:], times)...)
			} else {
				steps = append(steps, parse(line))
			}
		}
		scripts[title] = steps
	}
	return seed, scripts
}

// losesKeys reports whether a step leaves a store that no keyring opens, or that has no administrator.
func losesKeys(x step) bool {
	return slices.Contains([]string{"key.announce", "key.abandon", "auth.begin_anew"}, x.op)
}

// amongStrangers are the scripts that fail if Alice and Bob are members of one organization.
var amongStrangers = []string{
	"a declined object", "offer.accept", "offer.decline", "notification.unsubscribe", "scope.add_members",
}

// initial returns the setup in which a script is played.
func (setup erasureSetup) initial(script string) erasureSetup {
	if strings.HasPrefix(script, "at level 5") {
		return erasureSetup{level: 5, plain: true, ownersFirst: setup.ownersFirst}
	}

	if strings.HasPrefix(script, "at the newest level") {
		setup.level = system.Level
	}

	if o, ok := catalog.Lookup(script); ok {
		setup.level = max(setup.level, o.Since)
	}

	setup.inOrg = setup.inOrg && !slices.Contains(amongStrangers, script)
	return setup
}

// Each script runs in a store of its own, in which all principals and organizations are then erased, so the subjects
// own whatever it has written. The store must verify afterwards. A script that is the first to fill a table is also
// verified while the erasures run, and in its backups and their restores.
//
// The full size does that in each setup. The small size plays only the scripts with a * in all of them.
func TestErasureOfEveryTable(t *testing.T) {
	size.Long(t)
	t.Parallel()
	seed, scripts := erasureScripts(t)
	reached := map[string]bool{}
	skipped := 0

	// Long scripts come first, so that few backups cover all tables.
	names := slices.Sorted(maps.Keys(scripts))
	slices.SortStableFunc(names, func(a, b string) int { return len(scripts[b]) - len(scripts[a]) })

	for i, setup := range erasureSetups {
		filled := map[string]bool{}
		for _, name := range names {
			starred := strings.HasSuffix(name, "*")
			if !starred && i >= size.Of(1, len(erasureSetups)) {
				continue
			}

			skipped++
			t.Run(fmt.Sprintf("%+v/%s", setup, name), func(t *testing.T) {
				skipped--
				s := newErasureStore(t, setup.initial(name), reached)
				s.play(seed, scripts[name])
				s.raiseTo(setup.level)

				known := len(filled)
				maps.Copy(filled, s.filledTables())
				if starred || len(filled) > known {
					s.eraseBetweenBackups()
					return
				}
				s.eachBatch = size.Of(false, true)
				s.eraseAll()
			})
		}
	}

	if skipped == 0 { // otherwise -run has selected a part
		checkErasureCoverage(t, reached)
	}
}

func checkErasureCoverage(t *testing.T, reached map[string]bool) {
	t.Helper()
	const fix = "add a scenario, or a script in testdata/erasure.txt"
	for _, table := range state.Tables() {
		if name := tableName(table); !reached["filled "+name] {
			t.Errorf("the table %s is empty in all backups; %s", name, fix)
		}
	}

	for _, table := range personal.Tables(state.NewView(nil, catalog.Wiring())) {
		if name := table.Space().Name; !reached["erased "+name] {
			t.Errorf("no erased subject owns a row of %s; %s", name, fix)
		}
	}

	for _, kind := range []string{"organization", "user", "service", "team", "plugin"} {
		if !reached["subject "+kind] {
			t.Errorf("no subject of the kind %s was erased; %s", kind, fix)
		}
	}
}

// tableName includes the type of the rows, because tables can share a key space.
func tableName(table state.AnyTable) string {
	return fmt.Sprintf("%s (%s)", table.Space().Name, table.RowType())
}

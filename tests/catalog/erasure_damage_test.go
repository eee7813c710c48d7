package catalog_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/testkit"
)

// erasedStore plays a script of testdata/erasure.txt, and erases all subjects.
func erasedStore(t *testing.T, level uint64, script string, eachBatch bool) *erasureStore {
	t.Helper()
	seed, scripts := erasureScripts(t)
	s := newErasureStore(t, erasureSetup{level: level}, map[string]bool{})
	s.eachBatch = eachBatch
	s.play(seed, scripts[script])
	s.eraseAll()
	return s
}

// damageOf changes the first version of a row for which change returns true.
func damageOf[R any](space key.Space, change func(*R) bool) *tampering {
	x := &tampering{space: space}
	x.row, x.change = as(change)
	return x
}

const (
	copiesScript      = "copies that were received, updated, withdrawn and restored *"
	sharedTextsScript = "texts that two tables share *"
)

func TestErasureRecordsTheDeletionOfCopies(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64]int{12: 0, system.Level: 3} {
		s := erasedStore(t, level, copiesScript, false)
		s.raiseTo(system.Level)
		s.Verify()

		got := 0
		for _, item := range s.Call(s.Admin(), "audit.entries", `{"action":"delete"}`)["items"].([]any) {
			if e := item.(map[string]any); e["operation"] == "erasure.step" && e["target_type"] == "order" {
				got++
			}
		}
		if got != want {
			t.Errorf("at level %d, the erasure has recorded the deletion of %d copies, want %d", level, got, want)
		}
	}
}

func TestDamageInThePastOfErasedCopiesIsFound(t *testing.T) {
	t.Parallel()
	header := func(lifecycle string, change func(*objects.Header)) *tampering {
		return damageOf(key.Object, func(h *objects.Header) bool {
			selected := h.IsImport() && h.ErasedAt == 0 && h.Lifecycle == lifecycle
			change(h)
			return selected
		})
	}

	for name, damage := range map[string]*tampering{
		"another owner":       header(objects.Active, func(h *objects.Header) { h.OwnerID = "bob" }),
		"another type":        header(objects.Active, func(h *objects.Header) { h.Type = "note" }),
		"no organization":     header(objects.Active, func(h *objects.Header) { h.OrgID = "" }),
		"an unknown status":   header(objects.Active, func(h *objects.Header) { h.Lifecycle = "forged" }),
		"a missed withdrawal": header(objects.Tombstoned, func(h *objects.Header) { h.Lifecycle = objects.Active }),
		"another commitment": damageOf(key.ObjectVersion, func(x *objects.Version) bool {
			x.Commitment[0]++
			return x.Origin == objects.OriginImport
		}),
	} {
		for _, level := range []uint64{12, system.Level} {
			t.Run(fmt.Sprint(name, " at level ", level), func(t *testing.T) {
				s := erasedStore(t, level, copiesScript, false)
				rewrite(t, s.Engine, damage)

				report := testkit.Do(t, s.Admin(), audit.Verify.Call, audit.VerifyInput{Bodies: true})
				if report.Valid || report.Reason != chain.Before {
					t.Errorf("the verification returns %+v, want the reason %q", report, chain.Before)
				}
			})
		}
	}
}

// The checks accept only the changes of an erasure. A text must be gone from both rows in the end.
func TestDamageInErasedRowsIsFound(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, script, check string
		damage              *tampering
	}{
		{
			"a copy that is deleted but not purged", copiesScript, "connector_integrity",
			damageOf(key.Object, func(h *objects.Header) bool {
				purged := h.ErasedAt != 0
				h.ErasedAt = 0
				return purged && h.IsImport()
			}),
		},
		{
			"a copy without a receipt", copiesScript, "connector_integrity",
			damageOf(key.ConnectorImport, func(i *exchange.Import) bool { i.Receipt = 1; return true }),
		},
		{
			"the name of an environment", sharedTextsScript, "environment_integrity",
			damageOf(environments.Space, func(e *environments.Environment) bool { e.Name = "left"; return true }),
		},
		{
			"the description of a contract", sharedTextsScript, "contract_integrity",
			damageOf(key.ContractVersion, func(x *contract.Contract) bool {
				x.Description = "left"
				return x.Version == 2
			}),
		},
		{
			"the reason of a move", sharedTextsScript, "pipeline_integrity",
			damageOf(flow.Spaces()[2], func(x *flow.ObjectStage) bool { x.Reason = "left"; return x.Number == 2 }),
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := erasedStore(t, 12, c.script, true)
			rewrite(t, s.Engine, c.damage)

			if r := testkit.Checks(t, s.Admin(), c.check)[0]; r.Found == 0 {
				t.Errorf("the check %s returns %+v, want a violation", c.check, r)
			}
		})
	}
}

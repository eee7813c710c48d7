package compliance_test

import (
	"testing"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/testkit"
)

func TestDamagedContractsAreFound(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(s *store, second *contract.Contract){
		"a gap":                func(s *store, c *contract.Contract) { s.put(state.Key(key.ContractVersion, c.ID, uint64(2)), nil) },
		"a missing version":    func(s *store, c *contract.Contract) { s.put(state.Key(key.ContractVersion, c.ID, uint64(3)), nil) },
		"an outdated contract": func(s *store, c *contract.Contract) { s.put(state.Key(key.Contract, "", c.Type), c) },
		"a schema that changed": func(s *store, c *contract.Contract) {
			c.Schema = op.Value(`{}`)
			s.put(state.Key(key.ContractVersion, c.ID, c.Version), c)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := &store{Solo: testkit.New(t), t: t}
			testkit.Do(t, s.Admin(), contract.Set.Call, contract.SetInput{Type: "invoice", Schema: op.Value(`true`)})
			id := testkit.Do(t, s.Admin(), contract.Set.Call, contract.SetInput{Type: "invoice", Schema: op.Value(`false`)}).ID
			testkit.Do(t, s.Admin(), contract.Archive.Call, contract.ArchiveInput{Type: "invoice"})
			second, _ := contract.FindVersion(s.view(), id, 2)
			damage(s, second)
			for _, r := range s.inParts(1000) {
				if r.Check == "contract_integrity" && r.Outcome != compliance.Failed {
					t.Errorf("%+v", r)
				}
			}
		})
	}
}

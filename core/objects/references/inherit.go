package references

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/backfill"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// grantBuild is the Work for the grants and the reference with inherit of a type.
type grantBuild struct{ *grants.Build }

func (grantBuild) Tenant() urn.ID { return "" }

func (b grantBuild) Plan(v *op.View) (BuildInput, error) {
	step, contractID, err := b.Build.Plan(v, admitsInherited)

	return BuildInput{ContractID: contractID, Version: b.Version, Grants: step}, err
}

// admitsInherited is a grants.Admits.
func admitsInherited(walk *backfill.Walk, h *objects.Header, id urn.ID) bool {
	target, ok := objects.Find(walk.View, id)
	declared, inherits := grants.Reference(walk.View, h.Type)
	if !ok || !inherits {
		return false
	}

	p := &planner{declared: declared, walk: walk}

	return p.couldBeSet(h, target, &history{planner: p, object: h, current: []urn.ID{id}})
}

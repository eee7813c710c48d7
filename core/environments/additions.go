package environments

import (
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The scope of an environment has its members and its objects.
var (
	_ = op.Declare(Ops, op.Additions{Entity: Entity, Reason: relation.MembersOfOthers, Find: func(s *op.AdditionSearch, id urn.ID) bool {
		return tenancy.HasMembersOfOthers(s, objects.HomeOf(id))
	}})
	_ = op.Declare(Ops, op.Additions{Entity: Entity, Reason: objects.ObjectsOfOthers, Find: func(s *op.AdditionSearch, id urn.ID) bool {
		home := objects.HomeOf(id)
		return tenancy.HasObjectsOfOthers(s, home) || id.IsBranch() && objects.OwnsWorkOfOthers(s, objects.DraftHolder(home), "")
	}})
)

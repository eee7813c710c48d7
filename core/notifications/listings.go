package notifications

import (
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

var _ = NewBuiltIn(BuiltIn{
	Name: "listing.yanked", Since: feature.Marketplace, EventType: "listing.yanked", Topic: "plugins",
	Entity: marketplace.Entity, Action: marketplace.ActionYank,
	Title: "A version of an installed plugin was yanked",
	Body: "The publisher has withdrawn a version of the listing {{target_id}}. Your plugins with that version run unchanged.\n\n" +
		"To see the reason: weir plugin list, then weir plugin get NAME",
	Recipients: managersOfYanked,
})

// managersOfYanked returns the managers of the plugins that have a yanked version.
func managersOfYanked(v *op.View, e *events.Event) (managers []urn.ID) {
	seen := map[urn.ID]bool{}
	for p := range marketplace.Affected(v, e.TargetID, e.Fact(marketplace.FactNumber)) {
		if seen[p.OrgID] {
			continue
		}
		seen[p.OrgID] = true
		if p.OrgID == "" {
			managers = append(managers, identity.Admins(v)...)
			continue
		}
		for m := range tenancy.Owners(v, p.OrgID) {
			managers = append(managers, m.PrincipalID)
		}
	}
	return slicesx.SortUnique(managers)
}

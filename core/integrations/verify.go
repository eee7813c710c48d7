package integrations

import (
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

// Verify compares a plugin with its manifest, its principal, its module and the hooks that are in effect. It returns the
// difference, which is empty if there is none.
func Verify(v *op.View, p *Row) (problem string) {
	principal, ok := identity.Find(v, p.PrincipalID())
	switch {
	case !ok || principal.PluginID != p.ID || principal.OrgID != p.OrgID || len(principal.Permissions)+len(principal.Assigned) > 0:
		return "its principal is missing, belongs to another organization, or has cluster permissions"
	case p.Status == Uninstalled && principal.Lifecycle != identity.Archived:
		return "it is uninstalled, but its principal is not archived"
	case slices.ContainsFunc(p.Grants, requests(p.Manifest.Requested()).lacks):
		return "it has a grant that its manifest does not ask for"
	}
	if now, _ := Find(v.Now, p.ID); now.Version != p.Version { // the other rows have no history
		return ""
	}
	if _, kept := objects.WrappedKey(v.Now, p.Ref); kept != (p.Ref != "") || kept && p.Status == Uninstalled {
		return "the key of its module does not match its status"
	}
	var want, got []hookedRow
	if h, ok := p.hooked(); ok {
		want = append(want, h)
	}
	if t, ok := hookTables.Get(v.Now, hookKey(p.OrgID)); ok {
		if i := slices.IndexFunc(t.Plugins, func(h hookedRow) bool { return h.ID == p.ID }); i >= 0 {
			got = t.Plugins[i : i+1]
		}
	}
	if !reflect.DeepEqual(want, got) {
		return "the before-hooks in effect differ from its grants"
	}
	return ""
}

package temporal

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// RightChange is an access right or a setting that a rollback changes. Results are stored, so its
// texts must not change without a new feature level.
type RightChange struct {
	Entity     string `json:"entity" doc:"the type of the changed entity"`
	HolderID   urn.ID `json:"holder_id,omitempty" doc:"the principal or scope that has the right"`
	Before     string `json:"before" doc:"the current role, level, relation or status; none if it grants nothing"`
	After      string `json:"after" doc:"the same after the rollback; changed for a rule or setting that gets other values"`
	ResourceID urn.ID `json:"resource_id,omitempty" doc:"the object, scope or group that the right applies to"`
	TargetID   urn.ID `json:"target_id" doc:"the ID of the changed entity"`
}

const noRight = "none"

// grant is the right that an entity gives in one state.
type grant struct {
	holder, resource urn.ID
	right            string
	// opaque marks rules and settings. Their content can be large or secret, so it is not described,
	// and every change of it is reported.
	opaque bool
}

// grantIn returns the right that an existing entity gives.
func (t target) grantIn(v state.View) grant {
	if t.entity.Name == op.EntityObject {
		if h, ok := objects.Find(v, t.id); ok {
			return grant{holder: h.OwnerID, resource: h.ID, right: "owner"} // also while it is deleted
		}
	}
	k, _ := t.entity.Load(v, t.id)
	var g grant
	switch s := k.State.(type) {
	case tenancy.Scope:
		g = grant{resource: s.ID, right: s.Status + describePublic(s.Public)}
	case *tenancy.Membership:
		g = grant{holder: s.PrincipalID, resource: s.ScopeID, right: roleOf(v, s)}
	case *tenancy.Projection:
		g = grant{holder: s.ScopeID, resource: s.ObjectID, right: s.Level.String() + describePublic(tenancy.PublicOf(v, s.ScopeID))}
	case *tuple.Row:
		g = grant{holder: s.SubjectID, resource: s.ObjectID, right: s.Relation}
	case *relation.Relationship:
		g = grant{holder: s.ChildID, resource: s.ParentID, right: s.Label}
	case *org.Auditor:
		g = grant{holder: s.UsrID, resource: s.OrgID, right: "auditor"}
	case *identity.Principal:
		g = grant{holder: s.ID, right: permissionsOf(s)}
	default:
		g = grant{resource: cmp.Or(k.ObjectID, k.ScopeID), right: "active", opaque: true}
	}
	if k.Ended {
		g.right = noRight
	}
	return g
}

// describePublic returns the end of the description of a public scope, or of a share into it.
func describePublic(p *tenancy.Public) string {
	switch {
	case p == nil:
		return ""
	case p.Share != "":
		return ", read by " + string(p.Read) + ", shared into by " + string(p.Share)
	}
	return ", read by " + string(p.Read)
}

// roleOf describes a membership. In an organization, the newest row of the member counts.
func roleOf(v state.View, m *tenancy.Membership) string {
	if scope, _ := tenancy.Find(v, m.ScopeID); scope.Kind == tenancy.KindOrg {
		m = tenancy.Held(v, m.ScopeID, m.PrincipalID)[0]
	}
	text := withExpiry(string(m.Role), m.ExpiresAt)
	if m.Status != tenancy.StatusActive {
		text += ", " + m.Status
	}
	if m.Extends {
		text += ", with members"
	}
	return text
}

// permissionsOf describes the status, the cluster permissions and the roles of a principal.
func permissionsOf(p *identity.Principal) string {
	parts := append([]string{p.Lifecycle}, slicesx.Strings(p.Permissions)...)
	for _, a := range p.Assigned {
		parts = append(parts, withExpiry("role "+a.Role, a.ExpiresAt))
	}
	return strings.Join(parts, ", ")
}

func withExpiry(right string, at state.Time) string {
	if at == 0 {
		return right
	}
	return right + " until " + at.String()
}

// rightChanges returns the differences between two grants of a changed entity.
func (t target) rightChanges(before, after grant) []RightChange {
	change := func(holder urn.ID, from, to string) RightChange {
		return RightChange{Entity: t.entity.Name, HolderID: holder, Before: from, After: to, ResourceID: after.resource, TargetID: t.id}
	}
	switch {
	case before.holder != after.holder:
		return []RightChange{change(before.holder, before.right, noRight), change(after.holder, noRight, after.right)}
	case before.right != after.right:
		return []RightChange{change(after.holder, before.right, after.right)}
	case after.opaque:
		return []RightChange{change(after.holder, before.right, "changed")}
	}
	return nil
}

package op

import (
	"cmp"
	"reflect"
	"strings"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/urn"
)

// Personal is the value of Trace.OrgID in calls about things that belong to no organization.
const Personal urn.ID = "none"

// OrgID returns the organization to which the credential or the header Weir-Org restricts the call:
// other things do not exist for it. It is Personal for things without an organization, and empty
// without a restriction.
func (v *View) OrgID() urn.ID { return cmp.Or(v.Caller.OrgID, v.Trace.OrgID) }

// InOrg reports whether a target is within the organization to which the call is restricted. Access
// decisions check it too; use it if something else allows the action, such as a cluster permission.
//
// Objects and scopes have an organization, and other entities the organization of their object or scope. All the
// rest is cluster-wide: the header does not hide it, but a key of an organization does not reach it.
func (v *View) InOrg(target Target) bool {
	switch {
	case v.OrgID() == "":
		return true
	case target.ID == "":
		return v.Caller.OrgID == ""
	case target.Entity == EntityObject || target.Entity == EntityScope:
		return v.Authorizer.InOrg(v.Now, target, v.OrgID())
	case target.Entity == EntityCredential:
		return v.Caller.OrgID == "" || v.Authorizer.InOrg(v.Now, target, v.Caller.OrgID)
	}
	return v.InOrg(v.parentOf(target))
}

// parentOf returns the scope of an entity, or else the entity that grants the rights to it. It returns
// the zero Target if there is neither.
func (v *View) parentOf(target Target) Target {
	e, ok := v.Catalog.Entity(target.Entity)
	if !ok {
		return Target{}
	}
	id, f := e.ParseID(string(target.ID))
	if f != nil {
		return Target{}
	}
	if k, _ := e.Load(v.Now, id); k.ScopeID != "" {
		return Scope(k.ScopeID)
	}
	see, _ := e.Rights(v.Now, id)
	for _, right := range see {
		if t := right.Target; t.ID != "" && t.Entity != EntityPrincipal && t.Entity != target.Entity {
			return t
		}
	}
	return Target{}
}

// RequireClusterWide returns an *AccessDenied if the caller uses a key of an organization.
func (v *View) RequireClusterWide(action string) error {
	return v.request(action, None, Target{}).demand(Decision{Allowed: v.Caller.OrgID == "", Visible: true, ClusterWide: true})
}

// OrgOfNew returns the organization of a record that the command creates for its caller: the one
// that the credential, the path or the header names, else the organization of the caller's only membership.
func (tx *Tx) OrgOfNew() (urn.ID, error) {
	if !feature.OrgObjects.Enabled(tx) {
		return "", nil
	}
	org, f := tx.Authorizer.OrgOfNew(tx, tx.Caller.ID, cmp.Or(tx.Caller.OrgID, tx.path, tx.Trace.OrgID), tx.Time())
	if f != nil {
		return "", f
	}
	if tx.Caller.Agent == nil { // saves other creates the view
		return org, nil
	}
	return org, tx.View().RequireAccepted("create", org)
}

// Belongs reports whether a principal is a member of an organization.
func (tx *Tx) Belongs(principal, org urn.ID) bool {
	return tx.Authorizer.Belongs(tx, principal, org, tx.Time())
}

// authorizeInOrg is authorize for calls that can be restricted to an organization. An operation below
// /v1/orgs/{id} decides itself who may call it.
func authorizeInOrg(o *Operation, v View, in any) *Decision {
	if o.scopeOfNew != nil {
		v.Trace.OrgID = cmp.Or(v.Trace.OrgID, v.orgSelectedBy(o.scopeOfNew(in)))
	}

	named := v.OrgID()
	if named == "" || v.Caller.ID == "" || v.Caller.ID == System || v.Caller.AllData {
		return authorize(o, v, in)
	}
	switch path := orgInPath(o, in); {
	case path != "" && path != named, v.Trace.OrgID != "" && v.Trace.OrgID != named:
		return &Decision{Visible: true, OrgConflict: true}
	case path == "" && named != Personal && !v.Authorizer.Belongs(v.Now, v.Caller.ID, named, v.Time) && (o.rule.always == nil || !o.rule.exempts(v, in)):
		return &Decision{}
	case v.Caller.OrgID != "" && clusterWide(o) && o.rule.decideSpecial(v, in) == nil:
		return &Decision{Visible: true, ClusterWide: true}
	}
	// The target is checked last, so that other reasons for a denial do not reveal whether it exists.
	d := authorize(o, v, in)
	if d.ByPermission && !v.InOrg(TargetOf(o, in)) {
		return &Decision{}
	}
	return d
}

// clusterWide reports whether keys of an organization cannot call the operation. They could otherwise
// change the cluster or the account of their principal, or obtain an unrestricted credential.
func clusterWide(o *Operation) bool {
	return o.rule.kind == ruleHolds || !o.inOrgs && (o.Kind == KindCommand || o.credentials)
}

// orgInPath returns the organization that the path /v1/orgs/{id}/... of a call names; empty if the
// path has another form.
func orgInPath(o *Operation, in any) urn.ID {
	rest, ok := strings.CutPrefix(o.Path, "/v1/orgs/{")
	if !ok || in == nil {
		return ""
	}
	name, _, _ := strings.Cut(rest, "}")
	f, ok := o.Input.Field(name)
	if !ok {
		return ""
	}
	return urn.ID(reflect.ValueOf(in).FieldByIndex(f.index).String())
}

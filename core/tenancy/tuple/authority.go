package tuple

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Permissions to write relationships of all objects, and to query them.
var (
	writers = []op.Permission{op.WriteTuples, op.ActAsHost}
	readers = []op.Permission{op.WriteTuples, op.ActAsHost, op.ReadAudit, op.Administer}
)

// party is a principal whose current rights on an object are checked.
type party struct {
	v     *op.View
	id    urn.ID
	holds func(op.Permission) bool
	// asks is set for queries, which use search instead of ask.
	asks bool
}

func callerOf(v *op.View) *party { return &party{v: v, id: v.Caller.ID, holds: v.Caller.Holds} }

// partyOf returns an active principal. If its agent makes the call, it has no cluster permissions.
func partyOf(v *op.View, id urn.ID) (*party, bool) {
	if v.Caller.AgentOf(id) != "" {
		return callerOf(v), true
	}
	p, ok := identity.Find(v.Now, id)
	if !ok || p.Lifecycle != identity.Active {
		return nil, false
	}
	return &party{v: v, id: id, holds: func(wanted op.Permission) bool { return p.Holds(v.Now, v.Time, wanted) }}, true
}

// checkCreate returns an error if the party cannot create a relationship.
func (p *party) checkCreate(k Key) error {
	if k.managed() {
		return errManaged()
	}
	if f := CheckOutside(p.v, k.Object); f != nil {
		return f
	}
	if err := p.checkWrite("tuple_create", k.Object); err != nil {
		return err
	}
	if f := checkExists(p.v, k); f != nil {
		return f
	}
	if f := cmp.Or(identity.CheckReceiver(p.v.Now, k.Subject), p.checkGrantee(k)); f != nil {
		return f
	}
	if kind(k.Object) == urn.PrefixObject {
		if f := tenancy.CheckObjectOpen(p.v.Now, k.Object); f != nil {
			return f
		}
		if p.id == p.v.Caller.ID {
			if err := p.v.RequireUnredacted("tuple_create", k.Object); err != nil {
				return err
			}
		}
	}
	return p.checkSharing(k.Object, k.Relation)
}

// checkSharing applies the rules against sharing to a role that the party gives on an object. They do not apply if it grants by a
// cluster permission, as an application does.
func (p *party) checkSharing(object urn.ID, relation string) error {
	if kind(object) != urn.PrefixObject || LevelOf(relation) == op.None || slices.ContainsFunc(writers, p.holds) {
		return nil
	}
	return p.v.CheckEffectOf(p.id, "projection", op.Admin, op.Object(object))
}

// checkGrantee returns a fault if the subject is a team or service account of an organization that the object is not part of.
// Objects of the application have no organization, so the party must manage the subject's organization.
func (p *party) checkGrantee(k Key) *fault.Fault {
	own := identity.OrgOf(p.v.Now, k.Subject)
	if own == "" {
		return identity.CheckPluginManager(p.v, k.Subject, op.NotFound())
	}
	org := orgOf(p.v.Now, k.Object)
	manages := op.Request{Principal: p.id, Action: "tuple_create", Target: op.Scope(own), Need: op.Admin, Time: p.v.Time}
	if !urn.IsKnownPrefix(kind(k.Object)) && p.v.Authorizer.Decide(p.v.Now, manages).Allowed {
		org = own
	}
	return identity.CheckGrantee(p.v, k.Subject, org, op.NotFound())
}

// checkWrite is checkManage for stored relationships. They outlast the right to create them, so
// admin on an object that comes only from sharing it into a scope is not enough.
func (p *party) checkWrite(action string, object urn.ID) error {
	if err := p.checkManage(action, object, writers); err != nil {
		return err
	}
	h, kept := objects.Find(p.v.Now, object)
	if !kept || kind(object) != urn.PrefixObject || h.OwnerID == p.id || slices.ContainsFunc(writers, p.holds) || p.isManager(object) {
		return nil
	}
	return &op.AccessDenied{Fault: denied(), Action: action, Target: ruleTarget(object), Decision: op.Decision{Visible: true}}
}

// checkManage returns an error unless the party holds one of the permissions, or is owner or
// admin of the object. If the party cannot see the object, the error is not-found.
func (p *party) checkManage(action string, object urn.ID, permissions []op.Permission) error {
	t := ruleTarget(object)
	if !slices.ContainsFunc(permissions, p.holds) && p.ignores(object) {
		return op.DeniedAsNotFound(action, t, op.Decision{})
	}
	r := op.Request{Principal: p.id, Action: action, Target: t, Need: op.Admin, Time: p.v.Time, Environment: p.v.Trace.EnvironmentID}
	r.Agent, r.OrgID, r.OrgKey = p.v.Caller.AgentOf(p.id), p.v.OrgID(), p.v.Caller.OrgID != ""
	d := op.Decision{Visible: true}
	var f *fault.Fault
	if (slices.ContainsFunc(permissions, p.holds) || p.isManager(object)) && !isImport(p.v.Now, object) {
		rule, denies := p.v.Authorizer.DeniedByRule(p.v.Now, r)
		if !denies {
			return nil
		}
		d.DeniedBy = rule
		f = d.Fault(op.None)
	} else {
		if _, ok := target(object); ok {
			d = p.v.Authorizer.Decide(p.v.Now, r)
		}
		if d.Allowed || d.Frozen { // grants remain and can be revoked; creating one checks the organization
			return nil
		}
		f = d.Fault(op.None)
		if d.Visible && d.DeniedBy == "" && d.Imported == nil {
			f = denied()
		}
	}
	return &op.AccessDenied{Fault: f, Action: action, Target: t, Decision: d}
}

// ignores reports whether the party is the caller, and has access to an object only by offers that it has blocked or that its list omits.
func (p *party) ignores(object urn.ID) bool {
	t, ok := target(object)
	if !ok || p.id != p.v.Caller.ID {
		return false
	}
	return (p.v.OmitsOffers() || consent.HasBlocks(p.v.Now, p.id)) && p.v.IgnoresAccess(t)
}

// isImport reports whether an ID identifies an import, which no permission can manage.
func isImport(v state.View, id urn.ID) bool {
	if kind(id) != urn.PrefixObject {
		return false
	}
	h, ok := objects.Find(v, id)
	return ok && h.IsImport()
}

// denied returns the error for a party without the required rights.
func denied() *fault.Fault {
	return fault.New(fault.PermissionDenied, "this requires the relation owner or admin to the object, or a permission in the cluster")
}

// isManager reports whether a relationship makes the party owner or admin of an object. For
// types of the application, the rules of the type apply; for built-in types, only direct
// relationships do. An evaluation that exceeds a limit returns false, and so do principals
// whose ID was chosen by a caller.
func (p *party) isManager(object urn.ID) bool {
	if !isPrincipal(p.id) || !InOrg(p.v, object) {
		return false
	}
	e, ours := evaluate(p.v.Now, p.v.Time, p.id), urn.IsKnownPrefix(kind(object))
	find := e.ask
	if p.asks {
		find = e.search
	}
	return slices.ContainsFunc([]tenancy.Role{tenancy.Owner, tenancy.Admin}, func(role tenancy.Role) bool {
		if ours {
			_, ok := Holds(p.v.Now, Key{p.id, string(role), object}, p.v.Time)
			return ok
		}
		_, ok, f := find(object, string(role))
		return ok && f == nil
	})
}

// checkQuery returns an error if the caller cannot query the relationships of a subject, of an
// object, or between both. Rules on the object do not apply to callers with one of the reader
// permissions, so that they can find out what a rule denies.
func checkQuery(v *op.View, action string, subject, object urn.ID) error {
	if subject == v.Caller.ID {
		return nil
	}
	p := callerOf(v)
	p.asks = true
	switch {
	case slices.ContainsFunc(readers, p.holds):
		return nil
	case object != "":
		return p.checkManage(action, object, nil)
	}
	d := v.Authorizer.Decide(v.Now, op.Request{
		Principal: p.id, Agent: v.Caller.AgentOf(p.id), Action: "read", Target: ruleTarget(subject), Need: op.Read,
		Time: v.Time, OrgID: v.OrgID(), OrgKey: v.Caller.OrgID != "",
	})
	if _, ok := target(subject); ok && !d.Visible {
		return &op.AccessDenied{Fault: op.NotFound(), Action: action, Target: ruleTarget(subject), Decision: d}
	}
	d = op.Decision{Visible: true}
	return &op.AccessDenied{
		Fault:  fault.New(fault.PermissionDenied, "the relation tuples of a subject are visible only to the subject and to principals with a permission in the cluster"),
		Action: action, Target: ruleTarget(subject), Decision: d,
	}
}

// InOrg reports whether the object of a relationship is within the organization of the call. Objects of
// the application are cluster-wide.
func InOrg(v *op.View, object urn.ID) bool {
	if v.OrgID() == "" {
		return true
	}
	var t op.Target
	if e, ok := v.Catalog.EntityOf(string(object)); ok {
		t = op.Target{Entity: e.Name, ID: object}
	}
	return v.InOrg(t)
}

// inOrg reports whether a relationship is within the organization of the call. Its subject can be any
// principal.
func (k Key) inOrg(v *op.View) bool {
	return InOrg(v, k.Object) && (k.Subject == "" || isPrincipal(k.Subject) || InOrg(v, k.Subject))
}

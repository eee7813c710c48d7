package op

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Entities that access decisions are made about.
const (
	EntityObject     = "object"
	EntityScope      = "scope"
	EntityPrincipal  = "principal"
	EntityCredential = "credential"
)

// Target identifies what an operation acts on. A target without an ID does not exist yet.
type Target struct {
	Entity string
	ID     urn.ID
	// Type is the object type; set only for an object that does not exist yet, for a file that is purged with its object, or for a
	// secret that is used in a scope. Rules then do not look up the object.
	Type string
	// HomeID is the scope of the object's environment. It counts only together with Type.
	HomeID urn.ID
	// OrgID is the organization of an object that is created or purged, which needs no role in a scope. Its rules with the
	// reach organization then apply, and for Request.Effect also the others that are bound to it and name the action.
	OrgID urn.ID
	// File makes the target any file of the object that has no rules of its own.
	File bool
}

// Object returns the target for an existing object.
func Object(id urn.ID) Target { return Target{Entity: EntityObject, ID: id} }

// NewObject returns the target for an object of a type that is about to be created.
func NewObject(typ string) Target { return Target{Entity: EntityObject, Type: typ} }

// FileOf returns the target for a new file of an object, or for all of its files.
func FileOf(parent urn.ID) Target { return Target{Entity: EntityObject, ID: parent, File: true} }

// Scope returns the target for a scope.
func Scope(id urn.ID) Target { return Target{Entity: EntityScope, ID: id} }

// Principal returns the target for a principal.
func Principal(id urn.ID) Target { return Target{Entity: EntityPrincipal, ID: id} }

// Credential returns the target for a credential.
func Credential(id urn.ID) Target { return Target{Entity: EntityCredential, ID: id} }

// Request asks whether a principal may perform an action on a target.
type Request struct {
	Principal urn.ID
	// Agent is the agent that acts for Principal, if any. Cluster permissions then do not count, and rules apply to both.
	Agent  urn.ID
	Action string
	Target Target
	Need   Level
	// Time decides which memberships, shares and other grants have expired.
	Time state.Time
	// Past must be set for a decision in an earlier revision. Leases have no history, so it uses
	// their recorded ends.
	Past bool
	// Environment is the environment that the caller declares; empty if none.
	Environment urn.ID
	// OrgID restricts the request to things of one organization: no others exist for it. See
	// View.OrgID.
	OrgID urn.ID
	// OrgKey is set if the credential restricts the request. Only members of OrgID are then visible.
	OrgKey bool
	// Explain also returns the paths that do not grant access, with the reasons.
	Explain bool
	// Brief lets the decision omit reasons for read access that change nothing else in it. An object has one for each
	// membership below the scope that it is shared into, and a principal for each common scope.
	Brief bool
	// Effect reports that Action is an effect of a call with another action; see View.CheckEffect.
	Effect bool
	// Blocks leaves out the offers of the givers that Principal has blocked. Only its own calls set it, so that no other principal learns of a block.
	Blocks bool
	// OmitsOffers leaves out all offers; see View.OmitsOffers.
	OmitsOffers bool
	// OmitsInherited leaves out the access that references with inherit give.
	OmitsInherited bool
	// OmitsGranted leaves out the access that grants to principals give.
	OmitsGranted bool
	// AsActive is an object that is decided as if it were not deleted, also as the target of a reference with inherit.
	AsActive urn.ID
	// PublicIn is the scope whose public access counts, or AnyScope. No public access counts if it is empty.
	PublicIn urn.ID
	// HiddenScopes are the scopes whose members get nothing from a share into them, since the answer goes to a stranger.
	HiddenScopes ScopeSet
	// AllData is Caller.AllData. The access of an owner then replaces all reasons for access to an object.
	AllData bool
	// ByLink is View.ByLink.
	ByLink bool
	// Masks is View.Masks, for Authorizer.Mask.
	Masks *MaskBudget
	// Stage and Moved are the target stage and the object of a move in a pipeline, for rules. Target is the pipeline's scope.
	Stage string
	Moved urn.ID
}

// Values of Reason.Via: the sources of access.
const (
	ViaOwnership  = "ownership"
	ViaMembership = "membership"
	ViaHierarchy  = "hierarchy"
	ViaPermission = "permission"
	ViaSelf       = "self"
	// ViaRelationship is a relationship between principals.
	ViaRelationship = "relationship"
	// ViaTuple is a relationship tuple whose relation is a role.
	ViaTuple = "tuple"
	// ViaGrant is a grant of a contract to the principals that the data of the object name.
	ViaGrant = "grant"
	// ViaConnector is the access of a connector's principal to the objects in its outgoing scope.
	ViaConnector = "connector"
	// ViaPublic is the access to the objects in a public scope, which needs no grant.
	ViaPublic = "public"
)

// Reason is one path by which a principal has access to a target, or would have it without the
// restriction in Cut.
type Reason struct {
	// Via is one of the constants above.
	Via string `json:"via" doc:"ownership, membership, hierarchy, permission, self, relationship, tuple, grant, connector or public"`
	// ScopeID is the scope of the membership. FromScopeID is the scope that the object is shared
	// into, if that is an ancestor of ScopeID.
	ScopeID     urn.ID `json:"scope_id,omitempty" doc:"the scope of the membership that grants, or the public scope"`
	FromScopeID urn.ID `json:"from_scope_id,omitempty" doc:"the ancestor scope that the object is shared into"`
	Role        string `json:"role,omitempty" doc:"the role of the membership, or the relation of the tuple"`
	TupleID     urn.ID `json:"tuple_id,omitempty" doc:"the tuple that grants"`
	Audience    string `json:"audience,omitempty" doc:"for public access, who has it: all users or anyone"`
	Grant       string `json:"grant,omitempty" doc:"the name of the contract's grant that gives the object to the principal or to the scope"`
	ThroughID   urn.ID `json:"through_id,omitempty" doc:"the target of a reference with inherit; the other fields then describe the access to that object"`
	// MembershipID and ProjectionID identify the rows that grant, and thereby their audit entries.
	MembershipID urn.ID `json:"membership_id,omitempty" doc:"the membership that grants"`
	ProjectionID urn.ID `json:"projection_id,omitempty" doc:"the share of the object into the scope"`
	// GroupID is the member if it is a group of the principal. RelationshipID is the principal's own
	// relationship on the way to the group.
	GroupID        urn.ID `json:"group_id,omitempty" doc:"the group that has the membership or the tuple; absent if the principal has it itself"`
	RelationshipID urn.ID `json:"relationship_id,omitempty" doc:"the relationship by which the principal belongs to the group, directly or through other groups"`
	Level          Level  `json:"level" doc:"the level that this path grants"`
	// Cut is the reason why this path grants a lower level, or no access; empty if it does not.
	Cut string `json:"cut,omitempty" doc:"why this path grants a lower level: role, frozen, inherited or rule; in explanations, why it grants none"`
	// DeniedBy is the rule that restricts this path.
	DeniedBy urn.ID `json:"denied_by,omitempty" doc:"the rule that denies access by this path, if any"`
	// Givers is empty if all grants on the path were stored as accepted.
	Givers Givers `json:"-"`
}

// Givers are the principals that have offered the grants of a Reason.
type Givers struct {
	// OfGrant has offered the membership, the tuple or the ownership.
	OfGrant urn.ID
	// OfGroup has offered GroupReceiver a relationship on the way to the group.
	OfGroup, GroupReceiver urn.ID
}

// Decision is the result of a Request.
type Decision struct {
	Allowed bool
	// Level is the principal's level on the target for this action: None if a rule denies the
	// action.
	Level Level
	// Visible reports whether the principal may learn that the target exists. If not, the caller
	// must receive the same answer as for a missing target.
	Visible bool
	Reasons []Reason
	// DeniedBy is the rule that denies the action; without it the action would be allowed.
	DeniedBy urn.ID
	// MissingScope is the operation that the permission scopes of the caller's key do not include;
	// empty if the key is not the reason.
	MissingScope keyscope.Scope
	// MissingPermissions lists the cluster permissions that would allow the action.
	MissingPermissions []Permission
	// ByPermission reports whether the caller is allowed by a cluster permission, rather than by a
	// level on the target.
	ByPermission bool
	// DeniedByImpersonation reports whether the action is denied because of the caller's
	// impersonation.
	DeniedByImpersonation bool
	// NotDelegable reports that agents cannot run the operation, Confined that the action is outside the environment of the agent.
	NotDelegable, Confined bool
	// Published reports that an agent would change an object that is shared into a public scope.
	Published bool
	// Offered reports that only offers would allow the action, and that they do not count for this request of an agent.
	Offered bool
	// NotForPlugins reports that no grant lets a plugin run the operation.
	NotForPlugins bool
	// OrgConflict reports that the credential, the path and the header name different
	// organizations.
	OrgConflict bool
	// ClusterWide reports that the action is not available to keys of an organization.
	ClusterWide bool
	// Frozen reports that the action would be allowed if the organization of the object were not
	// frozen.
	Frozen bool
	// InEnvironment reports that the action needs the owner of an object in an environment, which has none.
	InEnvironment bool
	// File reports that the action would share or transfer a file.
	File bool
	// Imported is set if the action would change an import that the principal can see.
	Imported *Imported
	// Refusal, unless nil, is the fault of a denial in a branch, or of one about a draft.
	Refusal *fault.Fault
	// AuditAction is the action under which the audit trail records the denial; access_check if
	// empty.
	AuditAction string
}

// Imported describes where an import comes from.
type Imported struct {
	Partner               string
	ConnectorID, OriginID urn.ID
}

// Fault returns imported-object with a detail, and with the members that name the partner and the original.
func (i *Imported) Fault(detail string) *fault.Fault {
	return fault.New(fault.ImportedObject, "%s", detail).
		With("partner", i.Partner).With("connector_id", string(i.ConnectorID)).With("origin_id", string(i.OriginID))
}

// CacheSize returns the approximate size for the row cache.
func (d Decision) CacheSize() int { return 250 * len(d.Reasons) }

// Fault returns the fault for a denied request, or nil if it is allowed.
func (d *Decision) Fault(need Level) *fault.Fault {
	if d.Allowed {
		return nil
	}
	if d.Refusal != nil {
		return new(*d.Refusal) // a decision can be cached, and faults are mutable
	}
	if d.MissingScope != "" {
		return fault.New(fault.InsufficientScope, "this key's permission scopes do not include %s; use another key, or complete multi-factor authentication if this is a new session", d.MissingScope).With("scope", string(d.MissingScope))
	}
	if d.DeniedByImpersonation {
		return fault.New(fault.PermissionDenied, "this is not allowed during an impersonation; end the impersonation or omit it from the request")
	}
	if d.NotDelegable {
		return fault.New(fault.PermissionDenied, "agents cannot run this operation; ask the agent's user to do it")
	}
	if d.NotForPlugins {
		return fault.New(fault.PermissionDenied, "plugins cannot use credentials, the values of secrets, streams or the bytes of files")
	}
	if d.Confined {
		return fault.New(fault.PermissionDenied, "%s", confined)
	}
	if d.ClusterWide {
		return fault.New(fault.InsufficientScope, "the key that you use is restricted to an organization, and this concerns more than that; use another key, or log in")
	}
	if d.OrgConflict {
		const detail = "the API key, the path and the header Weir-Org name different organizations; omit the header, or use another key"
		return fault.New(fault.MalformedRequest, "%s", detail).At(fault.Item{Header: "Weir-Org", Code: string(fault.MalformedRequest), Detail: detail})
	}
	if !d.Visible {
		return NotFound()
	}

	if i := d.Imported; i != nil {
		return i.Fault("the object is a read-only copy from a partner, so it cannot be changed or shared; " +
			"ask the partner to change the original")
	}
	if d.Offered {
		return fault.New(fault.PermissionDenied, "%s", onlyOffered)
	}
	if d.Published {
		return fault.New(fault.PermissionDenied, "%s", published)
	}
	if d.File {
		return IsFile()
	}
	if d.InEnvironment {
		return InEnvironment()
	}
	if d.Frozen {
		return fault.New(fault.ScopeFrozen, "the organization of the object is frozen, so the object cannot be changed").With("status", "frozen")
	}
	detail := "your access level is too low for this; ask the owner, or an administrator of a scope that this is shared into"
	if d.DeniedBy != "" {
		detail = "a rule denies this; ask the author of the rule or a cluster administrator"
	}
	if len(d.MissingPermissions) > 0 && need == None {
		detail = "this requires a cluster permission that you do not have; ask a cluster administrator for it, or for a role that includes it"
	}
	f := fault.New(fault.PermissionDenied, "%s", detail)
	if need > None {
		f = f.With("required_level", need.String()).With("level", d.Level.String())
	}
	if len(d.MissingPermissions) > 0 {
		f = f.With("missing_permissions", slicesx.Strings(d.MissingPermissions))
	}
	if d.DeniedBy != "" {
		f = f.With("denied_by", string(d.DeniedBy))
	}
	return f
}

// NotFound returns the fault for a target that does not exist or that the caller may not see.
// Callers cannot tell the two apart.
func NotFound() *fault.Fault {
	return fault.New(fault.NotFound, "there is nothing here that you can see; check the id and the key you use")
}

var inEnvironment = fault.Reason("object-in-environment", "the object is in an environment, so it cannot be shared or transferred; promote it with environment.promote")

// InEnvironment returns the fault for sharing or transferring an object that has a home.
func InEnvironment() *fault.Fault { return fault.New(fault.PreconditionFailed, "%s", inEnvironment) }

var isFile = fault.Reason("object-is-file", "the object is a file, which has the owner and the access rights of its parent; share, transfer or promote the parent")

// IsFile returns the fault for sharing, transferring or promoting a file.
func IsFile() *fault.Fault { return fault.New(fault.PreconditionFailed, "%s", isFile) }

// Authorizer decides access. It lets every layer check access without importing the package that
// implements the decision.
type Authorizer interface {
	// Decide evaluates r on the rows of v alone.
	Decide(v state.View, r Request) Decision
	// DeniedByRule reports whether a rule denies the action regardless of the principal's access
	// level, and returns that rule. For Request.Effect, it also reports a rule that takes the needed level away.
	DeniedByRule(v state.View, r Request) (rule urn.ID, denied bool)
	// Mask returns the paths of an object that redaction rules hide from a principal. For another action than read, it returns nil if
	// the principal has no access of its own.
	Mask(v state.View, r Request) *redaction.Mask
	// Visible iterates over the objects on which a principal has at least the read level.
	Visible(v state.View, g ObjectQuery) ObjectIterator
	// Belongs reports whether a principal is a member of an organization.
	Belongs(v state.View, principal, org urn.ID, at state.Time) bool
	// InOrg reports whether an object, a scope or an API key exists and belongs to an organization, or
	// to none if org is Personal. Scopes belong to the organization above them.
	InOrg(v state.View, target Target, org urn.ID) bool
	// OrgOfNew returns the organization of a record that a principal creates; empty if it belongs to
	// none. named is the organization that the call names.
	OrgOfNew(v state.View, principal, named urn.ID, at state.Time) (urn.ID, *fault.Fault)
}

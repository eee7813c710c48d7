// Package leak decides whether a text contains a secret, and stores the findings of the search in existing objects.
package leak

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Action is the action of the audit entries of refused commands and of findings.
const Action = audit.ActionLeak

// Match is a secret, a reference token or an API key that a text contains.
type Match struct {
	// Record is the audit entry of the match.
	Record op.Record
	// SecretID and Name are empty unless the caller may know them.
	SecretID urn.ID
	Name     string
	// kind describes the match to the caller.
	kind string
}

// Fault returns the refusal of a command. at has the position of the text.
func (m *Match) Fault(at fault.Item) *fault.Fault {
	at.Code, at.Detail = string(fault.SecretLeakDetected), "contains "+m.kind
	f := fault.New(fault.SecretLeakDetected, "the request contains %s; remove it, or store the name of a secret instead", m.kind).At(at)
	if m.SecretID != "" {
		f = f.With("secret_id", string(m.SecretID))
	}
	if m.Name != "" {
		f = f.With("secret_name", m.Name)
	}
	return f
}

// Watched returns the secret of a fingerprint if nodes still look for its value.
func Watched(v state.View, number uint64) (*secrets.Row, *fingerprint.Row, bool) {
	r, ok := fingerprint.Numbered(v, number)
	if !ok {
		return nil, nil, false
	}
	s, ok := secrets.Find(v, r.SecretID)
	if !ok || s.Archived {
		return nil, nil, false
	}
	version, ok := s.FindVersion(v, r.Version)
	return s, r, ok && version.State != secrets.Compromised
}

// MatchValue returns the match of a fingerprint that a text of the caller contains, or nil if the caller may write it. object is
// the object whose content the text becomes, if any.
func MatchValue(v *op.View, number uint64, object urn.ID) *Match {
	s, r, ok := Watched(v, number)
	if !ok || !Concerns(v, s, r.Version, "") {
		return nil
	}
	m := &Match{Record: s.Record(Action, kindFact("value"), fault.Member{Name: "version", Value: r.Version}), kind: "the value of a secret"}
	if f, found := find(v, s.ID, object); found && f.DismissedAt != 0 {
		return nil
	} else if found && owns(v, object) {
		m.SecretID = s.ID // the owner needs it to dismiss the finding
	}
	if s.Visible(v) {
		m.SecretID, m.Name = s.ID, s.Name
	}
	return m
}

func kindFact(kind string) fault.Member { return fault.Member{Name: "kind", Value: kind} }

func owns(v *op.View, object urn.ID) bool {
	h, ok := objects.Find(v.Now, object)
	return ok && h.OwnerID == v.Caller.ID && v.Decide("read", op.Read, op.Object(object)).Allowed
}

// Concerns reports whether the texts of the caller are compared with a version of a secret. Without this limit, a tenant could block the
// texts of all others, or test guesses about them, by storing them as secrets. The caller also counts as a member of org, if that is set.
func Concerns(v *op.View, s *secrets.Row, number uint64, org urn.ID) bool {
	version, ok := s.FindVersion(v, number)
	if !ok || v.Caller.ID == "" {
		return false
	}
	if s.OwnerID == v.Caller.ID || s.Visible(v) || values.HasRead(v, v.Caller.ID, s.ID, version.First()) {
		return true
	}
	if s.ScopeID != "" && tenancy.IsMemberOf(v, s.ScopeID, v.Caller.ID, v.Time) {
		return true
	}
	// The principal that stored the value counts too, because it can make any other one the owner.
	return reaches(v, s, s.OwnerID, org) && (version.CreatedBy == s.OwnerID || reaches(v, s, version.CreatedBy, org))
}

// reaches reports whether a secret would apply to the tenant of the caller if a principal owned it.
func reaches(v *op.View, s *secrets.Row, principal, org urn.ID) bool {
	owner, ok := identity.Find(v, principal)
	if !ok || owner.Holds(v, v.Time, op.Administer) {
		return ok
	}
	ours, theirs := orgsOf(v, v.Caller.ID), []urn.ID{s.OrgID}
	if org != "" {
		ours = append(ours, org)
	}
	if s.OrgID == "" {
		theirs = orgsOf(v, principal)
	}
	if len(ours)+len(theirs) == 0 {
		// Principals that an operator created form one tenant. Those that registered themselves are strangers.
		creator, ok := identity.Find(v, owner.CreatedBy)
		return owner.CreatedBy == op.System || ok && len(creator.PermissionsAt(v, v.Time)) > 0
	}
	return slices.ContainsFunc(ours, func(id urn.ID) bool { return slices.Contains(theirs, id) })
}

// maxOrgs bounds the organizations of one principal that Concerns compares.
const maxOrgs = 100

func orgsOf(v *op.View, principal urn.ID) (all []urn.ID) {
	subject := tenancy.SubjectOf(v.Now, principal)
	subject.EachOrg(v.Now, v.Time, func(org *tenancy.Header, _ tenancy.Role) bool {
		all = append(all, org.ID)
		return len(all) < maxOrgs
	})
	return all
}

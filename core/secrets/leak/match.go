// Package leak decides whether a text contains a secret, and stores the findings of the search in existing objects.
package leak

import (
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/state"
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
	if !ok || !concerns(v, s, r.Version) {
		return nil
	}
	m := &Match{Record: s.Record(Action, kindFact("value"), fault.Member{Name: "version", Value: r.Version}), kind: "the value of a secret"}
	if isDismissed(v, s.ID, object) || isDismissed(v, s.ID, objects.OriginalOf(v, object)) {
		return nil
	}
	if _, found := find(v, s.ID, object); found && owns(v, object) {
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

// concerns reports whether the texts of the caller are compared with a version of a secret. A refusal confirms a guess to the
// caller, and shows the managers of the secret what the caller writes. So each of them must have chosen to deal with the other.
func concerns(v *op.View, s *secrets.Row, number uint64) bool {
	if !feature.ScopedLeakScan.Enabled(v) {
		return formerlyConcerns(v, s, number, "")
	}
	version, ok := s.FindVersion(v, number)
	if !ok || v.Caller.ID == "" || v.Caller.OrgID != "" && v.Caller.OrgID != s.OrgID {
		return false
	}
	whole := *v
	whole.Trace = op.Trace{} // a header neither hides a secret from the scan nor accepts an offer
	return values.HasRead(v, v.Caller.ID, s.ID, version.First()) || secrets.VisibleByAccepted(&whole, s)
}

// MayFind reports whether the value of a secret in an object is a finding: if the object belongs to the organization of the
// secret, or if the owner has accepted the secret and its access to the object. The caller of the view is irrelevant.
func MayFind(v *op.View, s *secrets.Row, number uint64, object *objects.Header) bool {
	as := *v
	if !feature.ScopedLeakScan.Enabled(v) {
		as.Caller = op.Caller{ID: object.OwnerID}
		return formerlyConcerns(&as, s, number, object.OrgID)
	}
	as.Caller = op.Caller{ID: s.OwnerID}
	return s.OrgID != "" && s.OrgID == object.OrgID || s.Accepted(v) && access.Accepted(&as, op.Read, op.Object(object.ID))
}

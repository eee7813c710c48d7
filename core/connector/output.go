package connector

import (
	"cmp"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Connector is a connector in replies. Members of its scopes that do not administer the organization see its name, partner and status.
type Connector struct {
	ID              urn.ID        `json:"id" doc:"ID of the connector in this cluster"`
	OrgID           urn.ID        `json:"org_id" doc:"your organization"`
	Name            string        `json:"name" doc:"display name"`
	Partner         *ShownPartner `json:"partner,omitempty" doc:"the other organization; absent until it has accepted"`
	OutgoingScopeID urn.ID        `json:"outgoing_scope_id,omitempty" doc:"share an object into this scope to send it"`
	IncomingScopeID urn.ID        `json:"incoming_scope_id,omitempty" doc:"the members of this scope read the partner's objects"`
	Status
	Details
}

// Columns implements op.Tabular.
func (Connector) Columns() []string { return []string{"id", "name", "state", "status"} }

// ShownPartner is the partner in replies.
type ShownPartner struct {
	Partner
	Words string `json:"words,omitempty" doc:"six words that stand for its log key; compare them with its administrator before you approve"`
}

// Details is the part of a connector that only administrators see.
type Details struct {
	Link             string          `json:"link,omitempty" doc:"the name of the connector on both clusters"`
	Role             string          `json:"role,omitempty" doc:"inviter or acceptor"`
	Words            string          `json:"words,omitempty" doc:"six words that stand for the log key of this cluster"`
	AgreementDigest  string          `json:"agreement_digest,omitempty" doc:"the digest to approve: the digest of the proposal, or else of the agreement"`
	AgreementVersion uint64          `json:"agreement_version,omitempty" doc:"the version of the agreement"`
	Agreement        *ShownAgreement `json:"agreement,omitempty" doc:"the agreement in force, or the first one while it waits for approvals"`
	Proposal         *ShownAgreement `json:"proposal,omitempty" doc:"the next version, while it waits for an approval"`
	Terms            *ShownTerms     `json:"terms,omitempty" doc:"what the agreement and the restrictions of both sides allow now"`
	Checks           bool            `json:"checks,omitempty" doc:"whether your schemas apply to new versions from the partner"`
	PrincipalID      urn.ID          `json:"principal_id,omitempty" doc:"the principal that reads the outgoing objects and owns the imports"`
	AllowInternal    bool            `json:"allow_internal,omitempty" doc:"whether the partner may have an internal address"`
	ExpiresAt        state.Time      `json:"expires_at,omitzero" doc:"when the pairing ends unless both sides have approved"`
	ResumedAt        uint64          `json:"resumed_at,omitempty" doc:"the revision at which the last suspension ended"`
	CreatedAt        state.Time      `json:"created_at,omitzero" doc:"when it was created"`
	CreatedBy        urn.ID          `json:"created_by,omitempty" doc:"the principal that invited or accepted"`
	ApprovedAt       state.Time      `json:"approved_at,omitzero" doc:"when this side last approved"`
	ApprovedBy       urn.ID          `json:"approved_by,omitempty" doc:"the principal that did"`
}

// ShownAgreement is a version of the agreement in replies.
type ShownAgreement struct {
	Version uint64 `json:"version" doc:"its number"`
	Digest  string `json:"digest" doc:"the SHA-256 of its text"`
	ShownTerms
	Approved    Sides           `json:"approved" doc:"the sides that have approved it"`
	Restriction RestrictedTerms `json:"restriction,omitzero" doc:"the narrower terms that each side has set"`
	Text        string          `json:"text" doc:"the text that both sides approve"`
}

// Sides has a flag for each side.
type Sides struct {
	Local  bool `json:"local" doc:"this side"`
	Remote bool `json:"remote" doc:"the partner"`
}

// RestrictedTerms contains the restriction of each side.
type RestrictedTerms struct {
	Local  *ShownTerms `json:"local,omitempty" doc:"the restriction of this side; for a proposal, the one that stays after your approval"`
	Remote *ShownTerms `json:"remote,omitempty" doc:"the restriction of the partner"`
}

// ShownTerms are terms in replies, as this side sees them.
type ShownTerms struct {
	Send           []string `json:"send" doc:"the types that this side sends"`
	Receive        []string `json:"receive" doc:"the types that it receives"`
	Limits         Limits   `json:"limits" doc:"the rates at which it sends"`
	ReceiveLimits  Limits   `json:"receive_limits" doc:"the rates at which it receives"`
	LeaseSeconds   uint64   `json:"lease_seconds" doc:"how long copies stay readable while the partner is silent"`
	Files          bool     `json:"files,omitempty" doc:"whether files travel with their objects"`
	Routing        bool     `json:"routing,omitempty" doc:"whether the partner may share your objects within its organization"`
	ReceiveRouting bool     `json:"receive_routing,omitempty" doc:"whether you may share its objects within yours"`
}

func (t Terms) shown() *ShownTerms {
	return &ShownTerms{
		Send: typeNames(&t.Send), Receive: typeNames(&t.Receive), LeaseSeconds: t.LeaseSeconds,
		Limits: Limits{t.Send.ObjectsPerMinute, t.Send.BytesPerMinute}, ReceiveLimits: Limits{t.Receive.ObjectsPerMinute, t.Receive.BytesPerMinute},
		Files: t.Files, Routing: bool(t.Send.Routing), ReceiveRouting: bool(t.Receive.Routing),
	}
}

func (c *Row) describeAgreement(v state.View, digest string) *ShownAgreement {
	a, ok := c.Agreement(v, digest)
	if !ok {
		return nil
	}
	s := &ShownAgreement{Version: a.Version, Digest: a.Digest, ShownTerms: *c.oriented(a.Terms).shown(), Approved: Sides{a.Local != 0, a.Remote != nil}, Text: a.Text}
	if a.LocalRestriction.narrows(a.Local) {
		s.Restriction.Local = c.oriented(a.LocalRestriction.Terms).shown()
	}
	if kept, restricted := c.keptRestriction(v, a); restricted {
		s.Restriction.Local = c.oriented(kept).shown()
	}
	if a.RemoteRestriction.narrows(a.RemoteEntry) {
		s.Restriction.Remote = c.oriented(a.RemoteRestriction.Terms).shown()
	}
	return s
}

// reply returns the connector as the output of a command.
func reply(tx *op.Tx, c *Row) Connector { return describe(tx.View(), c, Progress{}) }

// describe returns the connector for administrators.
func describe(v *op.View, c *Row, p Progress) Connector {
	s := Connector{
		ID: c.ID, OrgID: c.OrgID, Name: c.Name, OutgoingScopeID: c.OutgoingScopeID(), IncomingScopeID: c.IncomingScopeID, Status: c.Status(v, p),
		Details: Details{
			Link: c.Link, Role: c.Role, Words: wire.Words(OwnIdentity(v).LogKey), AgreementDigest: c.awaited(),
			Agreement: c.describeAgreement(v, cmp.Or(c.InForce, c.awaited())), PrincipalID: c.PrincipalID(), AllowInternal: c.AllowInternal,
			ResumedAt: c.ResumedAt, CreatedAt: c.CreatedAt, CreatedBy: c.CreatedBy, ApprovedAt: c.ApprovedAt, ApprovedBy: c.ApprovedBy,
		},
	}
	s.AgreementVersion = s.Agreement.Version
	s.Checks = c.Checks

	if c.Paired() {
		s.Partner = &ShownPartner{c.Partner, wire.Words(c.Partner.LogKey)}
	}
	if c.InForce == "" {
		s.ExpiresAt = c.ExpiresAt
	} else {
		s.Terms, s.Proposal = c.Terms(v).shown(), c.describeAgreement(v, cmp.Or(c.Offered, c.Proposed))
	}
	return s
}

// describeForCaller returns what the caller may see of the connector; false if nothing.
func describeForCaller(v *op.View, c *Row, p Progress) (Connector, bool) {
	if manages(v, c) || oversees(v, c) {
		return describe(v, c, p), true
	}
	if !hasJoined(v, c) {
		return Connector{}, false
	}
	all := c.Status(v, p)
	s := Connector{ID: c.ID, OrgID: c.OrgID, Name: c.Name, Status: Status{State: all.State, Status: all.Status, LeaseLeft: all.LeaseLeft}}
	if c.Paired() {
		s.Partner = &ShownPartner{Partner: Partner{Name: c.Partner.Name}}
	}
	return s, true
}

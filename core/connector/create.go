package connector

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// maxConnectors limits the connectors of a cluster that have not ended, and maxOpen those that are not closed.
const (
	maxConnectors = 100
	maxOpen       = 1000
	// The organizations of a self-registered user can have this part of them.
	selfRegisteredPart = 10
)

// Prepared contains the values that the receiving node adds to an invitation or an acceptance. It is absent if the caller may not do either.
type Prepared struct {
	Agreement string          `json:"agreement" doc:"the text of the agreement or draft"`
	ExpiresAt state.Time      `json:"expires_at" doc:"when the invitation expires"`
	Key       op.Sealed       `json:"key" doc:"the key of the imports, encrypted"`
	Identity  *wire.Statement `json:"identity,omitempty" doc:"the identity of the inviter"`
}

var createFaults = []fault.Code{
	fault.NotFound, fault.OrgNotActive, fault.ScopeFrozen, fault.LimitExceeded, fault.PreconditionFailed, fault.DependencyUnavailable, fault.Paused,
}

// checkRoom returns the organization if it can have another connector.
func checkRoom(v state.View, now state.Time, id urn.ID) (*tenancy.Header, *fault.Fault) {
	org, ok := tenancy.Find(v, id)
	if !ok || org.Kind != tenancy.KindOrg {
		return nil, op.NotFound()
	}

	open := Open(v)
	var own []*Row
	if growth.Restricted(v, now, org.OwnerID) {
		own = slices.DeleteFunc(slices.Clone(open), func(c *Row) bool { return growth.Creator(v, c.OrgID) != org.OwnerID })
	}

	switch {
	case countLive(own) >= maxConnectors/selfRegisteredPart, len(own) >= maxOpen/selfRegisteredPart:
		return nil, fault.New(fault.LimitExceeded, "the organizations of a self-registered user can have at most %d connectors, and %d in 30 days; reject or revoke one, or try again later",
			maxConnectors/selfRegisteredPart, maxOpen/selfRegisteredPart)
	case countLive(open) >= maxConnectors:
		return nil, fault.New(fault.LimitExceeded, "a cluster can have at most %d connectors; reject or revoke one", maxConnectors)
	case len(open) >= maxOpen:
		return nil, fault.New(fault.LimitExceeded, "a cluster can have at most %d connectors that were in use in the last 30 days; try again later", maxOpen)
	}

	f := org.CheckOpen(v)
	return org, f
}

func countLive(connectors []*Row) (n int) {
	for _, c := range connectors {
		if !c.Ended() {
			n++
		}
	}
	return n
}

// local is this side of a pairing.
type local struct {
	Identity
	party wire.Party
	time  state.Time
}

// localSide returns this side of a pairing, or a fault if it cannot pair now.
func localSide(v *op.View, keys Keys, orgID urn.ID) (*local, error) {
	org, f := checkRoom(v, v.Time, orgID)
	if f != nil {
		return nil, f
	}
	if _, paused := system.Paused(v); paused {
		return nil, fault.New(fault.Paused, "the cluster is paused; ask an administrator to run weir cluster resume")
	}
	own, err := keys.show(v)
	if err != nil {
		return nil, err
	}
	if own.Statement == nil || len(own.Endpoints) == 0 {
		return nil, NotServing()
	}
	name := []rune(strings.Join(strings.FieldsFunc(org.Name, unicode.IsControl), " "))
	party := wire.Party{LogKey: own.LogKey, Name: cmp.Or(string(name[:min(len(name), wire.MaxName)]), org.Slug, string(org.ID))}
	return &local{Identity: own, party: party, time: v.Time}, nil
}

// newKey returns a random key for imports.
func newKey(env op.Env) (op.Sealed, error) { return env.Seal(hex.EncodeToString(env.Random(32))) }

// drawsKey is Spec.NeedsBasis for objects.PutImportKey.
func drawsKey(v *op.View, _ any) bool {
	return objects.SealingOf(v).On && !feature.PartnerRecords.Enabled(v)
}

// OrgOfKey returns the organization whose imports a key seals. A connector is closed only after its key is destroyed.
func OrgOfKey(v state.View, ref string) urn.ID {
	for _, c := range Open(v) {
		if c.KeyRef == ref {
			return c.OrgID
		}
	}
	return ""
}

// notPrepared is the fault for a caller that got its rights between Prepare and the log.
func notPrepared() *fault.Fault {
	return fault.New(fault.PreconditionFailed, "your rights have changed during the request; repeat it")
}

// create completes a new connector with its principal, scopes, key and first agreement. The caller saves it.
func create(tx *op.Tx, c *Row, p *Prepared, a *wire.Agreement) *fault.Fault {
	if _, f := checkRoom(tx, tx.Time(), c.OrgID); f != nil {
		return f
	}
	if _, taken := FindLink(tx, a.Link); taken {
		return invitationUsed()
	}
	c.ID, c.Link, c.ExpiresAt = tx.NewID(urn.PrefixConnector), a.Link, p.ExpiresAt
	c.CreatedAt, c.CreatedBy, c.Incarnation, c.KeyRef = tx.Time(), tx.Caller.ID, system.IncarnationOf(tx), string(c.ID)
	name := cmp.Or(c.Name, "Connector")
	f := identity.AddConnector(tx, c.PrincipalID(), name)
	if f != nil {
		return f
	}
	c.IncomingScopeID, f = tenancy.CreateConnectorScopes(tx, tenancy.ConnectorScopes{
		OrgID: c.OrgID, PrincipalID: c.PrincipalID(), OutgoingID: c.OutgoingScopeID(), Name: name,
	})
	if f != nil {
		return f
	}

	if !feature.PartnerRecords.Enabled(tx) {
		objects.PutImportKey(tx, c.KeyRef, c.OrgID, p.Key)
	}

	c.keep(tx, c.agreementOf(tx, p.Agreement, a, tx.Caller.ID))
	updateFlow(tx, c.ID, func(f *Flow) { f.Known = c.Incarnation })
	return nil
}

// setPartner replaces the keys and endpoints of the partner.
func (c *Row) setPartner(i *wire.Identity) {
	log, _ := wire.Origin(i.LogKey)
	c.Partner = Partner{
		Name: c.Partner.Name, ClusterID: strings.TrimPrefix(log, "weir/"), LogKey: i.LogKey, TLSKeys: i.TLSKeys, WitnessKey: i.WitnessKey, Endpoints: i.Endpoints,
	}
}

// pin trusts an identity statement, and continues the partner's log from its checkpoint.
func pin(tx *op.Tx, c *Row, i *wire.Identity, s *wire.Verified) {
	c.setPartner(i)
	updateFlow(tx, c.ID, func(f *Flow) { f.Log = s.Head })
}

// checkForeign refuses the identity of this cluster, in any incarnation.
func checkForeign(v state.View, i *wire.Identity) *fault.Fault {
	log, _ := wire.Origin(i.LogKey)
	if own, _ := wire.Origin(originOf(v, 1)); log != own {
		return nil
	}
	return fault.New(fault.TermsRefused, "the partner is this cluster itself; accept the invitation on the cluster of the other organization").With("side", Local)
}

func invitationUsed() *fault.Fault {
	return fault.New(fault.InvitationUsed, "the invitation was used already; ask the partner for a new one")
}

func invitationExpired(at state.Time) *fault.Fault {
	return fault.New(fault.InvitationExpired, "the invitation expired at %s; ask the partner for a new one, or correct the clock if that time has not come", at)
}

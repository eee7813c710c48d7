// Package oidc implements login with OpenID Connect identity providers. Administrators
// configure the providers of the cluster. An organization can have a provider of its own, which
// applies to that organization only. A user is identified by issuer and subject, and by e-mail
// address only if the provider is authoritative for its domain.
package oidc

import (
	"iter"
	"reflect"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations for login with identity providers.
var Ops = &op.Set{Noun: "oidc", Group: "Authentication", Short: "Configure OpenID Connect identity providers", Credentials: true, Doc: "Users log in " +
	"with an account at an OpenID Connect identity provider."}

// Entity is the entity name of providers in the audit trail.
const Entity = "oidc_provider"

// Values of Provider.JIT, which controls the first login of an unknown user.
const (
	jitOff    = "off"
	jitInvite = "invite"
	jitCreate = "create"
)

// Provider is the configuration of an OpenID Connect identity provider.
type Provider struct {
	// Name is the organization's ID for the provider of an organization.
	Name     urn.ID `cbor:"1,keyasint" json:"name" doc:"name of the provider, or the ID of its organization"`
	Title    string `cbor:"2,keyasint,omitempty" json:"title" doc:"label of the login button"`
	Issuer   string `cbor:"3,keyasint" json:"issuer" doc:"issuer URL, as it appears in the provider's tokens"`
	ClientID string `cbor:"4,keyasint" json:"client_id" doc:"client ID of the cluster at the provider"`
	// Secret is empty for public clients.
	Secret    op.Sealed `cbor:"5,keyasint,omitempty" json:"-"`
	Redirects []string  `cbor:"6,keyasint" json:"redirect_uris" doc:"allowed redirect URIs"`
	Scopes    []string  `cbor:"7,keyasint" json:"scopes" doc:"requested scopes, in addition to openid"`
	JIT       string    `cbor:"8,keyasint" json:"jit" doc:"what happens at the first login of an unknown user: off, invite or create"`
	// Domains are the e-mail domains that the provider is authoritative for.
	Domains   []string   `cbor:"9,keyasint,omitempty" json:"authoritative_for,omitempty" doc:"e-mail domains that the provider is authoritative for"`
	Form      bool       `cbor:"10,keyasint,omitempty" json:"form_post" doc:"whether the provider returns the result as a form post"`
	Removed   bool       `cbor:"11,keyasint,omitempty" json:"-"`
	ChangedAt state.Time `cbor:"12,keyasint" json:"changed_at" doc:"when it was last changed"`
	// The provider cannot grant more than ChangedBy can.
	ChangedBy urn.ID `cbor:"13,keyasint" json:"changed_by" doc:"who changed it last"`
	Version   uint64 `cbor:"14,keyasint" json:"version" doc:"incremented with each change"`
	// Claim is the name of the claim that Roles refers to.
	Claim string  `cbor:"15,keyasint,omitempty" json:"role_claim,omitempty" doc:"claim whose values determine roles"`
	Roles []Grant `cbor:"16,keyasint,omitempty" json:"roles,omitempty" doc:"roles for values of the claim"`
	// Role and Private apply to the providers of organizations only.
	Role    tenancy.Role `cbor:"17,keyasint,omitempty" json:"role,omitempty" doc:"role of new members of the organization"`
	Private bool         `cbor:"18,keyasint,omitempty" json:"private,omitempty" doc:"whether nodes may call an organization's provider at private network addresses"`
	// ConfiguredIn is system.CopyID.
	ConfiguredIn string `cbor:"19,keyasint,omitempty" json:"configured_in,omitempty" doc:"in a copy of a cluster, the copy in which it was set; it is called only there"`
}

// ETagVersion returns the version for the ETag header.
func (p Provider) ETagVersion() uint64 { return p.Version }

// Grant assigns a role to a value of the claim.
type Grant struct {
	Value string `cbor:"1,keyasint" json:"value" op:"required,min=1,max=255" doc:"value of the claim; must match exactly"`
	Role  string `cbor:"2,keyasint" json:"role" op:"required,min=1,max=64" doc:"the role: one of the cluster, or for the provider of an organization admin, editor, member, viewer or guest"`
}

var (
	providers = state.TableOn(key.Issuer, func(p *Provider) []any { return []any{string(p.Name)} })
	ofOrgs    = state.NewTable(state.Spec[Provider]{
		Space:      key.IssuerOrg,
		Parts:      func(p *Provider) []any { return []any{p.Name} },
		References: func(p *Provider, to func(key.Key)) { to(state.Key(key.Scope, p.Name)) },
	})
)

// isOrg reports whether name refers to the provider of an organization. Names of other
// providers are shorter than an organization's ID.
func isOrg(name urn.ID) bool { return urn.IsValid(name, urn.PrefixOrg) }

// get returns a provider, including a removed one.
func get(v state.View, name urn.ID) (*Provider, bool) {
	if isOrg(name) {
		return ofOrgs.Find(v, name)
	}
	return providers.Find(v, string(name))
}

func (p *Provider) put(tx *op.Tx) {
	if isOrg(p.Name) {
		ofOrgs.Put(tx.Tx, p)
	} else {
		providers.Put(tx.Tx, p)
	}
}

// find returns a provider that users can log in with. The provider of an organization is
// disabled while the organization is suspended or revoked.
func find(v state.View, name urn.ID) (*Provider, bool) {
	p, ok := get(v, name)
	if ok && isOrg(name) {
		org, known := tenancy.Find(v, name)
		ok = known && org.Shares()
	}
	return p, ok && !p.Removed && !p.inherited(v)
}

// allEnabled returns the providers of the cluster, ordered by name.
func allEnabled(v state.View) []*Provider {
	return enabled(providers.Under(v))
}

func enabled(rows iter.Seq[*Provider]) []*Provider {
	return slices.Collect(state.Where(rows, isEnabled))
}

func isEnabled(p *Provider) bool { return !p.Removed }

// redirectTo returns the redirect URI to use: the given one, which must be configured exactly
// so, or the first one.
func (p *Provider) redirectTo(to string) (string, *fault.Fault) {
	if to == "" {
		return p.Redirects[0], nil
	}
	if !slices.Contains(p.Redirects, to) {
		return "", fault.InvalidField("/redirect_uri", "invalid", "is not a configured redirect URI of the provider")
	}
	return to, nil
}

// isAuthoritative reports whether the provider is authoritative for the domain of an address.
func (p *Provider) isAuthoritative(address string) bool {
	_, domain, _ := strings.Cut(canon.NormalizeIdentifier(address), "@")
	return slices.ContainsFunc(p.Domains, func(d string) bool { return canon.NormalizeIdentifier("@"+d) == "@"+domain })
}

// save stores a provider as changed by the caller and adds an audit record.
func (p *Provider) save(tx *op.Tx, before *Provider) {
	p.ChangedAt, p.ChangedBy = tx.Time(), tx.Caller.ID
	p.Version++
	p.write(tx, before)
}

func (p *Provider) write(tx *op.Tx, before *Provider) {
	r := op.Record{Action: "update", Entity: Entity, TargetID: p.Name, ScopeID: p.scope(), After: p}
	switch {
	case before == nil || before.Removed:
		r.Action = "create"
	case p.Removed:
		r.Action, r.Before, r.After = "revoke", before, nil
	default:
		r.Before = before
	}
	p.put(tx)
	tx.Record(r)
}

// scope returns the organization of the provider, or an empty ID.
func (p *Provider) scope() urn.ID { return scopeOf(p.Name) }

func scopeOf(provider urn.ID) urn.ID {
	if isOrg(provider) {
		return provider
	}
	return ""
}

// RemoveAll removes all providers, because a restored backup may contain providers and links that were removed after it was taken. From
// feature.BoundedRevocations it does nothing, and RemoveSome has that job.
func RemoveAll(tx *op.Tx, _ auth.RevokeAllInput) error {
	if !feature.BoundedRevocations.Enabled(tx) {
		for _, p := range append(allEnabled(tx), enabled(ofOrgs.Under(tx))...) {
			p.remove(tx)
		}
	}
	return nil
}

// maxRemovalBytes is the size of a command's writes from which RemoveSome leaves the other providers to the next command.
const maxRemovalBytes = 256 << 10

// RemoveSome removes as many providers as fit into the command, and reports whether none is left.
func RemoveSome(tx *op.Tx) (done bool) {
	const maxRemovals = 100
	var next []*Provider
	for _, rows := range []iter.Seq[*Provider]{providers.Under(tx), ofOrgs.Under(tx)} {
		next = append(next, state.Take(state.Where(state.ChargeLeftovers(tx, rows), isEnabled), maxRemovals)...)
	}
	for _, p := range next {
		if _, written := tx.Writes(); written >= maxRemovalBytes {
			return false
		}
		p.remove(tx)
	}
	return len(next) < maxRemovals
}

func (p *Provider) remove(tx *op.Tx) {
	removed := *p
	removed.Removed = true
	removed.save(tx, p)
}

// content is the part of a provider that a rollback restores.
type content struct {
	Provider
	Secret  op.Sealed `json:"secret"`
	Removed bool      `json:"removed"`
}

func (p *Provider) content() content {
	c := content{*p, p.Secret, p.Removed}
	c.Version, c.ChangedAt, c.ChangedBy = 0, 0, ""
	return c
}

var _ = op.NewRowEntity(Ops, op.RowEntity[Provider]{
	Name: Entity, Find: get,
	State: func(_ state.View, p *Provider) op.EntityState {
		return op.EntityState{ScopeID: p.scope(), Version: p.Version, Ended: p.Removed, State: p, Content: p.content()}
	},
	Rights: func(_ state.View, id urn.ID) (see, revert []op.Right) {
		if isOrg(id) {
			manage := op.Right{Target: op.Scope(id), Level: op.Admin}
			return []op.Right{manage, {Permission: op.ReadAudit}, {Permission: op.Administer}}, []op.Right{manage}
		}
		return []op.Right{{Permission: op.ReadAudit}, {Permission: op.Administer}}, []op.Right{{Permission: op.Administer}}
	},
	Revert: func(tx *op.Tx, now, was *Provider) error {
		next := *now
		next.Removed = true
		if was != nil {
			next = *was
		}
		if isOrg(now.Name) {
			next.keepTrust(now)
		}
		if reflect.DeepEqual(next.content(), now.content()) {
			return op.NothingToRevert("the provider is as it was")
		}
		if !next.Removed && !isOrg(now.Name) {
			if err := tx.RequireGrantable("rollback", op.Target{Entity: Entity, ID: now.Name}, op.Administer); err != nil {
				return err
			}
		}
		next.Version, next.ChangedAt, next.ChangedBy = now.Version+1, tx.Time(), tx.Caller.ID
		next.put(tx)
		return nil
	},
})

var example = Provider{
	Name: "acme", Title: "Acme", Issuer: "https://login.example.com", ClientID: "weir", Redirects: []string{"https://weir.example.com/v1/auth/oidc/acme/callback"},
	Scopes: []string{"email", "profile"}, JIT: jitCreate, Domains: []string{"example.com"}, ChangedAt: sample.Time, ChangedBy: "root", Version: 1,
}

// exampleSettings returns settings that produce an example provider.
func exampleSettings(p Provider) Settings {
	return Settings{Title: p.Title, Issuer: p.Issuer, ClientID: p.ClientID, Secret: "from the provider", Redirects: p.Redirects, JIT: p.JIT}
}

var _ = op.Declare(Ops, op.Freezing{Entity: Entity, Allows: op.IfEnded})

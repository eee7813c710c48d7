package oidc

import (
	"cmp"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// maxLinks limits the links of a user from feature.BoundedRevocations, so that one command can end all links to a
// provider.
const maxLinks = 100

// link connects an external account to a user. A removed link is kept with Ended set.
type link struct {
	// Subject is the digest of issuer and subject; Text contains both, sealed.
	Subject     op.Digest  `cbor:"1,keyasint"`
	PrincipalID urn.ID     `cbor:"2,keyasint"`
	Provider    urn.ID     `cbor:"3,keyasint"`
	Text        op.Sealed  `cbor:"4,keyasint"`
	Since       state.Time `cbor:"5,keyasint"`
	Ended       bool       `cbor:"6,keyasint,omitempty"`
	// Trusted is set if the user was found by an address that an organization's provider is
	// authoritative for, and not linked by the user. The link is valid while the provider
	// remains authoritative.
	Trusted bool `cbor:"7,keyasint,omitempty"`
}

var byOwner = state.IndexOn(key.IssuerLinkOwner, func(l *link) []any { return state.If(!l.Ended, string(l.PrincipalID), string(l.Subject[:])) })

var links = state.NewTable(state.Spec[link]{
	Space:      key.IssuerLink,
	Parts:      func(l *link) []any { return []any{string(l.Subject[:])} },
	References: func(l *link, to func(key.Key)) { to(state.Key(key.Principal, string(l.PrincipalID))) },
	Indexes:    []*state.Index[link]{byOwner},
})

// linked returns the user who is linked to a subject, and whether the link is a trusted one.
// Archiving a user invalidates the links.
func linked(v state.View, subject op.Identifier) (user urn.ID, trusted, ok bool) {
	l, ok := links.Find(v, string(subject.Exact[:]))
	if !ok || l.Ended {
		return "", false, false
	}
	if p, ok := identity.Find(v, l.PrincipalID); !ok || p.Lifecycle == identity.Archived {
		return "", false, false
	}
	return l.PrincipalID, l.Trusted, true
}

// linksOf returns the links of a user.
func linksOf(v state.View, user urn.ID) iter.Seq[*link] {
	return state.ChargeLeftovers(v, byOwner.Under(v, string(user)))
}

// linksTo returns the links of a user to one provider.
func linksTo(v state.View, user, provider urn.ID) []*link {
	return slices.Collect(state.Where(linksOf(v, user), func(l *link) bool { return l.Provider == provider }))
}

func (l *link) end(tx *op.Tx) {
	l.Ended = true
	links.Put(tx.Tx, l)
}

// endOldestLink makes room for a link that a login creates, if the user has maxLinks to the provider. Refusing the login instead would
// let the operator of one provider lock the user out of others.
func endOldestLink(tx *op.Tx, user, provider urn.ID) {
	if !feature.BoundedRevocations.Enabled(tx) {
		return
	}
	if all := linksTo(tx, user, provider); len(all) >= maxLinks {
		slices.MinFunc(all, func(a, b *link) int { return cmp.Compare(a.Since, b.Since) }).end(tx)
		recordLink(tx, "revoke", user, provider)
	}
}

// link connects the external account to a user, unless it already is.
func (b *Back) link(tx *op.Tx, user urn.ID, trusted bool) {
	if holder, was, ok := linked(tx, b.User.Subject); ok && holder == user && was == trusted {
		return
	}
	links.Put(tx.Tx, &link{Subject: b.User.Subject.Exact, PrincipalID: user, Provider: b.Provider, Text: b.User.Subject.Sealed, Since: tx.Time(), Trusted: trusted})
	recordLink(tx, "create", user, b.Provider)
}

func recordLink(tx *op.Tx, action string, user, provider urn.ID) {
	tx.Record(op.Record{Action: action, Entity: op.EntityPrincipal, TargetID: user, ScopeID: scopeOf(provider), Metadata: []fault.Member{{Name: "oidc_provider", Value: string(provider)}}})
}

// Linked is an external account that a user can log in with.
type Linked struct {
	Provider urn.ID     `json:"provider" doc:"name of the identity provider"`
	Since    state.Time `json:"linked_at" doc:"when it was linked"`
}

// LinkInput is the input of Link.
type LinkInput struct{ Back }

// Link lets the caller log in with an identity provider.
var Link = op.NewCommand(Ops, op.Spec[LinkInput, Linked]{
	Name:    "link",
	Schema:  2,
	Since:   feature.IdentityProviders,
	Summary: "Link an identity provider to your account, so that you can log in with it.",
	Doc: "Call start first, and send what the provider returned. Requires a session that started within the last 30 minutes. " +
		"The operator of the provider can then log in as you: link an organization's provider only if it may have all your permissions.",
	Route:   "POST /v1/auth/oidc/{provider}/link",
	Access:  op.Anyone("update"),
	Faults:  append([]fault.Code{fault.StepUpRequired, fault.AlreadyExists}, faults...),
	Example: LinkInput{exampleBack},
	Result:  Linked{example.Name, sample.Time},
	Undo:    op.Final("unlink the provider"),
	Alone:   true,
	Needs:   []op.Service{identityProviders},
	Prepare: func(env op.Env, in *LinkInput) (string, error) { return "", in.redeem(env) },
	Screen: func(v *op.View, in LinkInput) error {
		return in.checkLink(v).ErrorOrNil()
	},
	Frozen: op.LogsIn,
}, func(tx *op.Tx, in LinkInput) (Linked, error) {
	if f := in.checkLink(tx.View()); f != nil {
		return Linked{}, f
	}
	authRequests.Delete(tx.Tx, authRequestKey(in.Request))
	in.link(tx, tx.Caller.ID, false)
	return Linked{in.Provider, tx.Time()}, nil
})

// checkLink returns an error if the external account cannot be linked to the caller.
func (b *Back) checkLink(v *op.View) *fault.Fault {
	if f := session.CheckRecent(v, false); f != nil {
		return f
	}
	if _, _, f := b.verifiedRequest(v); f != nil {
		return f
	}
	if isOrg(b.Provider) && privileged(v, v.Caller.ID) {
		return privilegedUser()
	}
	holder, _, known := linked(v, b.User.Subject)
	if known && holder != v.Caller.ID {
		return fault.New(fault.AlreadyExists, "the account is linked to another user; log in as that user and unlink it first")
	}
	if !known && feature.BoundedRevocations.Enabled(v) && len(state.Take(linksOf(v, v.Caller.ID), maxLinks)) == maxLinks {
		return fault.New(fault.LimitExceeded, "a user can link at most %d accounts; unlink an identity provider first", maxLinks).With("limit", int64(maxLinks))
	}
	return nil
}

// LinksInput is the input of ListLinks.
type LinksInput struct{}

// Links lists the external accounts of a user.
type Links struct {
	Links []Linked `json:"links" doc:"linked accounts"`
}

// ListLinks returns the identity providers that are linked to the caller.
var ListLinks = op.NewQuery(Ops, op.Spec[LinksInput, Links]{
	Name:    "links",
	Summary: "List the identity providers that are linked to your account.",
	Route:   "GET /v1/auth/oidc/links",
	Access:  op.Anyone("read"),
	Result:  Links{[]Linked{{example.Name, sample.Time}}},
}, func(v *op.View, _ LinksInput) (Links, error) {
	out := Links{Links: []Linked{}}
	for l := range linksOf(v, v.Caller.ID) {
		out.Links = append(out.Links, Linked{l.Provider, l.Since})
	}
	return out, nil
})

// UnlinkInput is the input of Unlink.
type UnlinkInput struct {
	Provider urn.ID `json:"provider" op:"path,compared,max=36" doc:"name of the identity provider"`
}

// Unlink removes the link between the caller and an identity provider.
var Unlink = op.NewCommand(Ops, op.Spec[UnlinkInput, op.Nothing]{
	Name:    "unlink",
	Since:   feature.IdentityProviders,
	Summary: "Unlink an identity provider from your account; your other sessions end.",
	Doc:     "Requires a session that started within the last 30 minutes. Make sure that you can log in with another method, such as a password.",
	Route:   "DELETE /v1/auth/oidc/{provider}/link",
	Access:  op.Anyone("revoke"),
	Faults:  []fault.Code{fault.NotFound, fault.StepUpRequired},
	Example: UnlinkInput{example.Name},
	Undo:    op.Final("link the provider again"),
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in UnlinkInput) (op.Nothing, error) {
	if f := session.CheckRecent(tx.View(), false); f != nil {
		return op.Nothing{}, f
	}
	ended := linksTo(tx, tx.Caller.ID, in.Provider)
	if len(ended) == 0 {
		return op.Nothing{}, op.NotFound()
	}
	for _, l := range ended {
		l.end(tx)
	}
	recordLink(tx, "revoke", tx.Caller.ID, in.Provider)
	session.End(tx, tx.Caller.ID, tx.Caller.Credential, session.ByUnlink)
	return op.Nothing{}, nil
})

// Package core lists the operations of all layers.
package core

import (
	"github.com/weir-store/weir/core/access/review"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/registry/naming"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/tenancy/tuple"
)

// Sets returns the operations of all layers, from the lowest to the highest.
func Sets() []*op.Set {
	return []*op.Set{
		system.Ops,
		deadline.Ops,
		outbox.Ops,
		registry.Ops,
		naming.Ops,
		role.Ops,
		identity.Ops,
		identifier.Ops,
		relation.Ops,
		relation.Resolve,
		account.Ops,
		mail.Ops,
		session.Ops,
		apikey.Ops,
		impersonation.Ops,
		objects.TypeOps,
		objects.Ops,
		tenancy.Ops,
		tenancy.Memberships,
		tuple.Ops,
		tuple.RuleOps,
		org.Ops,
		invitation.Ops,
		share.Ops,
		auth.Ops,
		mfa.Ops,
		oidc.Ops,
		rules.Ops,
		ratelimit.Ops,
		quota.Ops,
		review.Ops,
		reads.Ops,
		witness.Ops,
		audit.Ops,
		audit.Holds,
		temporal.Ops,
		temporal.Rollbacks,
		events.Ops,
		webhook.Ops,
		inbox.Ops,
		compliance.Ops,
	}
}

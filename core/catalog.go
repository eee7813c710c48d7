// Package core lists the operations of all layers, and the callbacks between the layers.
package core

import (
	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/access/review"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/oauth"
	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/notifications/email"
	"github.com/weir-store/weir/core/notifications/rule"
	mailtemplate "github.com/weir-store/weir/core/notifications/template"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/registry/naming"
	"github.com/weir-store/weir/core/registry/template"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/scheduling/job/bulk"
	"github.com/weir-store/weir/core/secrets/history"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/setting"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/userdata"
)

// NewCatalog returns the catalog of a node: all operations and the wiring. more has further operations.
func NewCatalog(more ...*op.Set) *op.Catalog {
	c, err := op.NewWiredCatalog(NewWiring(), append(Sets(), more...)...)
	if err != nil {
		panic(err) // NewWiring is incomplete, so no program may start
	}
	return c
}

// Sets returns the operations of all layers, from the lowest to the highest.
func Sets() []*op.Set {
	return []*op.Set{
		system.Ops, system.StorageOps,
		backups.Ops,
		keys.Ops, keys.Steps,
		deadline.Ops,
		outbox.Ops,
		registry.Ops,
		naming.Ops,
		role.Ops,
		identity.Ops,
		identifier.Ops,
		relation.Ops, relation.Resolve,
		userdata.Ops,
		mail.Ops,
		session.Ops,
		apikey.Ops,
		impersonation.Ops,
		agent.Ops,
		objects.TypeOps, objects.Contents,
		portable.Ops,
		tenancy.Ops, tenancy.Memberships,
		contract.Ops,
		unique.Ops,
		setting.Ops, setting.Flags,
		template.Ops,
		tuple.Ops, tuple.RuleOps,
		org.Ops,
		invitation.Ops,
		share.Ops,
		billing.Plans, billing.Subscriptions, billing.Usage, billing.Invoices,
		auth.Ops,
		mfa.Ops,
		oidc.Ops,
		oauth.Ops,
		rules.Ops,
		ratelimit.Ops,
		quota.Ops,
		review.Ops,
		offer.Ops,
		blob.Ops, blob.Uploads,
		reads.Ops,
		witness.Ops, witness.Logs,
		audit.Ops, audit.Holds,
		temporal.Ops, temporal.Rollbacks,
		job.Ops,
		bulk.Queues,
		scheduling.Ops,
		branch.Ops,
		flow.Pipelines, flow.Channels,
		deployments.Targets, deployments.Ops,
		history.Ops,
		integrations.Ops,
		exchange.Ops,
		marketplace.Ops, marketplace.Reviews,
		events.Ops,
		webhook.Ops,
		inbox.Ops,
		rule.Ops,
		email.Ops,
		mailtemplate.Ops,
		lifecycle.Ops,
		erasure.Ops,
		compliance.Ops,
	}
}

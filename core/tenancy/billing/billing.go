// Package billing records the usage of organizations, and turns it into limits and monthly invoices by their plans.
package billing

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The operations, by noun.
var (
	Usage = &op.Set{Noun: "usage", Group: "Billing", Short: "Record and show what organizations use", Doc: "An application records the usage of an " +
		"organization as events. Each event counts once, towards the sums of its hour, day and month."}
	Plans = &op.Set{Noun: "plan", Group: "Billing", Short: "Define limits and prices", Doc: "A plan has limits and prices. Organizations " +
		"without a subscription have the limits of the plan named default."}
	Subscriptions = &op.Set{Noun: "subscription", Group: "Billing", Short: "Give an organization a plan", Doc: "A subscription gives an " +
		"organization a plan for a period."}
	Invoices = &op.Set{Noun: "invoice", Group: "Billing", Short: "Show the monthly invoices of an organization", Doc: "An invoice prices " +
		"one month of an organization. It is a draft until 72 hours after the month, and never changes afterwards."}
)

// The entities in audit entries. Only plans have IDs of their own; the others have the ID of their organization.
const (
	EntityUsage        = "usage"
	EntityPlan         = "plan"
	EntitySubscription = "subscription"
	EntityInvoice      = "invoice"
	EntityQuota        = "quota"
)

// The actions of the audit entries that the cluster adds by itself.
const (
	ActionWarn     = "quota_warn"
	ActionReach    = "quota_reach"
	ActionFinalize = "finalize"
)

// The built-in metrics.
const (
	Members       = "members"
	Invitations   = "invitations"
	Keys          = "keys"
	Objects       = "objects"
	StoredObjects = "stored_objects"
	StoredBytes   = "stored_bytes"
)

// BuiltIn lists the metrics that Weir measures itself.
var BuiltIn = []string{Members, Invitations, Keys, Objects, StoredObjects, StoredBytes}

// MaxCounted is the highest limit of a built-in metric without a counter, whose rows each command counts.
const MaxCounted = 10_000

// IsStored reports whether a metric has a counter in package stored.
func IsStored(metric string) bool { return metric == StoredObjects || metric == StoredBytes }

// isPeak reports whether a metric is priced by its highest value.
func isPeak(metric string) bool { return IsStored(metric) || metric == Members }

// maxAmount is the highest amount, sum and total. JavaScript represents all integers up to it exactly.
const maxAmount = canon.MaxInt

// checkName checks the name of a metric, or with a hyphen among the punctuation, of a plan.
func checkName(pointer, name, punctuation string) *fault.Fault {
	invalid := func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < '0' || r > '9') && !strings.ContainsRune(punctuation, r)
	}
	if name == "" || len(name) > 64 || strings.ContainsFunc(name, invalid) {
		return fault.Invalid(pointer, "must have 1 to 64 characters from a-z, 0-9 and "+strings.Join(strings.Split(punctuation, ""), " "))
	}
	return checkNoToken(pointer, name)
}

func checkNoToken(pointer, text string) *fault.Fault {
	if urn.ContainsToken([]byte(text)) {
		return fault.Invalid(pointer, "must not contain a bearer token or an API key")
	}
	return nil
}

func checkMetric(pointer, metric string) *fault.Fault { return checkName(pointer, metric, "_.") }

// checkOwnMetric accepts only the metrics of an application.
func checkOwnMetric(pointer, metric string) *fault.Fault {
	if slices.Contains(BuiltIn, metric) {
		return fault.Invalid(pointer, "is a built-in metric, which quota.get shows; use another name")
	}
	return checkMetric(pointer, metric)
}

// OrgInput names an organization.
type OrgInput struct {
	ID urn.ID `json:"id" op:"path,id=org" doc:"the organization"`
}

func (in OrgInput) target() op.Target { return op.Scope(in.ID) }

// The permissions of readers, besides the level admin on the organization, and of writers. A host that acts for a user has neither.
var (
	readers = []op.Permission{op.ReadBilling, op.ActAsHost, op.Administer}
	writers = []op.Permission{op.WriteBilling, op.ActAsHost, op.Administer}
)

// forReaders is the Access of a query about the organization that target returns.
func forReaders[In any](action string, target func(In) op.Target) op.Access {
	a := op.May(action, op.Admin, target).Imposed().SeenBy(op.WriteBilling)
	for _, p := range readers {
		a = a.OrHolding(p)
	}
	return a
}

func forWriters[In any](action string, target func(In) op.Target) op.Access {
	return op.On(op.Holding(action, writers...), target).Imposed().SeenBy(op.ReadBilling)
}

func findOrg(v state.View, id urn.ID) (*tenancy.Header, error) {
	if h, ok := tenancy.Find(v, id); ok && h.Kind == tenancy.KindOrg {
		return h, nil
	}
	return nil, op.NotFound()
}

package billing

import (
	"cmp"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/core/urn"
)

// Subscription is the time in which an organization has a plan.
type Subscription struct {
	OrgID       urn.ID      `json:"org_id" doc:"the organization"`
	Plan        *string     `json:"plan" doc:"the name of the plan; null in the answer to a call that ends the subscription"`
	Status      string      `json:"status" doc:"scheduled, active or ended"`
	EffectiveAt state.Time  `json:"effective_at" doc:"when it starts; with a null plan, when the subscription ends"`
	EndsAt      *state.Time `json:"ends_at" doc:"when it ends; null if no end is set"`
	Terms       *Plan       `json:"terms" op:"section=prices" doc:"the version of the plan that is charged in the current month, or in the first or last one of the subscription, with the limits that apply"`
	NextTerms   *Plan       `json:"next_terms,omitempty" op:"section=prices" doc:"the version that is charged from the next month on, if its prices, currency or proration differ"`
}

// Columns implements op.Tabular.
func (Subscription) Columns() []string {
	return []string{"plan", "status", "effective_at", "ends_at", "terms.version", "terms.currency", "next_terms.version?"}
}

// shown returns the subscription with the terms that it is charged.
func (p *period) shown(v state.View, end, now state.Time) Subscription {
	s := p.withNewestTerms(v, end, now)
	if p.Plan == "" {
		return s
	}
	last := cmp.Or(end, state.MaxTime) - 1
	month := max(min(now, last), p.EffectiveAt).Month(0)
	newest := s.Terms
	s.Terms = new(p.termsIn(v, month).shown())
	s.Terms.Limits, s.Terms.Archived = newest.Limits, newest.Archived
	if next := month.Month(1); next <= last {
		if plan := planAt(v, p.Plan, next); !plan.chargesLike(s.Terms) {
			s.NextTerms = new(plan.shown())
		}
	}
	return s
}

// answer returns the output of SetSubscription. It is stored under idempotency keys, so it depends on the feature level.
func (p *period) answer(tx *op.Tx) Subscription {
	if !feature.Proration.Enabled(tx) {
		return p.withNewestTerms(tx, 0, tx.Time())
	}
	return p.shown(tx, 0, tx.Time())
}

func (p *period) withNewestTerms(v state.View, end, now state.Time) Subscription {
	s := Subscription{OrgID: p.OrgID, Status: "active", EffectiveAt: cmp.Or(p.EffectiveAt, now)}
	switch {
	case p.EffectiveAt > now:
		s.Status = "scheduled"
	case p.Plan == "" || end != 0 && end <= now:
		s.Status = "ended"
	}
	s.EndsAt = optional.Of(end)
	if p.Plan != "" {
		s.Plan, s.Terms = &p.Plan, new(planAt(v, p.Plan, cmp.Or(end, state.MaxTime)).shown())
	}
	return s
}

// SubscriptionInput is the input of SetSubscription.
type SubscriptionInput struct {
	OrgInput
	Plan        op.Patch[string] `json:"plan,omitzero" op:"required,min=1,max=64" doc:"the name of the plan; null ends the subscription"`
	EffectiveAt state.Time       `json:"effective_at,omitzero" doc:"when the change takes effect: now (default), or within five years"`
}

// clockSkew is how far in the past effective_at still means now.
const clockSkew = 30 * state.Second

var exampleSubscription = Subscription{OrgID: sample.Org, Plan: &examplePlan.Name, Status: "active", EffectiveAt: sample.Time, Terms: &examplePlan}

// SetSubscription changes the plan of an organization.
var SetSubscription = op.NewCommand(Subscriptions, op.Spec[SubscriptionInput, Subscription]{
	Name: "set", Since: feature.Billing, Summary: "Give an organization a plan, or end its subscription.",
	Route: "PUT /v1/orgs/{id}/subscription",
	Doc: "The subscription ends the one before it, and replaces one that has not started. Naming the current plan keeps its subscription. " +
		"A new subscription gets the newest version of its plan. A month is priced by its last subscription, unless one of its plans has prorate.",
	Access: forWriters("update", SubscriptionInput.target), Faults: []fault.Code{fault.NotFound, fault.InvalidTransition, fault.OrgNotActive, fault.LimitExceeded},
	Example: SubscriptionInput{OrgInput: OrgInput{sample.Org}, Plan: op.Put(examplePlan.Name)},
	Result:  exampleSubscription, Undo: op.Reversible("a rollback of the audit entry"),
	Validate: func(in *SubscriptionInput) *fault.Fault {
		if name := in.Plan.Or(""); name != "" {
			return checkName("/plan", name, "_.-")
		}
		return nil
	},
	Frozen: op.ByOperator,
}, func(tx *op.Tx, in SubscriptionInput) (Subscription, error) {
	org, err := findOrg(tx, in.ID)
	now := tx.Time()
	switch {
	case err != nil:
		return Subscription{}, err
	case org.Archived:
		return Subscription{}, org.CheckWritable()
	case in.EffectiveAt != 0 && (in.EffectiveAt < now-clockSkew || in.EffectiveAt > now.Month(61)):
		return Subscription{}, fault.Invalid("/effective_at", "must be now or within the next five years")
	}

	before := scheduleOf(tx, org.ID)
	s := schedule{OrgID: org.ID, Version: before.Version, Current: before.at(now)}
	p := period{OrgID: org.ID, Number: s.Version + 1, Previous: s.Current.Number, Plan: in.Plan.Or(""), EffectiveAt: max(in.EffectiveAt, now)}
	pending := before.Next.EffectiveAt > now
	switch {
	case pending && p.Plan == before.Next.Plan && p.EffectiveAt == before.Next.EffectiveAt:
		return before.Next.answer(tx), nil
	case p.Plan == s.Current.Plan:
		p.Number, p.EffectiveAt, p.PlanVersion = s.Current.Number, s.Current.EffectiveAt, s.Current.PlanVersion
		if !pending {
			return p.answer(tx), nil
		}
	default:
		if err := s.add(tx, &p); err != nil {
			return Subscription{}, err
		}
	}

	s.Version++
	schedules.Put(tx.Tx, &s)
	if p.First != 0 && p.Plan != "" {
		if err := checkMonth(tx, org, p.EffectiveAt.Month(0)); err != nil {
			return Subscription{}, err
		}
	}

	r := op.Record{
		Action: "update", Entity: EntitySubscription, TargetID: org.ID, ScopeID: org.ID, After: &s,
		Metadata: []fault.Member{{Name: "plan", Value: p.Plan}, {Name: "effective_at", Value: cmp.Or(p.EffectiveAt, now).String()}},
	}

	if before.Version > 0 {
		r.Before = &before
	}

	tx.Record(r)
	return p.answer(tx), nil
})

// add stores a new period, and makes it the current or the next one.
func (s *schedule) add(tx *op.Tx, p *period) error {
	plan, ok := findPlan(tx, urn.ID(p.Plan))
	switch {
	case p.Plan == "":
	case !ok:
		return fault.New(fault.NotFound, "the plan does not exist; create it with plan.set").At(fault.Item{Pointer: "/plan", Code: string(fault.NotFound), Detail: "does not exist"})
	case plan.Archived:
		return fault.New(fault.InvalidTransition, "the plan is archived and accepts no new subscriptions; choose another one")
	}

	if feature.Proration.Enabled(tx) {
		p.First = p.Number
		if s.Current.Number != 0 && s.Current.EffectiveAt.Month(0) == p.EffectiveAt.Month(0) {
			p.First = cmp.Or(s.Current.First, s.Current.Number)
		}
		if ok && p.EffectiveAt == tx.Time() {
			p.PlanVersion = plan.Version
		}
		cutUsage(tx, p.OrgID, p.EffectiveAt)
		stored.Cut(tx, p.OrgID, p.EffectiveAt)
	}

	periods.Insert(tx.Tx, p)
	p.scheduleInvoice(tx)
	if p.EffectiveAt > tx.Time() {
		s.Next = *p
	} else {
		s.Current = *p
	}

	return nil
}

// ListInput selects a page of a list about an organization.
type ListInput struct {
	OrgInput
	op.Paging
}

// ListSubscriptions lists the subscriptions of an organization.
var ListSubscriptions = op.NewQuery(Subscriptions, op.Spec[ListInput, op.Page[Subscription]]{
	Name: "list", Summary: "List the subscriptions of an organization with the terms that they are charged, newest first.", Route: "GET /v1/orgs/{id}/subscriptions",
	Access: forReaders("read", ListInput.target), Faults: []fault.Code{fault.NotFound, fault.InvalidCursor},
	Example: ListInput{OrgInput: OrgInput{sample.Org}}, Result: op.NewPage([]Subscription{exampleSubscription}, ""),
}, func(v *op.View, in ListInput) (op.Page[Subscription], error) {
	org, err := findOrg(v, in.ID)
	if err != nil {
		return op.Page[Subscription]{}, err
	}
	last, err := strconv.ParseUint(cmp.Or(in.Cursor, "0"), 10, 64)
	if err != nil {
		return op.Page[Subscription]{}, op.ForeignCursor()
	}
	page := op.PageBuilder[Subscription]{Paging: in.Paging}
	for p, end := range subscriptionsOf(v, org, state.MaxTime) {
		if (last == 0 || p.Number < last) && !page.Add(p.shown(v, end, v.At), true, op.CursorOf(p.Number)) {
			break
		}
	}
	return page.Page(), nil
})

var subscriptionUnchanged = fault.Reason("subscription-unchanged", "the subscription is already as it was")

var _ = op.NewRowEntity(Subscriptions, op.RowEntity[schedule]{
	Name: EntitySubscription, Since: feature.Billing, Find: findSchedule,
	State: func(_ state.View, s *schedule) op.EntityState {
		return op.EntityState{ScopeID: s.OrgID, Version: s.Version, Ended: s.Current.Number+s.Next.Number == 0, State: s, Content: []period{s.Current, s.Next}}
	},
	Rights: func(v state.View, org urn.ID) (see, revert []op.Right) {
		see, revert = planRights(v, org)
		return append(see, op.Right{Target: op.Scope(org), Level: op.Admin}), revert
	},
	Revert: func(tx *op.Tx, s, was *schedule) error {
		was = cmp.Or(was, &schedule{})
		if s.Current == was.Current && s.Next == was.Next {
			return op.NothingToRevert(subscriptionUnchanged)
		}
		s.Version, s.Current, s.Next = s.Version+1, was.Current, was.Next
		schedules.Put(tx.Tx, s)
		if feature.Proration.Enabled(tx) && s.Next.EffectiveAt > tx.Time() {
			stored.Cut(tx, s.OrgID, s.Next.EffectiveAt)
		}
		org, _ := tenancy.Find(tx, s.OrgID)
		for p := range subscriptionsOf(tx, org, state.MaxTime) { // their deadlines may have passed while they were rolled back
			p.scheduleInvoice(tx)
		}
		return nil
	},
})

var _ = op.Declare(Subscriptions, op.Freezing{Entity: EntitySubscription, Allows: op.IfOperator})

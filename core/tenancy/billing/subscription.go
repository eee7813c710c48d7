package billing

import (
	"cmp"
	"iter"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// period is the time from which an organization has a plan, or none. It lasts until the next one. Periods never change and name
// the one before them, so a rollback restores the whole timeline by restoring the schedule.
type period struct {
	OrgID urn.ID `cbor:"1,keyasint,omitempty" json:"-"`
	// Number is the version of the schedule that added the period; 0 for no period.
	Number      uint64     `cbor:"2,keyasint,omitempty" json:"-"`
	Previous    uint64     `cbor:"3,keyasint,omitempty" json:"-"`
	Plan        string     `cbor:"4,keyasint,omitempty" json:"plan,omitempty"`
	EffectiveAt state.Time `cbor:"5,keyasint,omitempty" json:"effective_at,omitzero"`
}

// schedule has the newest periods of an organization. Next had not started when it was set.
type schedule struct {
	OrgID   urn.ID `cbor:"1,keyasint" json:"org_id"`
	Version uint64 `cbor:"2,keyasint" json:"version"`
	Current period `cbor:"3,keyasint" json:"current,omitzero"`
	Next    period `cbor:"4,keyasint" json:"next,omitzero"`
}

var (
	scheduleSpace = key.Declare(key.Space{ID: 0xE30B, Layer: "billing", Name: "subscription", Hot: true})
	schedules     = state.TableOn(scheduleSpace, func(s *schedule) []any { return []any{s.OrgID} })
	periods       = state.TableOn(key.Declare(key.Space{ID: 0xE30C, Layer: "billing", Name: "subscription_period"}),
		func(p *period) []any { return []any{p.OrgID, p.Number} })
)

func findSchedule(v state.View, org urn.ID) (*schedule, bool) {
	return schedules.FindByID(v, urn.PrefixOrg, org)
}

func scheduleOf(v state.View, org urn.ID) schedule {
	if s, ok := findSchedule(v, org); ok {
		return *s
	}
	return schedule{OrgID: org}
}

// at returns the period at a time that is not before the last change.
func (s schedule) at(now state.Time) period {
	if s.Next.Number != 0 && s.Next.EffectiveAt <= now {
		return s.Next
	}
	return s.Current
}

// subscriptionsOf returns the periods of an organization that have a plan, newest first, with their ends; 0 for an open one.
// The revocation of the organization ends the last one.
func subscriptionsOf(v state.View, org *tenancy.Header) iter.Seq2[*period, state.Time] {
	return func(yield func(*period, state.Time) bool) {
		s, end := scheduleOf(v, org.ID), org.EndedAt
		for p, ok := periods.Find(v, org.ID, cmp.Or(s.Next.Number, s.Current.Number)); ok; p, ok = periods.Find(v, org.ID, p.Previous) {
			state.Charge(v, state.RecordWork)
			if end != 0 && p.EffectiveAt > end {
				continue
			}
			if p.Plan != "" && !yield(p, end) {
				return
			}
			end = p.EffectiveAt
		}
	}
}

// lastIn returns the last subscription that an organization has from one time until before another.
func lastIn(v state.View, org *tenancy.Header, from, until state.Time) (*period, bool) {
	for p, end := range subscriptionsOf(v, org) {
		if end != 0 && end <= from {
			break
		}
		if p.EffectiveAt < until && end != p.EffectiveAt {
			return p, true
		}
	}
	return nil, false
}

// Subscription is the time in which an organization has a plan.
type Subscription struct {
	OrgID       urn.ID      `json:"org_id" doc:"the organization"`
	Plan        *string     `json:"plan" doc:"the name of the plan; null in the answer to a call that ends the subscription"`
	Status      string      `json:"status" doc:"scheduled, active or ended"`
	EffectiveAt state.Time  `json:"effective_at" doc:"when it starts; with a null plan, when the subscription ends"`
	EndsAt      *state.Time `json:"ends_at" doc:"when it ends; null if no end is set"`
	Terms       *Plan       `json:"terms" op:"section=prices" doc:"the newest version of the plan; for an ended subscription, the version at its end"`
}

// Columns implements op.Tabular.
func (Subscription) Columns() []string { return []string{"plan", "status", "effective_at", "ends_at"} }

func (p *period) shown(v state.View, end, now state.Time) Subscription {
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
	Name: "set", Since: Since, Summary: "Give an organization a plan, or end its subscription.", Route: "PUT /v1/orgs/{id}/subscription",
	Doc: "The subscription ends the one before it, and replaces one that has not started. Naming the current plan keeps its subscription. " +
		"A month is priced by the last plan that the organization had in it, without proration.",
	Access: forWriters("update", SubscriptionInput.target), Faults: []fault.Code{fault.NotFound, fault.InvalidTransition, fault.OrgNotActive},
	Example: SubscriptionInput{OrgInput: OrgInput{sample.Org}, Plan: op.Put(examplePlan.Name)},
	Result:  exampleSubscription, Undo: op.Reversible("a rollback of the audit entry"),
	Validate: func(in *SubscriptionInput) *fault.Fault {
		if name := in.Plan.Or(""); name != "" {
			return checkName("/plan", name, "_.-")
		}
		return nil
	},
}, func(tx *op.Tx, in SubscriptionInput) (Subscription, error) {
	org, err := findOrg(tx, in.ID)
	now := tx.Time()
	switch {
	case err != nil:
		return Subscription{}, err
	case org.Archived:
		return Subscription{}, org.CheckOpen()
	case in.EffectiveAt != 0 && (in.EffectiveAt < now-clockSkew || in.EffectiveAt > now.Month(61)):
		return Subscription{}, fault.Invalid("/effective_at", "must be now or within the next five years")
	}
	before := scheduleOf(tx, org.ID)
	s := schedule{OrgID: org.ID, Version: before.Version, Current: before.at(now)}
	p := period{OrgID: org.ID, Number: s.Version + 1, Previous: s.Current.Number, Plan: in.Plan.Or(""), EffectiveAt: max(in.EffectiveAt, now)}
	pending := before.Next.EffectiveAt > now
	switch {
	case pending && p.Plan == before.Next.Plan && p.EffectiveAt == before.Next.EffectiveAt:
		return before.Next.shown(tx, 0, now), nil
	case p.Plan == s.Current.Plan:
		p.Number, p.EffectiveAt = s.Current.Number, s.Current.EffectiveAt
		if !pending {
			return p.shown(tx, 0, now), nil
		}
	default:
		if err := s.add(tx, p); err != nil {
			return Subscription{}, err
		}
	}
	s.Version++
	schedules.Put(tx.Tx, &s)
	r := op.Record{
		Action: "update", Entity: EntitySubscription, TargetID: org.ID, ScopeID: org.ID, After: &s,
		Metadata: []fault.Member{{Name: "plan", Value: p.Plan}, {Name: "effective_at", Value: cmp.Or(p.EffectiveAt, now).String()}},
	}
	if before.Version > 0 {
		r.Before = &before
	}
	tx.Record(r)
	return p.shown(tx, 0, now), nil
})

// add stores a new period, and makes it the current or the next one.
func (s *schedule) add(tx *op.Tx, p period) error {
	switch plan, ok := findPlan(tx, urn.ID(p.Plan)); {
	case p.Plan == "":
	case !ok:
		return fault.New(fault.NotFound, "the plan does not exist; create it with plan.set").At(fault.Item{Pointer: "/plan", Code: string(fault.NotFound), Detail: "does not exist"})
	case plan.Archived:
		return fault.New(fault.InvalidTransition, "the plan is archived and accepts no new subscriptions; choose another one")
	}
	periods.Insert(tx.Tx, &p)
	p.scheduleInvoice(tx)
	if p.EffectiveAt > tx.Time() {
		s.Next = p
	} else {
		s.Current = p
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
	Name: "list", Summary: "List the subscriptions of an organization with the terms of their plans, newest first.", Route: "GET /v1/orgs/{id}/subscriptions",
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
	for p, end := range subscriptionsOf(v, org) {
		if (last == 0 || p.Number < last) && !page.Add(p.shown(v, end, v.At), true, op.CursorOf(p.Number)) {
			break
		}
	}
	return page.Page(), nil
})

var subscriptionUnchanged = fault.Reason("subscription-unchanged", "the subscription is already as it was")

var _ = op.NewRowEntity(Subscriptions, op.RowEntity[schedule]{
	Name: EntitySubscription, Since: Since, Find: findSchedule,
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
		org, _ := tenancy.Find(tx, s.OrgID)
		for p := range subscriptionsOf(tx, org) { // their deadlines may have passed while they were rolled back
			p.scheduleInvoice(tx)
		}
		return nil
	},
})

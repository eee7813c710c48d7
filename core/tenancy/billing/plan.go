package billing

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// DefaultPlan is the plan whose limits apply to organizations without a subscription.
const DefaultPlan = "default"

// Price is one price of a plan.
type Price struct {
	Amount   int64  `cbor:"1,keyasint" json:"amount" op:"required,min=0,max=9007199254740991" doc:"the price in minor units of the currency, such as cents"`
	Metric   string `cbor:"2,keyasint,omitempty" json:"metric,omitempty" doc:"a metric of the application, members, stored_objects or stored_bytes; absent for a fixed price"`
	Included int64  `cbor:"3,keyasint,omitempty" json:"included,omitempty" op:"min=0,max=9007199254740991" doc:"the quantity that is free in each month"`
	Per      int64  `cbor:"4,keyasint,omitempty" json:"per,omitempty" op:"min=1,max=9007199254740991" doc:"the quantity that costs amount; default 1"`
	Interval string `cbor:"5,keyasint,omitempty" json:"interval,omitempty" op:"enum=month|year" doc:"month (default); year charges a fixed price in the first month of a subscription and in every twelfth after it"`
}

const yearly = "year"

func (p *Price) check(at string) *fault.Fault {
	switch {
	case p.Metric == "" && p.Included != 0:
		return fault.Invalid(at+"/included", "requires metric")
	case p.Metric == "" && p.Per > 1:
		return fault.Invalid(at+"/per", "requires metric")
	case p.Metric == "":
		return nil
	case p.Interval == yearly:
		return fault.Invalid(at+"/interval", "can be year only for a fixed price; omit it, or metric")
	case slices.Contains(BuiltIn, p.Metric) && !isPeak(p.Metric):
		return fault.Invalid(at+"/metric", "has no price; among the built-in metrics, only members, stored_objects and stored_bytes have one")
	}
	return checkMetric(at+"/metric", p.Metric)
}

// Terms are the content of a version of a plan.
type Terms struct {
	Currency string  `cbor:"1,keyasint" json:"currency" op:"required" doc:"an ISO 4217 code, such as EUR"`
	Limits   []Limit `cbor:"2,keyasint,omitempty" json:"limits,omitzero" op:"max=50" doc:"at most 50 limits; new ones apply immediately"`
	Prices   []Price `cbor:"3,keyasint,omitempty" json:"prices,omitzero" op:"max=50" doc:"at most 50 prices; new ones apply to new subscriptions, and to existing ones from the next month on"`
	Archived bool    `cbor:"4,keyasint,omitempty" json:"archived" doc:"whether the plan refuses new subscriptions"`
}

// Plan is one version of a plan.
type Plan struct {
	Name      string `cbor:"1,keyasint" json:"name" doc:"the name of the plan"`
	Version   uint64 `cbor:"2,keyasint" json:"version" doc:"increased by each change"`
	Terms     `cbor:"3,keyasint"`
	UpdatedAt state.Time `cbor:"4,keyasint" json:"updated_at" doc:"when this version was written"`
	Prorate   bool       `cbor:"5,keyasint,omitempty" json:"prorate,omitempty" doc:"whether subscriptions pay only for their own time"`
}

// chargesLike reports whether two versions give the same invoices.
func (p *Plan) chargesLike(other *Plan) bool {
	return p.Currency == other.Currency && p.Prorate == other.Prorate && slices.Equal(p.Prices, other.Prices)
}

func (p *Plan) equal(other *Plan) bool {
	return p.chargesLike(other) && p.Archived == other.Archived && slices.Equal(p.Limits, other.Limits)
}

// hasPrice reports whether the plan has a price for a metric.
func (p *Plan) hasPrice(metric string) bool {
	return slices.ContainsFunc(p.Prices, func(price Price) bool { return price.Metric == metric })
}

// ETagVersion returns the version for the ETag header.
func (p Plan) ETagVersion() uint64 { return p.Version }

// Columns implements op.Tabular.
func (Plan) Columns() []string {
	return []string{"name", "version", "currency", "archived", "updated_at"}
}

// shown returns the plan with empty lists instead of none.
func (p Plan) shown() Plan {
	p.Limits, p.Prices = append([]Limit{}, p.Limits...), append([]Price{}, p.Prices...)
	return p
}

var (
	planSpace    = key.Declare(key.Space{ID: 0xE308, Layer: "billing", Name: "plan", Hot: true})
	plans        = state.TableOn(planSpace, func(p *Plan) []any { return []any{p.Name} })
	planVersions = state.TableOn(key.Declare(key.Space{ID: 0xE309, Layer: "billing", Name: "plan_version"}),
		func(p *Plan) []any { return []any{p.Name, p.UpdatedAt, p.Version} })
)

func findPlan(v state.View, name urn.ID) (*Plan, bool) {
	return plans.Get(v, state.Key(planSpace, string(name)))
}

// planAt returns the version of an existing plan at a time, or else its first one.
func planAt(v state.View, name string, at state.Time) *Plan {
	p, ok := state.First(planVersions.Scan(v, state.Range{Prefix: planVersions.Key(name), After: planVersions.Key(name, at+1), Reverse: true}))
	if !ok {
		p, _ = state.First(planVersions.Under(v, name))
	}
	return p
}

// next stores the next version of the plan, with the content of another.
func (p Plan) next(tx *op.Tx, content *Plan) Plan {
	p.Version, p.UpdatedAt = p.Version+1, tx.Time()
	p.Terms, p.Prorate = content.Terms, content.Prorate
	plans.Put(tx.Tx, &p)
	planVersions.Insert(tx.Tx, &p)
	return p
}

// PlanInput contains the whole plan.
type PlanInput struct {
	Name string `json:"name" op:"path,segment" doc:"1 to 64 characters from a-z, 0-9, _, . and -"`
	Terms
	Prorate bool `json:"prorate,omitempty" op:"schema=2,since=12" doc:"charge each subscription for the usage within its own time, and fixed prices by days"`
}

// checkLevel keeps a price for members out of the log while the cluster does not count them.
func (in *PlanInput) checkLevel(env op.Env) error {
	i := slices.IndexFunc(in.Prices, func(p Price) bool { return p.Metric == Members })
	if i < 0 {
		return nil
	}
	return op.Inspect(env, func(v *op.View) error {
		if !feature.MemberCounts.Enabled(v) {
			return fault.Invalid("/prices/"+strconv.Itoa(i)+"/metric", "can have a price from feature level 12 on; raise it with weir db migrate")
		}
		return nil
	})
}

func (in *PlanInput) validate() *fault.Fault {
	f := checkName("/name", in.Name, "_.-")
	for i, l := range in.Limits {
		at := "/limits/" + strconv.Itoa(i)
		if f = cmp.Or(f, l.check(at)); f == nil && slices.ContainsFunc(in.Limits[:i], l.sameAs) {
			f = fault.Invalid(at, "repeats the metric and the window of an earlier limit; remove one")
		}
	}
	for i := range in.Prices {
		f = cmp.Or(f, in.Prices[i].check("/prices/"+strconv.Itoa(i)))
	}
	return f
}

var examplePlan = Plan{Name: "pro", Version: 1, UpdatedAt: sample.Time, Terms: Terms{
	Currency: "EUR", Limits: []Limit{{Metric: "emails", Limit: 1000, Window: Month}}, Prices: []Price{{Amount: 900}, {Amount: 2, Metric: "emails", Included: 100}},
}}

// SetPlan creates a plan or adds a version.
var SetPlan = op.NewCommand(Plans, op.Spec[PlanInput, Plan]{
	Name: "set", Schema: 2, Since: feature.Billing, Summary: "Create a plan, or replace it with a new version.",
	Route:  "PUT /v1/plans/{name}",
	Doc:    "New subscriptions get the new prices and currency, and existing ones get them from the next month on. Equal terms add no version.",
	Access: op.Holding("update", writers...), Faults: []fault.Code{fault.VersionConflict, fault.InvalidTransition}, Versioned: true,
	Example: PlanInput{Name: examplePlan.Name, Terms: examplePlan.Terms}, Result: examplePlan, Undo: op.Reversible("plan.set with the previous terms"),
	Validate: (*PlanInput).validate,
	Prepare:  func(env op.Env, in *PlanInput) (string, error) { return "", in.checkLevel(env) },
	Normalize: func(in *PlanInput) *fault.Fault {
		var known bool
		if in.Currency, known = normalizeCurrency(in.Currency); !known {
			return fault.Invalid("/currency", "is not a known currency; use an ISO 4217 code such as EUR or USD")
		}
		return nil
	},
}, func(tx *op.Tx, in PlanInput) (Plan, error) {
	r := op.Record{Action: "create", Entity: EntityPlan, TargetID: urn.ID(in.Name)}
	p := Plan{Name: in.Name}
	if before, ok := findPlan(tx, r.TargetID); ok {
		p, r.Action, r.Before = *before, "update", before.shown()
	}

	if f := tx.CheckVersion(p.Version, 0); f != nil {
		return Plan{}, f
	}

	content := &Plan{Terms: in.Terms, Prorate: in.Prorate}
	if p.equal(content) {
		return p.shown(), nil
	}

	affectsMonths := p.Version > 0 && (p.Currency != in.Currency || in.Prorate && !p.Prorate)
	p = p.next(tx, content)
	if affectsMonths && feature.Proration.Enabled(tx) {
		if err := checkScheduled(tx, p.Name); err != nil {
			return Plan{}, err
		}
	}

	r.After = p.shown()
	tx.Record(r)
	return p.shown(), nil
})

// ListPlans lists the newest version of each plan.
var ListPlans = op.NewQuery(Plans, op.Spec[op.Paging, op.Page[Plan]]{
	Name: "list", Summary: "List the plans by name, including archived ones.", Route: "GET /v1/plans",
	Access: op.Holding("list", readers...), Faults: []fault.Code{fault.InvalidCursor}, Result: op.NewPage([]Plan{examplePlan}, ""),
}, func(v *op.View, in op.Paging) (op.Page[Plan], error) {
	show := func(p *Plan) (Plan, bool) { return p.shown(), true }
	return op.PageBy(plans.Scan(v, state.AfterPart(in.Cursor, planSpace)), in, show, func(p *Plan) op.Cursor { return op.Cursor(p.Name) }), nil
})

var planRights = op.Holders(append(slices.Clip(readers), op.ReadAudit, op.WriteBilling), writers...)

var planUnchanged = fault.Reason("plan-unchanged", "the plan already has these terms")

var _ = op.NewRowEntity(Plans, op.RowEntity[Plan]{
	Name: EntityPlan, Since: feature.Billing, Find: findPlan, Rights: planRights,
	State: func(_ state.View, p *Plan) op.EntityState {
		shown := p.shown()
		content := struct {
			Terms
			Prorate bool `json:"prorate,omitempty"`
		}{shown.Terms, p.Prorate}
		return op.EntityState{Version: p.Version, Ended: p.Archived && len(p.Limits)+len(p.Prices) == 0, State: shown, Content: content}
	},
	Revert: func(tx *op.Tx, p, was *Plan) error {
		if was == nil { // subscriptions may refer to the plan
			was = &Plan{Terms: Terms{Currency: p.Currency, Archived: true}}
		}
		if p.equal(was) {
			return op.NothingToRevert(planUnchanged)
		}
		p.next(tx, was)
		return nil
	},
})

package rules

import (
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// VersionsInput names a rule.
type VersionsInput struct {
	ID urn.ID `json:"id" op:"path,id=rul" doc:"the rule ID"`
	op.Paging
}

// Version is one version of a rule.
type Version struct {
	ID         urn.ID     `json:"id" doc:"the version ID"`
	RuleID     urn.ID     `json:"rule_id" doc:"the rule ID"`
	Number     uint64     `json:"version" doc:"the version number, starting at 1"`
	Effect     string     `json:"effect" doc:"allow or deny"`
	Priority   int64      `json:"priority" doc:"the position in lists and reports"`
	Conditions op.JSON    `json:"conditions" doc:"the conditions under which the rule matches"`
	Effects    *bool      `json:"effects,omitempty" doc:"false if the version applies only to the calls whose own action it names; absent otherwise"`
	Reach      string     `json:"reach,omitempty" doc:"organization if the version covers all of the organization; absent otherwise"`
	Message    string     `json:"message,omitempty" doc:"the text that a denial shows; absent if the version has none"`
	CreatedAt  state.Time `json:"created_at" doc:"when the version was created"`
	CreatedBy  urn.ID     `json:"created_by" doc:"the principal that created the version"`
	Reason     string     `json:"change_reason" doc:"the reason that the principal stated"`
}

// TableColumns implements op.Listed.
func (Version) TableColumns() []string {
	return []string{"version", "effect", "conditions!", "created_at", "created_by", "change_reason", "priority"}
}

// Versions lists the versions of a rule, oldest first.
var Versions = op.NewQuery(Ops, op.Spec[VersionsInput, op.Page[Version]]{
	Name:    "versions",
	Summary: "List the versions of a rule.",
	Route:   "GET /v1/rules/{id}/versions",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.InvalidCursor},
	Example: VersionsInput{ID: exampleID},
	Result: op.NewPage([]Version{{
		ID: "ver_01890a5d0c1e7000a00000000000000a", RuleID: exampleID, Number: 1, Effect: Deny, Conditions: example.Conditions,
		CreatedAt: sample.Time, CreatedBy: "root", Reason: "created",
	}}, ""),
	Validate: func(in *VersionsInput) *fault.Fault {
		if _, err := strconv.ParseUint(in.Cursor, 10, 64); in.Cursor != "" && err != nil {
			return op.ForeignCursor()
		}
		return nil
	},
}, func(v *op.View, in VersionsInput) (op.Page[Version], error) {
	r, err := findReadable(v, in.ID)
	if err != nil {
		return op.Page[Version]{}, err
	}
	within := state.Range{Prefix: state.Key(key.RuleVersion, r.ID)}
	if n, err := strconv.ParseUint(in.Cursor, 10, 64); err == nil {
		within.After = state.Key(key.RuleVersion, r.ID, n)
	}
	show := func(x *version) (Version, bool) {
		return Version{
			ID: x.ID, RuleID: x.RuleID, Number: x.Number, Effect: x.Body.Effect, Priority: x.Body.Priority,
			Conditions: x.Body.conditions(), Effects: x.Body.optedOut(), Message: x.Body.Message,
			Reach: x.Body.reach(), CreatedAt: x.CreatedAt, CreatedBy: x.CreatedBy, Reason: x.Reason,
		}, true
	}
	return op.EagerPageBy(versions.Scan(v, within), in.Paging, show, func(x *version) op.Cursor { return op.CursorOf(x.Number) }), nil
})

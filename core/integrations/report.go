package integrations

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Incidents counts the failures of a plugin outside of the runs that are stored. It has no causes, by which a program could pass on more
// of the content that it checks.
type Incidents struct {
	ID       urn.ID     `cbor:"1,keyasint" json:"-"`
	Failures uint64     `cbor:"2,keyasint,omitempty" json:"before_failures" doc:"the number of failed runs of before-hooks since the installation; their callers get the cause"`
	FailedAt state.Time `cbor:"3,keyasint,omitempty" json:"last_before_failure_at,omitzero" doc:"when the last one was reported"`
	// RefusedAt is the time of the last audit entry about a refused request.
	RefusedAt state.Time `cbor:"4,keyasint,omitempty" json:"-"`
}

var incidents = state.TableOn(key.Declare(key.Space{ID: 0xE324, Layer: "integrations", Name: "plugin_incidents", Volatile: true, Hot: true}),
	func(i *Incidents) []any { return []any{i.ID} })

// IncidentsOf returns a copy of the incidents of a plugin.
func IncidentsOf(v state.View, id urn.ID) Incidents {
	if stored, ok := incidents.Find(v, id); ok {
		return *stored
	}
	return Incidents{ID: id}
}

// RefusalsEvery is the shortest time between two audit entries about refused requests of a plugin.
const RefusalsEvery = state.Minute

// ReportInput is the input of Report.
type ReportInput struct {
	ID       urn.ID `json:"id" op:"required,id=plg" doc:"the plugin"`
	Failures uint64 `json:"failures,omitempty" doc:"the number of before-hooks that failed on the node since its last report"`
	Refused  string `json:"refused,omitempty" op:"max=32" doc:"why a request of an after-hook was refused"`
	Host     string `json:"host,omitempty" op:"max=260" doc:"the host of that request"`
}

// Report stores what a node has seen of a plugin.
var Report = op.NewCommand(Ops, op.Spec[ReportInput, op.Nothing]{
	Name: "report", Since: feature.Plugins,
	Summary: "Count failed before-hooks, and record a refused request of a plugin.", Access: op.Internal("report"),
	Example: ReportInput{ID: Example.ID}, Undo: op.Final(fault.Reason("plugin-ran", "the plugin has run")),
}, func(tx *op.Tx, in ReportInput) (none op.Nothing, _ error) {
	p, ok := Find(tx, in.ID)
	if !ok || p.Status == Uninstalled {
		return none, nil
	}
	row := IncidentsOf(tx, p.ID)
	if in.Failures > 0 {
		row.Failures, row.FailedAt = row.Failures+in.Failures, tx.Time()
	}
	if in.Refused != "" && tx.Time() >= row.RefusedAt+RefusalsEvery {
		r := p.Entry("access_check", fault.Member{Name: "requested_action", Value: "http"}, fault.Member{Name: "reason", Value: in.Refused}, fault.Member{Name: "host", Value: in.Host})
		r.Operation, r.Denied, r.By = "plugin.report", true, &op.Actor{Caller: op.Caller{ID: p.PrincipalID(), Credential: p.ID}}
		tx.Record(r)
		row.RefusedAt = tx.Time()
	}
	incidents.Put(tx.Tx, &row)
	return none, nil
})

package system

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
)

// Maintenance modes.
const (
	// Off accepts all requests.
	Off = "off"
	// ReadOnly rejects all changes except those that revoke access or free space.
	ReadOnly = "read_only"
	// AdminOnly rejects all requests except from cluster administrators.
	AdminOnly = "admin_only"
)

// Maintenance is the current maintenance mode and its reason.
type Maintenance struct {
	Mode   string     `cbor:"1,keyasint" json:"mode" doc:"off, read_only or admin_only"`
	Reason string     `cbor:"2,keyasint,omitempty" json:"reason,omitempty" doc:"the reason that rejected callers receive"`
	Until  state.Time `cbor:"3,keyasint,omitempty" json:"until,omitzero" doc:"when maintenance ends automatically"`
	Since  state.Time `cbor:"4,keyasint,omitempty" json:"since,omitzero" doc:"when the mode was set"`
}

// MaintenanceOf returns the maintenance mode of a view at a time.
func MaintenanceOf(v state.View, now state.Time) Maintenance {
	s, founded := peek(v)
	if !founded || s.Maintenance == nil || s.Maintenance.Until != 0 && s.Maintenance.Until <= now {
		return Maintenance{Mode: Off}
	}
	return *s.Maintenance
}

// Retry-After of rejected requests: the time until the end of the maintenance,
// between minRetry and maxRetry, or defaultRetry if the end is unknown.
const (
	minRetry     = state.Second
	defaultRetry = 30 * state.Second
	maxRetry     = state.Hour
)

// CheckMaintenance returns a fault if maintenance mode rejects the call. Relief commands and logins
// are always accepted: revoking access must not wait for the end of the maintenance.
func CheckMaintenance(v state.View, o *op.Operation, caller *op.Caller, now state.Time) *fault.Fault {
	if o.Relief || o.Entry || o.Internal {
		return nil
	}
	m := MaintenanceOf(v, now)
	switch {
	case m.Mode == Off, m.Mode == ReadOnly && o.Kind != op.KindCommand, m.Mode == AdminOnly && caller.Holds(op.Administer):
		return nil
	}
	wait := defaultRetry
	if m.Until != 0 {
		wait = min(max(m.Until-now, minRetry), maxRetry)
	}
	return fault.New(fault.Maintenance, "the store is in maintenance mode: %s", m.Reason).
		With("mode", m.Mode).With("retry_after", int64((wait+state.Second-1)/state.Second))
}

// MaintainInput contains the new maintenance mode.
type MaintainInput struct {
	Mode   string     `json:"mode" op:"required,enum=off|read_only|admin_only" doc:"off accepts all requests; read_only rejects changes; admin_only rejects all requests except from cluster administrators"`
	Reason string     `json:"reason,omitempty" op:"max=200" doc:"the reason that rejected callers receive; required unless the mode is off"`
	Until  state.Time `json:"until,omitzero" doc:"when maintenance ends automatically; never when absent"`
}

// Maintain sets the maintenance mode on all nodes at once.
var Maintain = op.NewCommand(Ops, op.Spec[MaintainInput, Maintenance]{
	Name:    "maintain",
	Since:   feature.ClusterOperations,
	Summary: "Start or end maintenance mode, which rejects changes or all requests of non-administrators.",
	Doc: "Requests that revoke access or free space are always accepted, as is this one. " +
		"Rejected requests receive the status 503, the code maintenance and a Retry-After header. " +
		"To block a single organization, use org.freeze or org.suspend.",
	Route:   "PUT /v1/admin/maintenance",
	Access:  op.Holding("update", op.Operate, op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PastExpiration},
	Example: MaintainInput{Mode: ReadOnly, Reason: "the disks are being replaced"},
	Result:  sampleMaintenance,
	Undo:    op.Final(fault.Reason("set the mode that was before", "set the previous mode again")),
	Relief:  true,
	Options: []op.Option{op.Rationed},
	Validate: func(in *MaintainInput) *fault.Fault {
		if in.Mode != Off && in.Reason == "" {
			return fault.New(fault.ValidationFailed, "reason: is required").
				At(fault.Item{Pointer: "/reason", Code: "required", Detail: "state the reason that rejected callers receive"})
		}
		return nil
	},
}, func(tx *op.Tx, in MaintainInput) (Maintenance, error) {
	s, founded := Load(tx)
	if !founded {
		return Maintenance{}, op.NotFound()
	}
	if in.Until != 0 && in.Until <= tx.Time() {
		return Maintenance{}, fault.New(fault.PastExpiration, "until: must be in the future").
			At(fault.Item{Pointer: "/until", Code: "past", Detail: "must be in the future"})
	}
	before := *s
	s.Maintenance = nil
	if in.Mode != Off {
		s.Maintenance = &Maintenance{in.Mode, in.Reason, in.Until, tx.Time()}
	}
	if before.Maintenance != nil || s.Maintenance != nil {
		s.put(tx)
		tx.Record(op.Record{Action: "update", Entity: Entity, TargetID: Entity, Before: &before, After: s})
	}
	return MaintenanceOf(tx, tx.Time()), nil
})

// MaintenanceInput is empty: there is one cluster.
type MaintenanceInput struct{}

var sampleMaintenance = Maintenance{Mode: ReadOnly, Reason: "the disks are being replaced", Since: sample.Time}

// ShowMaintenance returns the current maintenance mode.
var ShowMaintenance = op.NewQuery(Ops, op.Spec[MaintenanceInput, Maintenance]{
	Name:    "maintenance",
	Summary: "Show the current maintenance mode.",
	Route:   "GET /v1/admin/maintenance",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result:  sampleMaintenance,
}, func(v *op.View, _ MaintenanceInput) (Maintenance, error) { return MaintenanceOf(v, v.Time), nil })

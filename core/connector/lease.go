package connector

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Grant returns the seconds for which the partner may show its copies. A withdrawal that it has not confirmed shortens them, so that the
// withdrawn object is hidden within the lease even if no batch arrives.
func (c *Row) Grant(v *op.View, f *Flow) uint64 {
	lease := state.Time(c.Terms(v).LeaseSeconds) * state.Second
	if w := f.Out.Withdrawal; w != nil {
		lease -= max(v.Time-w.Since, 0)
	}
	return uint64(max(lease, 0) / state.Second)
}

// Renewal is the result of one heartbeat, or the end of a lease.
type Renewal struct {
	ID urn.ID `json:"id" op:"required,id=con" doc:"the connector"`
	// AskedAt is 0 for the end of a lease.
	AskedAt    state.Time  `json:"asked_at,omitzero" doc:"the time before the answered heartbeat was sent"`
	Seconds    uint64      `json:"seconds,omitempty" op:"max=3600" doc:"the lease that the partner has granted"`
	Checkpoint string      `json:"checkpoint,omitempty" doc:"the partner's checkpoint, if its log has grown"`
	Growth     wire.Growth `json:"growth,omitzero" doc:"the proof of that"`
	Expired    state.Time  `json:"expired,omitzero" doc:"the end of the lease that is over"`
}

// RenewInput contains the results of a round of heartbeats.
type RenewInput struct {
	Renewals []Renewal `json:"renewals" op:"required" doc:"one item for each connector"`
}

// Renew extends leases, and records their loss and return.
var Renew = op.NewCommand(Ops, op.Spec[RenewInput, op.Nothing]{
	Name:    "renew",
	Since:   feature.Connectors,
	Summary: "Extend the leases of imports after heartbeats, or record that they are over.",
	Access:  op.Internal("update"),
	Example: RenewInput{Renewals: []Renewal{{ID: ExampleID, AskedAt: sample.Time, Seconds: 60}}},
	Undo:    op.Final("the time has passed"),
}, func(tx *op.Tx, in RenewInput) (op.Nothing, error) {
	for i := range in.Renewals {
		r := &in.Renewals[i]
		c, ok := Find(tx, r.ID)
		switch {
		case !ok || c.State != Active:
		case r.AskedAt != 0:
			renew(tx, c, r)
		case tenancy.LeaseOf(tx, c.IncomingScopeID) <= r.Expired:
			hide(tx, c)
		}
	}
	return op.Nothing{}, nil
})

// ActionHide is the action of the entry that reports the beginning of an outage which hides imports.
const ActionHide = "hide"

func hide(tx *op.Tx, c *Row) {
	if scope, ok := tenancy.Find(tx, c.IncomingScopeID); !ok || scope.Hidden {
		return
	}
	tenancy.SetHidden(tx, c.IncomingScopeID, true)
	if feature.ConnectorNotices.Enabled(tx) && FlowOf(tx, c.ID).In.Imports > 0 {
		c.save(tx, ActionHide)
	}
}

func renew(tx *op.Tx, c *Row, r *Renewal) {
	state.Charge(tx, statementWork)
	updateFlow(tx, c.ID, func(f *Flow) {
		f.AnsweredAt = tx.Time()
		// A batch may have moved the stored size meanwhile. The next heartbeat then proves the growth from there.
		if head, bad := wire.OpenHead(r.Checkpoint, c.Partner.LogKey); bad == nil && f.Log.CheckGrowth(r.Growth, head) == nil {
			f.Log = head
		}
	})
	until := min(r.AskedAt, tx.Time()) + state.Time(min(r.Seconds, c.Terms(tx).LeaseSeconds))*state.Second
	if until > tx.Time() {
		tenancy.SetLease(tx, c.IncomingScopeID, until)
		tenancy.SetHidden(tx, c.IncomingScopeID, false)
	}
}

// WitnessInput is a cosignature of the partner.
type WitnessInput struct {
	ID         urn.ID `json:"id" op:"required,id=con" doc:"the connector"`
	Checkpoint string `json:"checkpoint,omitempty" op:"max=4096" doc:"the checkpoint, if it is not stored yet"`
	Size       uint64 `json:"size" op:"required,min=1" doc:"its size"`
	Line       string `json:"line" op:"required,max=4096" doc:"the signature line"`
}

// Witness stores the cosignature of a partner with the checkpoint that it covers.
var Witness = op.NewCommand(Ops, op.Spec[WitnessInput, op.Nothing]{
	Name:    "witness",
	Since:   feature.Connectors,
	Summary: "Store the cosignature of a partner under a checkpoint.",
	Access:  op.Internal("audit_checkpoint"),
	Faults:  []fault.Code{fault.NotFound, fault.TraceIntegrity, fault.PreconditionFailed},
	Example: WitnessInput{ID: ExampleID, Size: 41, Line: "— weir/4c/1/witness …\n"},
	Undo:    audit.SignatureUndo,
}, func(tx *op.Tx, in WitnessInput) (op.Nothing, error) {
	c, err := FindInternal(tx, in.ID)
	if err == nil && in.Checkpoint != "" {
		err = audit.StoreCheckpoint(tx, in.Checkpoint)
	}
	if err != nil {
		return op.Nothing{}, err
	}
	return op.Nothing{}, audit.StoreCosignature(tx, in.Size, c.Partner.WitnessKey, in.Line)
})

package connector

import (
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Suspend stops a connector until Resume.
var Suspend = op.NewCommand(Ops, op.Spec[Input, Connector]{
	Name:    "suspend",
	Since:   feature.Connectors,
	Summary: "Stop a connector and hide the copies on both sides, until you resume it.",
	Route:   "POST /v1/connectors/{id}/suspend",
	Access:  op.Anyone("suspend"),
	Faults:  manageFaults(fault.ConnectorInactive, fault.StepUpRequired),
	Example: Input{ID: ExampleID},
	Result:  exampleIn(Suspended),
	Undo:    op.Final("the partner keeps the statement; use connector.resume"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in Input) (Connector, error) {
	c, err := findStoppable(tx, "suspend", in.ID)
	if err != nil {
		return Connector{}, err
	}
	if c.InForce == "" || c.Ended() {
		return Connector{}, c.inactive("reject it to end the pairing")
	}
	if reason := c.SuspendedBy.Local; reason == "" || reason == wire.ReasonOrganization {
		suspend(tx, c, wire.ReasonOperator)
	}
	return reply(tx, c), nil
})

func suspend(tx *op.Tx, c *Row, reason string) {
	c.SuspendedBy.Local = reason
	c.save(tx, "suspend", fault.Member{Name: "reason", Value: reason})
	c.inform(tx, wire.ActionSuspend, &wire.Transition{Reason: reason})
}

// ResumeInput selects a suspended connector.
type ResumeInput struct {
	ID  urn.ID    `json:"id" op:"path,id=con" doc:"ID of the connector"`
	Key op.Sealed `json:"key,omitempty" op:"prepared" doc:"a new key for the imports, if the keyring cannot open the old one"`
}

// Resume ends the suspension by this side.
var Resume = op.NewCommand(Ops, op.Spec[ResumeInput, Connector]{
	Name:       "resume",
	Since:      feature.Connectors,
	Summary:    "End your suspension of a connector.",
	Doc:        "After a restore, first make sure that the connector was not revoked after the backup. It stays suspended while the partner has suspended it too.",
	Route:      "POST /v1/connectors/{id}/resume",
	Access:     op.Anyone("resume"),
	Faults:     manageFaults(fault.ConnectorInactive, fault.OrgNotActive),
	Example:    ResumeInput{ID: ExampleID},
	Result:     example,
	Undo:       op.Final("the partner keeps the statement; use connector.suspend"),
	NeedsBasis: func(v *op.View, in any) bool { return in.(ResumeInput).Key != "" && drawsKey(v, in) },
	Prepare: func(env op.Env, in *ResumeInput) (string, error) {
		return "", op.Inspect(env, func(v *op.View) (err error) {
			if c, ok := Find(v, in.ID); ok && c.SuspendedBy.Local == wire.ReasonRestored && c.mayShareKey(v) {
				v.Sealer = env
				var lost bool
				if lost, err = objects.ContentKeyLost(v, c.KeyRef); lost {
					in.Key, err = newKey(env)
				}
			}
			return err
		})
	},
}, func(tx *op.Tx, in ResumeInput) (Connector, error) {
	c, err := FindManaged(tx.View(), "resume", in.ID)
	if err != nil {
		return Connector{}, err
	}

	org, _ := tenancy.Find(tx, c.OrgID)
	switch {
	case c.State == Active:
		return reply(tx, c), nil
	case c.State == Suspended && c.SuspendedBy.Local == "":
		return Connector{}, c.inactive("the partner has suspended it, and only the partner can resume it")
	case c.Ended() || c.SuspendedBy.Local == "":
		return Connector{}, c.inactive("both sides must approve it first")
	case org.Suspended:
		return Connector{}, org.CheckWritable()
	}

	if in.Key != "" {
		// Imports under the old key count as missing, so the partner sends them again.
		objects.DestroyContentKey(tx, c.KeyRef)
	}

	if in.Key != "" && !feature.PartnerRecords.Enabled(tx) {
		c.KeyRef = string(tx.NewID(urn.PrefixConnector))
		objects.PutImportKey(tx, c.KeyRef, c.OrgID, in.Key)
	}

	restored := c.SuspendedBy.Local == wire.ReasonRestored
	resume(tx, c, wire.ReasonOperator)
	if restored {
		c.AskToCompare(tx) // a later restriction may be lost
	}

	return reply(tx, c), nil
})

// mayShareKey reports whether the imports of the connector can still have a common key.
func (c *Row) mayShareKey(v state.View) bool {
	return !feature.PartnerRecords.Enabled(v) || objects.HasContentKey(v, c.KeyRef)
}

func resume(tx *op.Tx, c *Row, reason string) {
	c.SuspendedBy.Local = ""
	c.save(tx, "resume", fault.Member{Name: "reason", Value: reason})
	c.inform(tx, wire.ActionResume, &wire.Transition{Reason: reason})
	updateFlow(tx, c.ID, (*Flow).retry)
}

// FollowOrg ends, suspends or resumes the connectors of an organization with it.
func FollowOrg(tx *op.Tx, org *tenancy.Header) error {
	for _, c := range includingOrg(tx, org.ID) {
		switch {
		case c.OrgID != org.ID || c.Ended():
		case org.Archived:
			endHere(tx, c, "revoke", Revoked, wire.ReasonOrganization)
		case org.Suspended && c.SuspendedBy.Local == "":
			suspend(tx, c, wire.ReasonOrganization)
		case !org.Suspended && c.SuspendedBy.Local == wire.ReasonOrganization:
			resume(tx, c, wire.ReasonOrganization)
		}
	}
	return nil
}

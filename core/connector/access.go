package connector

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Stated is the Undo of commands that partners learn of.
var Stated = op.Final("the partner keeps the statement")

// Input selects a connector.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=con" doc:"ID of the connector"`
}

// manages reports whether the caller administers the organization.
func manages(v *op.View, c *Row) bool { return v.Decide("read", op.Admin, op.Scope(c.OrgID)).Allowed }

// oversees reports whether the caller is a cluster administrator, within the organization of the call.
func oversees(v *op.View, c *Row) bool {
	return v.Caller.Holds(op.Administer) && v.InOrg(op.Scope(c.OrgID))
}

// hasJoined reports whether the caller is a member of one of the connector's scopes.
func hasJoined(v *op.View, c *Row) bool {
	return slices.ContainsFunc([]urn.ID{c.OutgoingScopeID(), c.IncomingScopeID}, func(scope urn.ID) bool {
		return slices.ContainsFunc(v.Decide("read", op.Read, op.Scope(scope)).Reasons, func(r op.Reason) bool {
			return r.Via == op.ViaMembership && r.Level > op.None
		})
	})
}

// knows reports whether the caller may learn that the connector exists.
func knows(v *op.View, c *Row) bool { return manages(v, c) || oversees(v, c) || hasJoined(v, c) }

// findVisible returns a connector if the caller may know of it.
func findVisible(v *op.View, action string, id urn.ID) (*Row, error) {
	c, ok := Find(v, id)
	if !ok || !knows(v, c) {
		return nil, op.DeniedAsNotFound(action, op.Target{Entity: Entity, ID: id}, op.Decision{})
	}
	return c, nil
}

// FindManaged returns a connector to the administrators of its organization.
func FindManaged(v *op.View, action string, id urn.ID) (*Row, error) {
	c, err := findVisible(v, action, id)
	if err != nil {
		return nil, err
	}
	return c, v.RequireLevel(action, op.Admin, op.Scope(c.OrgID))
}

// findStoppable is like FindManaged, and also accepts cluster administrators.
func findStoppable(tx *op.Tx, action string, id urn.ID) (*Row, error) {
	v := tx.View()
	c, err := FindManaged(v, action, id)
	if err != nil && c != nil && oversees(v, c) {
		err = session.StepUpPermitted(v, &op.Decision{ByPermission: true})
	}
	return c, err
}

// FindInternal returns the connector of an internal command.
func FindInternal(tx *op.Tx, id urn.ID) (*Row, error) {
	c, ok := Find(tx, id)
	if !ok {
		return nil, op.NotFound()
	}
	return c, nil
}

// PageInput selects a page of a list that is ordered by audit entries.
type PageInput struct {
	ID urn.ID `json:"id" op:"path,id=con" doc:"ID of the connector"`
	op.Paging
}

// Open returns the connector if the caller manages it, and the last entry of the previous page.
func (in *PageInput) Open(v *op.View) (c *Row, sequence uint64, err error) {
	if in.Cursor != "" {
		if sequence, err = strconv.ParseUint(in.Cursor, 10, 53); err != nil {
			return nil, 0, op.ForeignCursor()
		}
	}
	c, err = FindManaged(v, "read", in.ID)
	return c, sequence, err
}

// manageFaults returns the faults of a command of administrators.
func manageFaults(more ...fault.Code) []fault.Code {
	return append([]fault.Code{fault.NotFound, fault.PermissionDenied}, more...)
}

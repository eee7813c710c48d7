package gateway

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// checkGrowth rejects a call whose caller has used up its budget of writes or of recorded reads, before the call reaches the log.
func checkGrowth(catalog *op.Catalog, s *openState, caller *op.Caller, call *op.Call) error {
	if !growth.SelfRegistered(s.view, caller.Accountable()) {
		return nil
	}
	for _, o := range operationsOf(catalog, call) {
		if f := growth.CheckCall(s.view, s.time, growth.AccountOf(caller), o); f != nil && !isUnrecordedEvaluation(caller, o) {
			return f
		}
	}
	return nil
}

// operationsOf returns the known operations of a call or a batch.
func operationsOf(catalog *op.Catalog, call *op.Call) (ops []*op.Operation) {
	if o, ok := catalog.Lookup(call.Op); ok {
		ops = append(ops, o)
	}
	for i := range call.Items {
		if o, ok := catalog.Lookup(call.Items[i].Op); ok {
			ops = append(ops, o)
		}
	}
	return ops
}

// tenantOf returns the principal for which the streams and long polls of a caller count. A self-registered user cannot get more of
// them by creating service accounts. Public credentials count apart from their owner.
func tenantOf(s *openState, caller *op.Caller) (_ urn.ID, err error) {
	defer state.Guard(&err)
	return caller.Public().Of(growth.TenantOf(s.view, s.time, caller.Accountable())), nil
}

// ownerOf is like tenantOf, but all service accounts and public credentials count for the user behind them.
func ownerOf(s *openState, caller *op.Caller) (_ urn.ID, err error) {
	defer state.Guard(&err)
	return growth.OwnerOf(s.view, s.time, caller.Accountable()), nil
}

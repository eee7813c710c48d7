package gateway

import (
	"context"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// scopeTenant precedes the ID of a public scope in the name of the tenant that all its visitors share.
const scopeTenant = "visitors of "

// isVisitor reports whether a call is a public read without any credential.
func isVisitor(call *op.Call, o *op.Operation) bool {
	return o.Public && call.Token == "" && call.Proof == nil && call.Link == ""
}

// runVisitor answers a public read without a credential. It refuses with op.CredentialRequired, as all other operations do.
func (g *Gateway) runVisitor(ctx context.Context, call *op.Call, o *op.Operation) (*op.Reply, error) {
	input, _ := call.ParseInput() // an invalid input names nothing
	if op.PublicReadIn(input).In == "" || call.ActAs != "" || call.At != "" || call.Stale {
		return nil, op.CredentialRequired()
	}
	if call.Budgets == nil { // otherwise the call was charged, and starts again
		call.Free = false // a HEAD costs as much as a GET
	}
	call.Trace.ParentID = "" // the call has no audit entry, and sees none
	reply, err := g.runQuery(ctx, call, o)
	return reply, op.ForVisitor(err)
}

// admitVisitor returns an error unless the query names something that is open to anyone. invalid is the error of its input, if there is one,
// which only an admitted visitor learns. The query then takes turns for the scope that admits it.
func admitVisitor(s *openState, q *query, invalid error) error {
	if q.call.Unreadable != nil {
		invalid = q.call.Unreadable
	}
	read := op.PublicReadIn(q.input)
	if invalid == nil {
		read = op.PublicReadOf(q.operation, q.call, q.in)
	}
	v := s.viewFor(q.caller, q.call.Trace)
	if read.ModelKey != "" {
		read = op.PublicRead{In: tenancy.FirstPublic(&v, read.ModelKey), Target: op.NewObject("")}
	}

	if read.In == "" {
		return op.CredentialRequired()
	}

	v.PublicIn = read.In
	d := decideForVisitor(&v, read)
	if !d.Allowed {
		return op.CredentialRequired()
	}
	i := slices.IndexFunc(d.Reasons, func(way op.Reason) bool { return way.Level >= op.Read })
	q.call.Queue = scopeTenant + string(d.Reasons[i].ScopeID)
	return invalid
}

// decideForVisitor decides about the target of a public read, or about the first readable one of several.
func decideForVisitor(v *op.View, read op.PublicRead) (d op.Decision) {
	if read.Through == "" {
		return v.Decide("read", op.Read, read.Target)
	}

	targets, _ := objects.ParseThrough(read.Through) // an invalid input names nothing
	for i := 0; i < len(targets) && !d.Allowed; i++ {
		d = v.Decide("read", op.Read, op.Object(targets[i]))
	}

	return d
}

// visitorNames returns the names under which the downloads of a visitor count: its network, and the tenant of its scope.
func visitorNames(call *op.Call) (principal, tenant urn.ID) {
	return urn.ID(networkTenant + network(call.Address)), urn.ID(call.Queue)
}

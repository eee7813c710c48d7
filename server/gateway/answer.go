package gateway

import (
	"bytes"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// CachedQuery is the key of a cached answer. It contains everything that the answer depends on
// besides rows.
type CachedQuery struct {
	Operation              *op.Operation
	Input                  any
	Principal, Environment urn.ID
	// Org is the organization to which the call is restricted.
	Org urn.ID
	// PublicIn is op.View.PublicIn.
	PublicIn urn.ID
}

// CachedAnswer is the encoded output of a query, with its version for the ETag header and its
// audit records. Calls share it and must not change it.
type CachedAnswer struct {
	Output  op.JSON
	Version uint64
	View    op.TagView
	Records []op.Record
}

// CacheSize returns the approximate size for the row cache.
func (a *CachedAnswer) CacheSize() int {
	if a == nil {
		return 0
	}
	return len(a.Output) + 300*len(a.Records)
}

// cachedAnswer returns the answer to an authorized query, from the cache if possible. It returns
// nil if the answer can't be cached: the query is not Cacheable, reads the past, counts a list, has
// an Uncacheable input, is made by an agent, in a branch or with all_data, or fails.
func cachedAnswer(v op.View, q *query, in any) *CachedAnswer {
	if !q.operation.Cacheable || q.call.At != "" || q.call.Count || v.Caller.Agent != nil || v.Branch() != "" {
		return nil
	}
	if v.Caller.AllData {
		return nil
	}
	if input, ok := in.(op.Uncacheable); ok && input.Uncacheable() {
		return nil
	}
	k := CachedQuery{q.operation, in, v.Caller.ID, v.Trace.EnvironmentID, v.OrgID(), v.PublicIn}
	return state.Memoize(v.Now, k, func(rows state.View) *CachedAnswer { return k.Answer(rows, v.Time, v.Sealer) })
}

// Answer runs the query on the rows of a view. The handler sees nothing of the call that is not in
// the key. If it fails, Answer returns nil.
func (k CachedQuery) Answer(rows state.View, now state.Time, sealer op.Sealer) *CachedAnswer {
	a := &CachedAnswer{}
	v := op.View{
		View: rows, Now: rows, Caller: op.Caller{ID: k.Principal}, Time: now, At: now, Trace: op.Trace{EnvironmentID: k.Environment, OrgID: k.Org},
		Authorizer: op.AuthorizerOf(rows), Sealer: sealer, PublicIn: k.PublicIn,
	}
	out, err := k.Operation.Answer(op.NewView(v, &a.Records), k.Input)
	if err != nil {
		return nil
	}
	encoded, err := op.Marshal(out)
	if err != nil {
		return nil
	}
	a.Output = bytes.Clone(encoded) // without the spare capacity
	if versioned, ok := out.(interface{ ETagVersion() uint64 }); ok {
		a.Version = versioned.ETagVersion()
		a.View = op.TagViewOf(&v, out)
	}
	return a
}

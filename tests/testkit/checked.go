package testkit

import (
	"bytes"
	"reflect"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/setting"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/rowcache"
)

// checkedEngine checks cached rows and results before a batch drops them.
type checkedEngine struct {
	*rowcache.Engine
	tb     testing.TB
	sealer op.Sealer
	wiring *state.Wiring
}

// Apply implements storage.Engine.
func (w *checkedEngine) Apply(b *storage.Batch) error {
	if b.Commits[0].Revision%sometimes == 0 {
		w.checkCachedResults()
	}
	for _, c := range b.Commits {
		for _, write := range c.Writes {
			w.EachWith(write.Key, func(key, value []byte, made any) {
				if bytes.Equal(key, write.Key) {
					checkUnchanged(w.tb, key, value, made)
				}
			})
		}
	}
	return w.Engine.Apply(b)
}

// Before a batch, only some cached results are checked, and sometimes several batches pass
// until the next check.
const (
	someAnswers = 32
	sometimes   = 8
)

// checkCachedResults fails the test if a cached result differs from a new computation, or
// holds only at some times.
func (w *checkedEngine) checkCachedResults() {
	revision := w.Published()
	if revision == 0 {
		return
	}
	kept, err := w.Snapshot(revision)
	if err != nil {
		w.tb.Errorf("open revision %d: %v", revision, err)
		return
	}
	defer kept.Close()
	plain, err := w.Engine.Engine.Snapshot(revision)
	if err != nil {
		w.tb.Errorf("open revision %d: %v", revision, err)
		return
	}
	defer plain.Close()
	left := someAnswers
	rowcache.Results(kept, func(question, made any) {
		left--
		if left < 0 {
			return
		}
		for _, at := range []time.Time{Start, Start.AddDate(100, 0, 0)} {
			if again := w.compute(question, state.NewView(plain, w.wiring), state.Time(at.UnixMicro())); !reflect.DeepEqual(made, again) {
				w.tb.Errorf("revision %d: the cached result for %+v is %+v, but the rows result in %+v", revision, question, made, again)
			}
		}
	})
}

// compute returns the result for the key of a cached one: an answer, a subject, its scopes, flags, a departure, a mask or an access decision.
func (w *checkedEngine) compute(question any, v state.View, at state.Time) any {
	if q, ok := question.(gateway.CachedQuery); ok {
		return q.Answer(v, at, w.sealer)
	}
	if q, ok := question.(tenancy.SubjectKey); ok {
		return tenancy.SubjectOf(v, urn.ID(q))
	}
	if _, ok := question.(tenancy.ConnectorsKey); ok {
		return tenancy.HasConnectors(v)
	}
	if q, ok := question.(access.LapsedKey); ok {
		return q.Find(v)
	}
	if q, ok := question.(access.ReadableKey); ok {
		return q.Find(v, at)
	}
	if q, ok := question.(objects.RuleWhen); ok {
		return q.Parse(v)
	}
	if q, ok := question.(setting.FlagsKey); ok {
		return q.Find(v)
	}
	if q, ok := question.(tuple.DepartureKey); ok {
		return q.Last(v, at)
	}

	r, ok := reflect.ValueOf(question).Convert(reflect.TypeFor[op.Request]()).Interface().(op.Request)
	if !ok {
		w.tb.Errorf("the cache has a result for the unknown key %+v", question)
	}
	r.Time = at
	if _, ok := question.(access.MaskKey); ok {
		return access.Authorizer{}.Mask(v, r)
	}
	return access.Authorizer{}.Decide(v, r)
}

// checkUnchanged fails the test if a handler changed a decoded row that others share.
func checkUnchanged(tb testing.TB, key, value []byte, made any) {
	tb.Helper()
	if made == nil {
		return
	}
	again := reflect.New(reflect.TypeOf(made).Elem()).Interface()
	if err := state.Unmarshal(value, again); err != nil || !reflect.DeepEqual(made, again) {
		tb.Errorf("a handler changed the cached row %x: %+v, stored: %+v (%v)", key, made, again, err)
	}
}

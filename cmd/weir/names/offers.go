package names

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// filter is the parameter by which a list omits the entities that the caller sees only by an offer. A stranger may have chosen
// their names.
const filter = "accepted"

// ownLists have no filter, but contain only the caller's own entities. A key that is limited to their nouns cannot read scopes.
var ownLists = []string{"webhook.list", "notification_rule.list", "plugin.list"}

// withoutOffers sets the filter in the lists that have it. Nodes of earlier releases, which have no offers, get the call without it.
type withoutOffers struct{ op.Runner }

// Run implements op.Runner.
func (w withoutOffers) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	in := map[string]json.RawMessage{}
	if _, ok := call.Operation.Input.Field(filter); !ok || json.Unmarshal(call.Input, &in) != nil {
		return w.Runner.Run(ctx, call)
	}
	in[filter] = json.RawMessage("true")
	set := *call
	set.Input, _ = op.Marshal(in) // it was JSON before
	reply, err := w.Runner.Run(ctx, &set)
	if f, ok := fault.Of(err); ok && slices.ContainsFunc(f.Items, func(i fault.Item) bool { return i.Parameter == filter || i.Pointer == "/"+filter }) {
		return w.Runner.Run(ctx, call)
	}
	return reply, err
}

// acceptedMatches is matches without the entities that the caller sees only by an offer. An ID always matches.
func (f *Finder) acceptedMatches(ctx context.Context, runner op.Runner, d directory, list lister, r Reference) ([]Entry, error) {
	found, err := matches(ctx, runner, list, r)
	if len(found) == 0 || string(found[0].ID) == r.Text {
		return found, err
	}
	var accepted []Entry
	if d.filtered {
		accepted, err = matches(ctx, withoutOffers{runner}, list, r)
	} else {
		accepted, err = acceptedScopes{}.keep(ctx, runner, found)
	}
	if len(accepted) == 0 {
		if d.noun == "secret" { // its list matches no offers by name, so the caller sees these by a permission
			return found, err
		}
		f.offered[r.Text] = true
	}
	return accepted, err
}

// acceptedScopes caches whether the caller sees a scope by more than an offer. It replaces the filter in lists that have none.
type acceptedScopes map[urn.ID]bool

// contain reports whether a scope is accepted, or empty.
func (known acceptedScopes) contain(ctx context.Context, r op.Runner, id urn.ID) (bool, error) {
	if accepted, ok := known[id]; ok || id == "" {
		return accepted || id == "", nil
	}
	known[id] = false
	scope, err := tenancy.Get.Call(ctx, r, tenancy.ScopeInput{ID: id})
	if fault.Is(err, fault.NotFound) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	for e, err := range scopes(ctx, withoutOffers{r}, scope.Name) {
		if err != nil {
			return false, err
		}
		known[id] = known[id] || e.ID == scope.ID
	}
	return known[id], nil
}

// keep returns the entries whose scopes are accepted.
func (known acceptedScopes) keep(ctx context.Context, r op.Runner, entries []Entry) (kept []Entry, _ error) {
	for _, e := range entries {
		if accepted, err := known.contain(ctx, r, e.scope); err != nil {
			return nil, err
		} else if accepted {
			kept = append(kept, e)
		}
	}
	return kept, nil
}

const (
	onlyOffered = "is a name that you see only by an offer, which you have not accepted"
	answerOffer = "use the ID, or accept the offer; see weir offer list"
)

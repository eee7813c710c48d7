package names

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// filter is the parameter by which a list omits the entities that the caller sees only by an offer. A stranger may have chosen
// their names.
const filter = "accepted"

// filtered contains the nouns whose lists have the filter.
var filtered = []string{"organization", "scope", Principal, "rule", "connector", "schedule", "secret"}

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
	if len(found) == 0 || string(found[0].ID) == r.Text || !slices.Contains(filtered, d.noun) {
		return found, err
	}
	accepted, err := matches(ctx, withoutOffers{runner}, list, r)
	if len(accepted) == 0 {
		if d.noun == "secret" { // its list matches no offers by name, so the caller sees these by a permission
			return found, err
		}
		f.offered[r.Text] = true
	}
	return accepted, err
}

const (
	onlyOffered = "is a name that you see only by an offer, which you have not accepted"
	answerOffer = "use the ID, or accept the offer; see weir offer list"
)

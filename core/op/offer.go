package op

import (
	"reflect"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Text that an agent reads can mislead it. A stranger can offer its user access to such a text, and to a place that the stranger reads.
// So the lists of an agent omit offers, and its commands cannot use them.

var onlyOffered = fault.Reason("agent-offered-grant",
	"this access is only offered to the agent's user, and an agent changes nothing through an offer; ask the user to accept the offer, see offer.list")

// OnlyOffered returns the error for a change that an agent would make through an offer.
func OnlyOffered(action string, target Target) error {
	return Request{Action: action, Target: target}.demand(Decision{Visible: true, Offered: true})
}

// RequireAccepted returns an error if the caller is an agent, and its user is a member of a scope or an organization only by an offer.
// Decisions check that themselves. It is for changes that something other than a level allows.
func (v *View) RequireAccepted(action string, scope urn.ID) error {
	if v.Caller.Agent == nil || scope == "" {
		return nil
	}
	return state.Wired[Wiring](v.Now).CheckAgent(v, action, scope)
}

// OmitsOffers reports whether the view belongs to a list in which offered grants do not count.
func (v *View) OmitsOffers() bool { return v.omitted != nil }

// WithoutOffers returns a copy of the view in which offered grants do not count. The answer does not report its omissions.
func (v *View) WithoutOffers() *View {
	accepted := *v
	accepted.omitted = new(false)
	return &accepted
}

// NoteOmitted records that such a list has omitted an item.
func (v *View) NoteOmitted() { *v.omitted = true }

// IgnoresAccess reports whether the caller could read a target only by offers that do not count in the view. Checks that
// do not call Decide use it, such as the right to manage relationships.
func (v *View) IgnoresAccess(target Target) bool {
	if v.Decide("read", Read, target).Allowed {
		return false
	}
	withOffers := *v
	withOffers.IgnoresBlocks, withOffers.omitted = true, nil
	return withOffers.Decide("read", Read, target).Allowed
}

// AsCaller returns a query of the caller's own objects with its agent, its blocks, its public access, and the omission of offers.
func (v *View) AsCaller(g ObjectQuery) ObjectQuery {
	g.Agent, g.Blocks, g.Omitted = v.Caller.AgentOf(v.Caller.ID), !v.IgnoresBlocks, v.omitted
	g.PublicIn = v.PublicIn
	return g
}

// setAnswer sets the handler of a query. If it has omitted offers, the output gets the member OffersOmitted.
func setAnswer(o *Operation, handle func(v *View, in any) (any, error)) {
	o.Answer = func(v *View, in any) (any, error) {
		v, err := withAllData(o, v, in)
		if err != nil {
			return nil, err
		}

		listing := viewFor(o, v, in)
		out, err := handle(listing, in)
		if err != nil || listing == v || !*listing.omitted {
			return out, err
		}
		marked := reflect.New(reflect.TypeOf(out)).Elem()
		marked.Set(reflect.ValueOf(out))
		if flag := marked.FieldByName("OffersOmitted"); flag.IsValid() {
			flag.SetBool(true)
		}
		return marked.Interface(), nil
	}
}

// OfferOmitter is implemented by the input of a list or a count that can omit offers for every caller, as it does for an agent.
type OfferOmitter interface{ OmitsOffers() bool }

// HandlerView returns the view that the handler of a query gets for an input.
func HandlerView(o *Operation, v *View, in any) (*View, error) {
	v, err := withAllData(o, v, in)
	if err != nil {
		return nil, err
	}

	return viewFor(o, v, in), nil
}

// viewFor returns the view for the handler of a query or a feed: v itself, or a copy that omits offers.
func viewFor(o *Operation, v *View, in any) *View {
	omitter, ok := in.(OfferOmitter)
	omits := v.Caller.Agent != nil || ok && omitter.OmitsOffers()
	if !omits || v.OmitsOffers() || state.InCommand(v.Now) {
		return v
	}
	isList := o.Paged || o.Feed != nil || o.Verb == "count"
	inOrg := v.OrgID() != "" && v.OrgID() != Personal
	if !isList || inOrg || namesRecord(o, in) {
		return v
	}
	listing := *v
	listing.omitted = new(false)
	return &listing
}

// namesRecord reports whether an input restricts a list to a scope, an organization, an object or another record, by its ID. A principal
// does not count, because it has records in any scope.
func namesRecord(o *Operation, in any) bool {
	return slices.ContainsFunc(o.Input.Fields, func(f *Field) bool {
		value := reflect.ValueOf(in).FieldByIndex(f.index)
		if value.Kind() != reflect.String || !selectsByID(f) {
			return false
		}
		first, _, _ := strings.Cut(value.String(), ",")
		id := urn.ID(first)
		return urn.IsValid(id) && !urn.IsValid(id, urn.PrefixUser, urn.PrefixService)
	})
}

func selectsByID(f *Field) bool {
	return f.Path || f.Name == "ids" || f.Name == "target" || strings.HasSuffix(f.Name, "_id")
}

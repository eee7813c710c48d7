package grants

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Change has the access that the data of an object give after a write. It is not stored yet, so decisions still show
// the rights with which the caller came.
type Change struct {
	Policy *Policy
	// Opened lists the declarations to which the write adds an ID, or that it starts.
	Opened []Opened
	// Misplaced reports that a grant to the scope of a model would have started, if the object were personal.
	Misplaced bool

	was, next *row
}

// Opened is a declaration that gives new access.
type Opened struct {
	*Declaration
	// IDs are the new receivers. With Unknown, the write also adds a text that names none.
	IDs     []urn.ID
	Unknown bool
}

// outcome is the Result of a declaration with its difference from the earlier data. Log entries contain it.
type outcome struct {
	Result `cbor:"10,keyasint"`
	// Starts reports that only the new data meet the condition.
	Starts bool `cbor:"11,keyasint,omitempty"`
	// Texts is the number of texts that the earlier data lacked, or with Starts of all. Added has those in IDs.
	Texts int      `cbor:"12,keyasint,omitempty"`
	Added []urn.ID `cbor:"13,keyasint,omitempty"`
}

// Evaluate returns the change of access for a check of objects.Wiring.AfterStore; nil if there is none to store.
func Evaluate(tx *op.Tx, c *objects.Mutation) (*Change, error) {
	h := c.After
	p, _ := PolicyOf(tx, h.Type) // Applies has found it
	if !takesPart(h) {
		return leaveOut(tx, c, p), nil
	}

	if c.Path == change.Adoption && c.Before.OrgID == h.OrgID { // the second check of a rollback to before an adoption
		return nil, nil
	}

	c.ChargeParse(tx)
	var before *op.Text
	if c.Before != nil && takesPart(c.Before) {
		before = new(c.ContentBefore(tx))
	}

	isSame := before != nil && before.Subject() == c.Subject() && c.Before.OrgID == h.OrgID
	if isSame && !c.Written() && !isBuilding(tx, h.Type) { // a restore, which must not use up the answers of a basis
		return nil, nil
	}

	outcomes, err := ask(tx, c, p, before)
	if err != nil || c.Draft {
		return nil, err
	}

	return newChange(tx, c, p, outcomes), nil
}

// leaveOut returns the change that removes the row of an object which a rollback returns to its environment.
func leaveOut(tx *op.Tx, c *objects.Mutation, p *Policy) *Change {
	if c.Before == nil || c.Before.ID != c.After.ID || !takesPart(c.Before) {
		return nil
	}

	return &Change{Policy: p, was: load(tx, c.After.ID), next: &row{ObjectID: c.After.ID}}
}

// ask returns the outcome of each declaration, from the basis. before is nil if all values count as new.
func ask(tx *op.Tx, c *objects.Mutation, p *Policy, before *op.Text) (outcomes []outcome, _ error) {
	var earlier op.Subject
	if before != nil {
		earlier = before.Subject()
	}

	question := c.Subject().Question("grants", p.Type, strconv.FormatUint(p.Version, 10), string(earlier[:]),
		string(c.After.FirstOwnerID()), string(c.After.CreatedBy), strconv.FormatBool(c.Written()))

	answer, err := tx.Ask(question, func(r *op.Rehearsal) ([]byte, error) {
		all, err := compare(tx, r, c, p, before)

		return state.MustMarshal(all), err
	})
	if err != nil {
		return nil, err
	}

	if err := state.Unmarshal(answer, &outcomes); err != nil {
		return nil, fmt.Errorf("grants: decode an answer: %w", err)
	}

	return outcomes, nil
}

// compare evaluates the data after a change and before it.
func compare(tx *op.Tx, r *op.Rehearsal, c *objects.Mutation, p *Policy, before *op.Text) ([]outcome, error) {
	e, err := newEvaluator(tx, r.View.View, p)
	if err != nil {
		return nil, err
	}

	data, err := c.Parse(r)
	if err != nil {
		return nil, err
	}

	var earlier canon.Value
	if before != nil {
		if earlier, err = c.ParseBefore(r, *before); err != nil {
			return nil, err
		}
	}

	all := make([]outcome, len(p.Declarations))
	for i := range all {
		texts := e.texts(i, data)
		o := &all[i]
		o.Result = e.result(i, c.After, data, texts)
		o.Starts = o.Holds && (before == nil || !e.holds(i, c.After, earlier))

		var known []contract.Occurrence
		if !o.Starts {
			known = e.texts(i, earlier)
		}

		o.noteAdded(texts, known)
		if c.Written() && len(texts) > maxReceivers && (o.Texts > 0 || len(texts) > len(known)) {
			return nil, tooMany(&p.Declarations[i], texts[maxReceivers].Pointer)
		}
	}

	return all, nil
}

func (o *outcome) noteAdded(texts, earlier []contract.Occurrence) {
	known := make(map[string]bool, len(earlier))
	for _, text := range earlier[:min(len(earlier), maxReceivers)] {
		known[text.Value.Text] = true
	}

	for _, text := range texts[:min(len(texts), maxReceivers)] {
		if known[text.Value.Text] {
			continue
		}

		o.Texts++
		if id := urn.ID(text.Value.Text); slices.Contains(o.IDs, id) {
			o.Added = append(o.Added, id)
		}
	}
}

var tooManyReceivers = fault.Reason("grant-too-many-receivers",
	"a grant gives an object to at most 100 principals or teams; put them into a team, and name that")

func tooMany(d *Declaration, pointer string) error {
	item := fault.Item{Pointer: pointer, Code: "grant", Detail: "exceeds the limit of 100 IDs for the grant " + d.Name}

	return op.Refusal{Fault: fault.New(fault.ValidationFailed, "%s", tooManyReceivers).At(item)}
}

// newChange compares the outcomes with the row of the object. A receiver that the row lacks counts as added by the
// write, unless the earlier data had it and the build has yet to reach the object.
func newChange(tx *op.Tx, c *objects.Mutation, p *Policy, outcomes []outcome) *Change {
	h := c.After
	x := &Change{Policy: p, was: &row{}}
	if c.Before != nil {
		x.was = load(tx, h.ID)
	}

	existed := c.Effects()&(change.Create|change.Enter) == 0
	awaitsBuild := existed && isBuilding(tx, h.Type)

	results := make([]Result, len(outcomes))
	for i := range outcomes {
		results[i] = outcomes[i].Result
		isNew := c.Before != nil && x.was.lacksTarget(&p.Declarations[i], &results[i])
		if isNew && !admitsTarget(tx, c, &outcomes[i]) {
			results[i].Holds = false
		}
	}

	x.next = x.was.next(tx, p, h, results, func(i int, id urn.ID) Receiver {
		if awaitsBuild && !slices.Contains(outcomes[i].Added, id) {
			return x.was.foundByBuild(tx, h, id)
		}

		return givenByCaller(tx, c, id)
	})

	for i := range outcomes {
		x.noteOpened(&p.Declarations[i], &outcomes[i], awaitsBuild)
	}

	return x
}

func (x *Change) noteOpened(d *Declaration, o *outcome, awaitsBuild bool) {
	was := x.was.entryOf(d.Name)
	next := x.next.entryOf(d.Name)
	if d.Inherits() && !next.Holds {
		return
	}

	opened := Opened{Declaration: d}
	unknown := o.Texts
	for _, to := range next.Receivers {
		_, had := was.receiver(to.ID)
		had = had && (was.Holds || !d.Inherits())
		added := slices.Contains(o.Added, to.ID)
		if added {
			unknown--
		}

		if added || o.Starts || (!had && !awaitsBuild) {
			opened.IDs = append(opened.IDs, to.ID)
		}
	}

	// A refusal must not reveal whether a text names a receiver.
	opened.Unknown = d.IsToPrincipals() && unknown > 0
	if len(opened.IDs) > 0 || opened.Unknown {
		x.Opened = append(x.Opened, opened)
	}

	x.Misplaced = x.Misplaced || (o.Starts && d.ScopeID != "" && x.next.OrgID != "")
}

// givenByCaller returns the receiver for an ID that a write adds. Hosts and cluster administrators make an offer only
// if they have not sent the ID themselves.
func givenByCaller(tx *op.Tx, c *objects.Mutation, id urn.ID) Receiver {
	offeredBy := consent.Reoffered
	if c.Written() {
		offeredBy = consent.OfferedBy
	}

	return Receiver{ID: id, GivenBy: tx.Caller.ID, GivenAt: tx.Time(), Offered: offeredBy(tx, id, c.After.OrgID) != ""}
}

// foundByBuild returns the receiver for an ID from before the declaration. A suspension under another name lasts, so
// that a renamed grant does not end it.
func (r *row) foundByBuild(tx *op.Tx, h *objects.Header, id urn.ID) Receiver {
	known := false
	for i := range r.Entries {
		to, ok := r.Entries[i].receiver(id)
		if to.Suspended {
			return to
		}

		known = known || ok
	}

	offer := consent.Grant{ReceiverID: id, OrgID: h.OrgID, OfferedBy: h.OwnerID}
	offered := id != h.OwnerID && !consent.Accepted(tx, offer, tx.Time())
	suspended := r.AcceptedUnbuilt && !known && id != h.OwnerID

	return Receiver{ID: id, GivenBy: h.OwnerID, GivenAt: tx.Time(), Offered: offered, Suspended: suspended}
}

// Store puts the change into effect.
func (x *Change) Store(tx *op.Tx) { x.next.replace(tx, x.was) }

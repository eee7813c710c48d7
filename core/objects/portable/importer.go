package portable

import (
	"cmp"
	"errors"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// itemWork is the price of an item without the change that it makes, and of finding the object with its key.
const itemWork = 4 * state.RecordWork

// importer is one call of Import.
type importer struct {
	tx      *op.Tx
	in      ImportInput
	creator objects.Creator
	// room is the part of the scope's quota that is left.
	room    *quota.Room
	results []ImportResult
	// denial is the first of denials. Only it is recorded, so that a caller cannot fill the audit trail.
	denial  *op.AccessDenied
	denials uint64
	// trials describe a dry run for the audit trail.
	trials []trial
	// found is the object that has the key of the current item; nil if there is none.
	found *objects.Header
}

func runImport(tx *op.Tx, in ImportInput) (ImportOutput, error) {
	if in.Key != "" && tx.Branch() != "" {
		return ImportOutput{}, fault.Invalid("/key", "cannot be used in a branch, since unique constraints wait for the merge; give each item the id of its object")
	}
	if in.Key != "" && tx.Caller.Confinement() != "" {
		return ImportOutput{}, fault.Invalid("/key", "cannot be used by an agent in an environment, since unique constraints apply only from the promotion on")
	}

	m := &importer{tx: tx, in: in, results: make([]ImportResult, 0, len(in.Items)+len(in.Refused))}
	if in.ScopeID != "" && objects.ProposesShares(tx) {
		if err := tenancy.MayShare(tx, in.ScopeID); err != nil {
			return ImportOutput{}, err
		}
	} else if in.ScopeID != "" {
		if err := op.Require(tenancy.Project.Operation, tx.View(), tenancy.ProjectInput{ID: in.ScopeID}); err != nil {
			return ImportOutput{}, err
		}
		m.room = quota.RoomForObjects(tx, in.ScopeID)
	}

	if in.EnvironmentID != "" {
		if _, err := objects.OrgOfEnvironment(tx.View(), in.EnvironmentID); err != nil {
			return ImportOutput{}, err
		}
	}
	tx.OmitsContent = state.IsBounded(tx) // without a budget, the masks of the outputs count towards a limit
	defer func() { tx.OmitsContent = false }()
	if err := tx.AttemptOrPreview(in.DryRun, m.run); err != nil {
		return ImportOutput{}, err
	}
	m.recordTrials()
	if d := m.denial; d != nil {
		r := op.DeniedRecord(d.Action, "", d.Target, &d.Decision)
		r.Metadata = append(r.Metadata, fault.Member{Name: "denied_items", Value: m.denials})
		tx.Record(r)
	}
	for _, r := range in.Refused {
		m.results = slices.Insert(m.results, int(r.Index), ImportResult{Status: Failed, Error: &r.Error})
	}
	return ImportOutput{Items: m.results, DryRun: in.DryRun, Public: tenancy.PublicOf(tx, in.ScopeID)}, nil
}

func (m *importer) run() error {
	for i, item := range m.in.Items {
		state.Charge(m.tx, itemWork)
		m.found = nil

		var r ImportResult
		err := m.tx.Attempt(func() (err error) {
			if r, err = m.write(item); err != nil {
				return err
			}
			return quota.EnforceStored(m.tx).ErrorOrNil()
		})
		m.countTrial(item, err)
		if err == nil && r.Status == Created && m.room != nil {
			m.room.Take(item.Type)
		}
		if err != nil {
			r = ImportResult{Status: Failed, ConflictID: unique.NamedHolder(err), HookReason: op.HookReason(err)}
			if r.Error, err = m.itemError(i, err); err != nil {
				return err
			}
		}

		if m.found != nil {
			m.describePlace(&r, m.found)
		}

		if m.in.DryRun && m.tx.CreatedID(r.ID) {
			r.ID = ""
		}
		m.results = append(m.results, r)
	}
	return m.unknownKey().ErrorOrNil()
}

// unknownKey returns a fault for the whole call if the key is not a constraint of any item.
func (m *importer) unknownKey() *fault.Fault {
	var first *op.ItemError
	for _, r := range m.results {
		if r.Error == nil || len(r.Error.Errors) == 0 || r.Error.Errors[0].Pointer != "/key" {
			return nil
		}
		first = r.Error
	}
	if first == nil {
		return nil
	}
	return fault.New(fault.Code(first.Code), "%s", first.Detail).At(fault.Item{Pointer: "/key", Code: first.Errors[0].Code, Detail: first.Errors[0].Detail})
}

// itemError returns the error of a failed item, or the error that ends the command. The output is stored for repeated calls,
// so the texts come from the basis: replicas of different releases may word a fault differently.
func (m *importer) itemError(index int, err error) (*op.ItemError, error) {
	f, ok := fault.Of(err)
	if !ok || m.tx.Outdated || f.Code == fault.HookFailed || tenancy.IsGuestRefusal(err) {
		return nil, err
	}
	if denied, ok := errors.AsType[*op.AccessDenied](err); ok {
		m.denial, m.denials = cmp.Or(m.denial, denied), m.denials+1
	}

	e := op.ItemErrorOf(f)
	if e.IsVerdict() {
		return &e, nil
	}

	question := m.tx.TextOf(m.in.Items[index].Data).Subject().Question("item-error", strconv.Itoa(index), e.Code, e.Constraint)
	_, err = m.tx.Ask(question, func(r *op.Rehearsal) ([]byte, error) {
		return nil, op.Refusal{Fault: rules.WithMessage(r.View, f.Explained())}
	})
	if f, ok = fault.Of(err); !ok || m.tx.Outdated {
		return nil, err
	}
	return new(op.ItemErrorOf(f)), nil
}

// write writes one item.
func (m *importer) write(item ImportItem) (ImportResult, error) {
	if item.ID != "" {
		return m.replace(item)
	}
	if m.in.Key != "" {
		holder, err := m.holder(item)
		if err != nil {
			return ImportResult{}, err
		}
		if h, ok := objects.Find(m.tx, holder); ok {
			m.found = h
			return m.merge(h, item)
		}
	}
	return m.create(item)
}

// holder returns the object that has the key of an item; empty if there is none.
func (m *importer) holder(item ImportItem) (urn.ID, error) {
	org, err := m.tx.OrgOfNew()
	if err != nil {
		return "", err
	}
	if err := tenancy.CheckGuest(m.tx.View(), org, ""); err != nil { // the lookup comes before the checks of a change
		return "", err
	}

	// A key can include a field with a default. An existing object gets only the data of the item.
	data := m.tx.TextOf(item.Data)
	if d := contract.DefaultsOf(m.tx, item.Type, org); d != nil {
		if data, err = d.AddTo(m.tx, data); err != nil {
			return "", err
		}
	}

	return unique.Holder(m.tx, m.in.Key, item.Type, org, m.tx.Caller.ID, data)
}

func (m *importer) create(item ImportItem) (ImportResult, error) {
	o, err := m.creator.Create(m.tx, objects.CreateInput{Type: item.Type, Data: item.Data, Reason: item.Reason, EnvironmentID: m.in.EnvironmentID})
	if err == nil && m.in.ScopeID != "" && objects.ProposesShares(m.tx) {
		err = objects.ProposeShare(m.tx, o.ID, m.in.ScopeID, m.in.Level)
	} else if err == nil && m.in.ScopeID != "" {
		if f := m.room.Check(item.Type); f != nil {
			return ImportResult{}, f
		}
		_, err = op.Execute(tenancy.Project.Operation, m.tx, tenancy.ProjectInput{ID: m.in.ScopeID, ObjectID: o.ID, Level: m.in.Level})
	}
	return ImportResult{Status: Created, ID: o.ID, Warning: o.Warning}, err
}

func (m *importer) replace(item ImportItem) (ImportResult, error) {
	if err := m.mayUpdate(item.ID); err != nil {
		return ImportResult{}, m.tx.View().ExplainToPublic(err, op.Object(item.ID))
	}
	if h, ok := objects.Find(m.tx, item.ID); ok && h.Type != item.Type {
		return ImportResult{}, fault.Invalid("/type", "is not the type of the object, which cannot change")
	} else if ok && m.in.EnvironmentID != "" && h.EnvironmentID() != m.in.EnvironmentID {
		return ImportResult{}, fault.Invalid("/id", "is not an object in the environment; omit it to create one")
	}
	return m.update(objects.Update.Operation, objects.UpdateInput{ID: item.ID, Data: item.Data, Reason: item.Reason})
}

// mayUpdate also refuses a guest that could not create the object, since each item would test one value of a unique field.
func (m *importer) mayUpdate(id urn.ID) error {
	if err := objects.RequireUpdate(m.tx, id); err != nil {
		return err
	}
	h := state.OrZero(objects.Find(m.tx, id))
	return tenancy.CheckGuest(m.tx.View(), h.OrgID, cmp.Or(h.HomeID, objects.HomeOf(m.tx.Branch())))
}

// update runs the handler of an update or a patch.
func (m *importer) update(o *op.Operation, in any) (ImportResult, error) {
	out, err := op.Execute(o, m.tx, in)
	object, _ := out.(objects.Object)
	return ImportResult{Status: Updated, ID: object.ID, Warning: object.Warning}, err
}

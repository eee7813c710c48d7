package fsm

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/fsm/entry"
)

// runItems runs the items in order in one transaction. An item may refer to the outputs of earlier ones.
func (e *execution) runItems() error {
	e.outcome.Outputs = make([][]byte, 0, len(e.command.Items))
	e.references = op.Resolver{}

	for i := range e.command.Items {
		if id := e.command.Items[i].ChosenID; id != "" {
			e.tx.ReserveID(id)
		}
	}

	for i := range e.command.Items {
		err := e.runCharged(i)
		if e.tx.Masks.Exceeded() {
			return refusal(op.TooManyMasks())
		}
		if e.tx.Outdated {
			return refusal(op.OutdatedBasis())
		}
		if err == nil {
			continue
		}
		if rejected, ok := errors.AsType[*rejection](err); ok && e.command.Batch {
			_ = rejected.fault.With("index", int64(i)) // adds to the fault itself
		}
		return err
	}
	return nil
}

// runItem admits, decodes, authorizes and runs one operation, and appends its output.
func (e *execution) runItem(item *entry.Item) error {
	o, ok := e.machine.catalog.Lookup(item.Op)
	if !ok || item.Schema > o.Schema {
		return fmt.Errorf("this version does not know operation %s, schema %d", item.Op, item.Schema)
	}
	if f := admit(e.tx, o); f != nil {
		return refusal(f)
	}
	in, err := e.decode(o, item)
	if err != nil {
		return err
	}

	decision := op.Authorize(o, *e.tx.View(), in)
	if f := decision.Fault(o.Need); f != nil {
		return &rejection{fault: f, denial: denialOf(o, in, decision)}
	}

	e.tx.SetOperation(o.Name)
	e.tx.ChosenID = item.ChosenID
	out, err := executeWithinOverdraft(e.tx, o, in, decision)
	if err != nil {
		return handlerError(e.explainToPublic(err, item), o, in, decision)
	}

	raw, err := op.Marshal(out)
	if err != nil {
		return &Defect{Operation: o.Name, Cause: err}
	}
	e.outcome.Outputs = append(e.outcome.Outputs, raw)
	return nil
}

// admit returns a fault if the cluster does not accept the operation now, whatever its input is.
func admit(tx *op.Tx, o *op.Operation) *fault.Fault {
	if o.Since > 1 {
		if f := system.CheckLevel(tx, o.Name, o.Since); f != nil {
			return f
		}
	}
	if f := system.CheckMaintenance(tx, o, &tx.Caller, tx.Time()); f != nil {
		return f
	}
	if f := growth.AdmitCommand(tx, o); f != nil {
		return f
	}
	if o.TakesContent && !tx.Concealed && objects.SealingOf(tx).On {
		return keys.Outdated() // the receiving node had not learned of it yet
	}
	return nil
}

// decode returns the input of an item, with the values of its references to earlier outputs.
func (e *execution) decode(o *op.Operation, item *entry.Item) (any, error) {
	parse := canon.Parse
	if o.ManyNames && feature.ManyNames.Enabled(e.tx) {
		parse = canon.ParseLarge
	}
	v, f := parse(item.Input)
	if f != nil && f.Code == fault.LimitExceeded {
		return nil, refusal(f) // the input exceeded the limits when the node added its own members
	}
	if f != nil {
		return nil, fmt.Errorf("the logged input of %s is damaged: %w", item.Op, f)
	}
	if v, f = e.references.Resolve(o, v, e.outcome.Outputs, e.tx.Head().Format); f != nil {
		return nil, refusal(f)
	}
	in, f := op.LoadAt(o, v, e.tx.Head().Format)
	return in, refusal(f)
}

// execute runs an authorized operation. Operations that require a cluster permission need a
// recently authenticated session.
func execute(tx *op.Tx, o *op.Operation, in any, decision *op.Decision) (any, error) {
	if !o.IgnoresImpersonation {
		if err := session.StepUpPermitted(tx.View(), decision); err != nil {
			return nil, err
		}
	}
	return op.Execute(o, tx, in)
}

// explainToPublic applies op.View.ExplainToPublic to a denial whose target the input names.
func (e *execution) explainToPublic(err error, item *entry.Item) error {
	denied, ok := errors.AsType[*op.AccessDenied](err)
	if !ok || !bytes.Contains(item.Input, []byte(denied.Target.ID)) {
		return err
	}

	return e.tx.View().ExplainToPublic(err, denied.Target)
}

// handlerError returns the error of the stage for the error of a handler.
func handlerError(err error, o *op.Operation, in any, decision *op.Decision) error {
	f, isFault := fault.Of(err)
	denied, isDenial := errors.AsType[*op.AccessDenied](err)
	switch {
	case errors.Is(err, state.ErrLevel):
		return fmt.Errorf("%s: %w", o.Name, err)
	case !isFault:
		return &Defect{Operation: o.Name, Cause: err}
	case isDenial:
		d := &denial{operation: o.Name, action: denied.Action, target: denied.Target, decision: &denied.Decision, metadata: denied.Metadata}
		return &rejection{fault: f, denial: d}
	case f.Code == fault.PermissionDenied:
		return &rejection{fault: f, denial: denialOf(o, in, decision)}
	}
	return refusal(f)
}

// denialOf returns the denial of an operation's own action on its target.
func denialOf(o *op.Operation, in any, decision *op.Decision) *denial {
	return &denial{operation: o.Name, action: o.Action, target: op.TargetOf(o, in), decision: decision}
}

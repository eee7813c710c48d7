package op

import (
	"fmt"
	"reflect"

	"github.com/weir-store/weir/core/urn"
)

// Prepare runs Spec.Prepare on the input. It returns the input as it will be logged, and the
// one-time secret, if any.
func Prepare(o *Operation, env Env, in any) (prepared any, secret string, err error) {
	if !o.Prepares {
		return in, "", nil
	}
	changed := in // a variable of its own, so that other operations allocate nothing
	if secret, err = o.spec.Prepare(env, &changed); err != nil {
		return nil, "", err
	}
	if name, leak := o.Input.leaks(reflect.ValueOf(changed)); leak {
		return nil, "", fmt.Errorf("op: %s leaves the secret field %s in its log entry", o.Name, name)
	}
	return changed, secret, nil
}

// Refuse returns the fault of a committed command that was rejected, or nil.
func Refuse(o *Operation, raw JSON) error {
	if o.refuse == nil {
		return nil
	}
	out, err := decodeOutput(o, raw)
	if err != nil {
		return err
	}
	return o.refuse(out.Interface()).ErrorOrNil()
}

// Assemble adds the one-time secret to a reply.
func Assemble(o *Operation, raw JSON, secret string) (JSON, error) {
	decoded, err := decodeOutput(o, raw)
	if err != nil {
		return nil, err
	}
	out := decoded.Interface()
	o.spec.Assemble(&out, secret)
	return Marshal(out)
}

// Explain returns the output of a command with the sentences for its stored reasons.
func Explain(o *Operation, raw JSON) (JSON, error) {
	if o.spec.Explain == nil {
		return raw, nil
	}
	decoded, err := decodeOutput(o, raw)
	if err != nil {
		return nil, err
	}
	out := decoded.Interface()
	o.spec.Explain(&out)
	return Marshal(out)
}

// EditOutput returns an output after edit has changed it. edit gets a pointer to a value of the output type.
func EditOutput(o *Operation, raw JSON, edit func(out any)) (JSON, error) {
	out, err := decodeOutput(o, raw)
	if err != nil {
		return nil, err
	}
	edit(out.Addr().Interface())
	return Marshal(out.Interface())
}

// decodeOutput returns an addressable value of the output type.
func decodeOutput(o *Operation, raw JSON) (reflect.Value, error) {
	out := reflect.New(o.Output.typ)
	return out.Elem(), Unmarshal(raw, out.Interface())
}

// Execute runs the handler of a command, then the functions that it scheduled with AfterHandler,
// then the callbacks of the command. It refuses a command that changes a frozen organization.
func Execute(o *Operation, tx *Tx, in any) (any, error) {
	if !tx.Caller.AllData && tx.Caller.UsesAllData(o, in) {
		tx.Caller.AllData = true
		defer func() { tx.Caller.AllData = false }() // the next operation of a batch has its own input
	}

	records := len(tx.records)
	out, err := executeUnlessFrozen(o, tx, in)
	if err != nil {
		return out, err
	}

	if err := tx.checkAgentRecords(records); err != nil {
		return nil, err
	}

	return out, nil
}

func execute(o *Operation, tx *Tx, in any) (any, error) {
	if tx.selectOrg(o, in) {
		defer func() { tx.Trace.OrgID = "" }() // the next operation of a batch selects its own
	}

	tx.path, tx.Offer = orgInPath(o, in), asksOffer(o, in)
	out, err := o.command(tx, in)
	if err != nil {
		return nil, err
	}
	for len(tx.afterHandler) > 0 {
		part := tx.afterHandler[0]
		tx.afterHandler = tx.afterHandler[1:]
		if err := part(); err != nil {
			return nil, err
		}
	}
	return out, tx.RunCallbacks(o, in)
}

// asksOffer reports whether an input has the member offer, with the value true.
func asksOffer(o *Operation, in any) bool {
	f, ok := o.Input.Field("offer")
	return ok && reflect.ValueOf(in).FieldByIndex(f.index).Interface() == true
}

// IDInPath returns the member id of an input, if it is a part of the path.
func IDInPath(o *Operation, in any) urn.ID {
	if f, ok := o.Input.Field("id"); ok && f.Path {
		return urn.ID(reflect.ValueOf(in).FieldByIndex(f.index).String())
	}
	return ""
}

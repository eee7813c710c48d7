package op

import (
	"reflect"
	"slices"
)

// Disclosure declares a command that reads a secret. Its handler makes the checks, records the read
// and returns the secret sealed. The node that answers opens it after the commit, so no secret leaves
// a node before its audit entry is committed, or after a revocation that precedes it in the log.
//
// The command cannot be part of a batch, and it ignores idempotency keys: each call is checked and
// recorded. Its Screen, if any, is repeated in a confirmed state only if it fails in the published
// one, and each of its errors keeps the call out of the log.
type Disclosure[Out any] struct {
	// Open sets the plain members of the output. Members that are tagged prepared carry the sealed
	// secret to it, and are neither documented nor sent to the caller; they need omitempty or omitzero.
	// env.Glance waits until the node has applied the command.
	Open func(env Env, out *Out) error
	// Withheld returns the action and the target of the audit entry that the node commits if Open fails.
	Withheld func(out Out) Record
}

// UnopenedError is the error of a Disclosure that could not open its secret.
type UnopenedError struct {
	// Record is the result of Disclosure.Withheld.
	Record Record
	Err    error
}

func (e *UnopenedError) Error() string { return "op: open a secret: " + e.Err.Error() }

// Unwrap returns the error of Disclosure.Open.
func (e *UnopenedError) Unwrap() error { return e.Err }

// Discloses reports whether a command has a Disclosure.
func Discloses(o *Operation) bool { return o.spec.Disclosure.Open != nil }

// Disclose returns the output of a committed command with its secret opened, or an *UnopenedError.
func Disclose(o *Operation, env Env, raw JSON) (JSON, error) {
	decoded, err := decodeOutput(o, raw)
	if err != nil {
		return nil, err
	}
	out := decoded.Interface()
	if err := o.spec.Disclosure.Open(env, &out); err != nil {
		return nil, &UnopenedError{Record: o.spec.Disclosure.Withheld(out), Err: err}
	}
	decoded.Set(reflect.ValueOf(out))
	for _, f := range o.sealed {
		decoded.FieldByIndex(f.index).SetZero()
	}
	return Marshal(decoded.Interface())
}

func declareDisclosure(o *Operation) {
	if !Discloses(o) {
		return
	}
	if o.Kind != KindCommand || o.spec.Disclosure.Withheld == nil || o.Waiting != nil {
		panic("op: " + o.Name + ": a disclosure needs Withheld, and a command that is not a long poll")
	}
	o.Alone, o.sealed = true, slices.DeleteFunc(slices.Clone(o.Output.Fields), func(f *Field) bool { return !f.Prepared })
	o.Output = o.Output.without(func(f *Field) bool { return f.Prepared })
}

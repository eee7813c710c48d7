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
func Discloses(o *Operation) bool { return o.opener != nil }

// Disclose returns the output of a committed command with its secret opened, or an *UnopenedError.
func Disclose(o *Operation, env Env, out JSON) (JSON, error) { return o.opener.open(env, out) }

// opener is a Disclosure without its type parameter.
type opener interface {
	open(env Env, out JSON) (JSON, error)
}

type typedOpener[Out any] struct {
	Disclosure[Out]
	// sealed are the prepared members of the output.
	sealed []*Field
}

func (d Disclosure[Out]) declare(o *Operation) {
	if d.Open == nil {
		return
	}
	if o.Kind != KindCommand || d.Withheld == nil || o.Waiting != nil {
		panic("op: " + o.Name + ": a disclosure needs Withheld, and a command that is not a long poll")
	}
	sealed := slices.DeleteFunc(slices.Clone(o.Output.Fields), func(f *Field) bool { return !f.Prepared })
	o.Output.Fields = slices.DeleteFunc(o.Output.Fields, func(f *Field) bool { return f.Prepared })
	o.Alone, o.opener = true, typedOpener[Out]{d, sealed}
}

func (t typedOpener[Out]) open(env Env, raw JSON) (JSON, error) {
	var out Out
	if err := Unmarshal(raw, &out); err != nil {
		return nil, err
	}
	if err := t.Open(env, &out); err != nil {
		return nil, &UnopenedError{Record: t.Withheld(out), Err: err}
	}
	for _, f := range t.sealed {
		reflect.ValueOf(&out).Elem().FieldByIndex(f.index).SetZero()
	}
	return Marshal(out)
}

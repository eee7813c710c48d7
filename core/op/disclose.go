package op

import (
	"slices"
)

// WithDisclosure declares a command that reads a secret. Its handler makes the checks, records the read
// and returns the secret sealed. The node that answers opens it after the commit, so no secret leaves
// a node before its audit entry is committed, or after a revocation that precedes it in the log.
//
// The command cannot be part of a batch, and it ignores idempotency keys: each call is checked and
// recorded. Its Screen, if any, is repeated in a confirmed state only if it fails in the published
// one, and each of its errors keeps the call out of the log.
//
// open sets the plain members of the output. Members that are tagged prepared carry the sealed secret to it, and are neither documented
// nor sent to the caller; they need omitempty or omitzero. env.Glance waits until the node has applied the command. withheld returns
// the action and the target of the audit entry that the node commits if open fails.
func WithDisclosure[Out any](open func(env Env, out *Out) error, withheld func(out Out) Record) Option {
	return func(o *Operation) {
		requireType[Out](o, o.Output)
		o.disclosure = &disclosure{
			open:     func(env Env, out any) error { return open(env, out.(*Out)) },
			withheld: func(out any) Record { return withheld(out.(Out)) },
			sealed:   slices.DeleteFunc(slices.Clone(o.Output.Fields), func(f *Field) bool { return !f.Prepared }),
		}
		o.Alone, o.Output = true, o.Output.without(func(f *Field) bool { return f.Prepared })
	}
}

// disclosure has the arguments of WithDisclosure, and the prepared members of the output.
type disclosure struct {
	open     func(env Env, out any) error
	withheld func(out any) Record
	sealed   []*Field
}

// UnopenedError is the error of a disclosure that could not open its secret.
type UnopenedError struct {
	// Record is the audit entry to commit.
	Record Record
	Err    error
}

func (e *UnopenedError) Error() string { return "op: open a secret: " + e.Err.Error() }

// Unwrap returns the error of the function that opens the secret.
func (e *UnopenedError) Unwrap() error { return e.Err }

// Discloses reports whether a command was declared with WithDisclosure.
func Discloses(o *Operation) bool { return o.disclosure != nil }

// Disclose returns the output of a committed command with its secret opened, or an *UnopenedError.
func Disclose(o *Operation, env Env, raw JSON) (JSON, error) {
	decoded, err := decodeOutput(o, raw)
	if err != nil {
		return nil, err
	}
	if err := o.disclosure.open(env, decoded.Addr().Interface()); err != nil {
		return nil, &UnopenedError{Record: o.disclosure.withheld(decoded.Interface()), Err: err}
	}
	for _, f := range o.disclosure.sealed {
		decoded.FieldByIndex(f.index).SetZero()
	}
	return Marshal(decoded.Interface())
}

package compliance

import (
	"bytes"
	"errors"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// errInvalidValue replaces the text of a panic, which could contain a part of a row.
var errInvalidValue = errors.New("the check has failed on a stored value, such as an invalid ID")

// runtimeError is runtime.Error, which this package cannot import.
type runtimeError interface {
	error
	RuntimeError()
}

// attempt calls read, and returns an error if damaged data make it panic. The code of the layers relies on intact rows, so
// that includes runtime errors. A failure of the engine and a canceled request still end the run.
func attempt(read func()) (damage error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case *state.EngineError:
			if !state.IsDamage(p) {
				panic(p)
			}
			damage = p.Err
		case runtimeError:
			damage = p
		default:
			damage = errInvalidValue
		}
	}()
	read()
	return nil
}

// advance continues a check and reports whether it reached the end. If damage interrupts the check of a row, that is a violation,
// and the check goes on with the next row. If it interrupts a step that does not advance the position, the check ends.
func (c *checkRun) advance(k *check) (done bool) {
	for {
		before := c.After
		damage := attempt(func() { done = k.run(c) })
		if damage == nil {
			return done
		}
		if bytes.Equal(c.After, before) {
			c.result.violation("the check cannot be completed: " + damage.Error())
			return true
		}
		space, _ := key.SpaceOf(c.After)
		c.inconsistent(state.Inconsistency{Space: space.Name, Key: c.After, What: "the row cannot be checked: " + damage.Error()})
	}
}

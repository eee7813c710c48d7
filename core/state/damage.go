package state

import "errors"

// damageError marks the cause of an EngineError as a problem of the stored data.
type damageError struct{ error }

func (e damageError) Unwrap() error { return e.error }

// Damaged returns the panic value for a row that is missing or cannot be decoded.
func Damaged(err error) *EngineError { return &EngineError{Err: damageError{err}} }

// IsDamage reports whether a read has failed because of the stored data. It is false if the engine
// has failed or the request was canceled, since another attempt may succeed then.
func IsDamage(err error) bool {
	_, ok := errors.AsType[damageError](err)
	return ok
}

// CatchDamage calls read, and returns the error if it panics with a result of Damaged. Other panics continue.
func CatchDamage(read func()) (damage error) {
	defer func() {
		p := recover()
		if broken, ok := p.(*EngineError); ok && IsDamage(broken) {
			damage = broken.Err
		} else if p != nil {
			panic(p)
		}
	}()
	read()
	return nil
}

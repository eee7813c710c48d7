// Package optional converts between values and pointers that are nil for an absent value.
package optional

// Of returns a pointer to a value, or nil for the zero value. It is for members of an output that are null if they are not set.
func Of[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}

// Or returns the value that p points to, or fallback if p is nil. It is for members of an input that can be omitted.
func Or[T any](p *T, fallback T) T {
	if p == nil {
		return fallback
	}
	return *p
}

// Any returns p as an interface value that is nil if p is nil, which a plain conversion is not. It is for the states of an audit record.
func Any[T any](p *T) any {
	if p == nil {
		return nil
	}
	return p
}

package state

import "iter"

// Where returns the rows for which keep is true.
func Where[R any](rows iter.Seq[*R], keep func(*R) bool) iter.Seq[*R] {
	return func(yield func(*R) bool) { rows(func(row *R) bool { return !keep(row) || yield(row) }) }
}

// First returns the first of the rows.
func First[R any](rows iter.Seq[*R]) (*R, bool) {
	for row := range rows {
		return row, true
	}
	return nil, false
}

// Any reports whether match is true for one of the rows.
func Any[R any](rows iter.Seq[*R], match func(*R) bool) bool {
	_, ok := First(Where(rows, match))
	return ok
}

// Take returns the first n rows, and reads no more. n must be positive.
func Take[R any](rows iter.Seq[*R], n int) (taken []*R) {
	for row := range rows {
		taken = append(taken, row)
		if len(taken) >= n {
			break
		}
	}
	return taken
}

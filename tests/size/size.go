// Package size selects the number of seeds, rounds or rows of an expensive test. The build tag e2e selects the full size.
package size

// Of returns full with the build tag e2e, and small without it.
func Of[T any](small, full T) T {
	if isFull {
		return full
	}
	return small
}

// Sample returns all items with the build tag e2e, and without it the first and then every nth.
func Sample[T any](n int, items []T) []T {
	if isFull {
		return items
	}
	var sample []T
	for i := 0; i < len(items); i += n {
		sample = append(sample, items[i])
	}
	return sample
}

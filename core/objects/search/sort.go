package search

import "slices"

// An item of sortTexts has chunkSize bytes of a text above the number of the text.
const (
	chunkSize  = 5
	numberBits = 64 - 8*chunkSize
	numberMask = 1<<numberBits - 1
)

// sortTexts returns the numbers of n texts in the order of their bytes. No text may be another one with zeros appended.
// It sorts integers that contain a few bytes of each text, which is several times as fast as comparing the texts.
func sortTexts(n int, text func(number int) []byte) []uint64 {
	items := make([]uint64, n)
	for i := range items {
		items[i] = uint64(i)
	}
	sortFrom(items, 0, text)
	for i := range items {
		items[i] &= numberMask
	}
	return items
}

// sortFrom sorts items whose texts are equal before a position.
func sortFrom(items []uint64, position int, text func(number int) []byte) {
	longer := false
	for i, item := range items {
		t, chunk := text(int(item&numberMask)), uint64(0)
		for at := position; at < position+chunkSize; at++ {
			chunk <<= 8
			if at < len(t) {
				chunk |= uint64(t[at])
			}
		}
		items[i] = chunk<<numberBits | item&numberMask
		longer = longer || len(t) > position+chunkSize
	}
	slices.Sort(items)
	for longer && len(items) > 0 {
		equal := 1
		for equal < len(items) && items[equal]>>numberBits == items[0]>>numberBits {
			equal++
		}
		if equal > 1 {
			sortFrom(items[:equal], position+chunkSize, text)
		}
		items = items[equal:]
	}
}

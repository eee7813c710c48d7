package search

import (
	"slices"
	"unicode/utf8"
)

// Work is counted in units of about 3 ns. A run has maxWork, and gains some for each object that its caller reads, so ordinary
// queries never reach the limit. BenchmarkHostile has the slowest known input for each kind of work.
const (
	maxWork     = 32 << 20
	workPerRow  = 512
	workPerRead = 24 << 10

	// workPerByte is for parsing JSON and for searching a list, workPerElement for visiting an element of a list or a word.
	workPerByte    = 4
	workPerElement = 12
	// workPerValue is for encoding and sorting an element, and workPerGroup also bounds the memory of a count.
	workPerValue = 160
	workPerGroup = 256
	// workPerLookup is for finding a group.
	workPerLookup = 16
	// workPerCharacter is for splitting a text that is not ASCII, and workPerNewCharacter for the first occurrence of a character.
	workPerCharacter    = 24
	workPerNewCharacter = 512
	// workPerObject is the work of reading an object, which is the unit of Table.Fill.
	workPerObject = 6 << 10
)

// A run yields after this work, or after this number of rows, whose basic cost is not counted as work.
const (
	workPerYield = 32 << 10
	rowsPerYield = 2048
)

// foldingWork returns the work of folding the case of a text.
func foldingWork(text []byte) int {
	if slices.ContainsFunc(text, func(c byte) bool { return c >= utf8.RuneSelf }) {
		return 16 * len(text)
	}
	return len(text)
}

package objects

import "github.com/weir-store/weir/core/state"

// ContentWork is the price of processing a KiB of stored content, in units of state.Charge.
type ContentWork int

// The prices of stored content. The transaction charges content that is written.
const (
	// ReadWork is for loading a version.
	ReadWork ContentWork = 64
	// HashWork is for loading it and computing a commitment.
	HashWork ContentWork = 128
	// ScanWork is for loading it and comparing it with a patch, without parsing it.
	ScanWork ContentWork = 256
	// lookUpWork is for the values of unique constraints, which a rehearsal parses once.
	lookUpWork ContentWork = 512
	// RedactWork is for applying a mask to it.
	RedactWork ContentWork = 1280
	// compareWork is for parsing all of it, including its lists, and comparing it.
	compareWork ContentWork = 8 << 10
	// patchWork is for parsing, merging, encoding and checking it.
	patchWork ContentWork = 4 << 10
	// elementsWork is for comparing the elements of its lists with values, or for evaluating a filter on it.
	elementsWork ContentWork = 16 << 10
)

// stepsWork is the price of a byte in the parts of object.modify that name paths.
const stepsWork = 32 * state.ByteWork

// chargedBlock is the size in which content is charged, rounded down. The exact size of hidden values thus decides no outcome.
const chargedBlock = 4 << 10

// Charge charges the work on content of a size in bytes.
func (w ContentWork) Charge(v state.View, size uint64) {
	state.Charge(v, w.of(size))
}

func (w ContentWork) of(size uint64) int {
	return int(w) * (int(size/chargedBlock) * chargedBlock >> 10)
}

// changeWork is the price of changing one of many objects, without its rows and its content.
const changeWork = 4 * state.RecordWork

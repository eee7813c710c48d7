package edit

import (
	"fmt"

	"github.com/weir-store/weir/core/state"
)

// Record is the part of a change that its data do not show. A version stores it like its content.
type Record struct {
	// Steps are the paths that were changed relative to their values. All others were set.
	Steps []Step `cbor:"1,keyasint,omitempty"`
	// If is the condition of a change of a draft.
	If string `cbor:"2,keyasint,omitempty"`
	// Net is the sum of the steps in all versions after Since, up to this one. An undo stores it, so that the next one
	// need not read these versions again. Since is 0 if there is no sum.
	Since uint64 `cbor:"3,keyasint,omitempty"`
	Net   []Step `cbor:"4,keyasint,omitempty"`
	// Draft has the encoded notes of a draft, which sum up its versions. They replace If before the record is stored.
	Draft []byte `cbor:"5,keyasint,omitempty"`
}

// maxSteps limits the bytes of Steps and of Net, so that a version stays within the size of a row.
const maxSteps = 16 << 10

// Encode returns the stored form of the record; nil if it is empty. It omits steps beyond the limit, whose paths then
// count as set.
func (r Record) Encode() []byte {
	if sizeOf(r.Steps) > maxSteps {
		r.Steps = nil
	}

	if sizeOf(r.Net) > maxSteps {
		r.Net = nil
		r.Since = 0
	}

	if len(r.Steps) == 0 && r.If == "" && r.Since == 0 && len(r.Draft) == 0 {
		return nil
	}

	return state.MustMarshal(&r)
}

func sizeOf(steps []Step) (size int) {
	for _, s := range steps {
		size += len(s.Added)
		for _, texts := range [...][]string{s.Path, s.Inserted, s.Removed} {
			for _, text := range texts {
				size += len(text) + 1
			}
		}
	}

	return size
}

// Decode reverses Record.Encode.
func Decode(b []byte) (r Record, err error) {
	if len(b) == 0 {
		return r, nil
	}

	if err := state.Unmarshal(b, &r); err != nil {
		return r, fmt.Errorf("edit: decode a record: %w", err)
	}

	return r, nil
}

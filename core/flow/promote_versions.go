package flow

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// validateVersions checks the members with which a promotion states what the caller has read.
func (in *PromoteInput) validateVersions() *fault.Fault {
	check := func(pointer string, numbers *[]uint64) *fault.Fault {
		switch {
		case numbers == nil:
			return nil
		case in.Stage == "":
			return fault.Invalid(pointer, "requires pipeline_id and stage")
		case len(*numbers) != len(in.ObjectIDs):
			return fault.Invalid(pointer, "must have one number for each item of object_ids")
		}
		return nil
	}
	if f := check("/versions", in.Versions); f != nil {
		return f
	}
	if in.Versions != nil {
		if i := slices.Index(*in.Versions, 0); i >= 0 {
			return fault.Invalid("/versions/"+strconv.Itoa(i), "must be at least 1")
		}
	}
	return check("/files_versions", in.FilesVersions)
}

// moveOf returns the move that follows the promotion of the object with an index.
func (in *PromoteInput) moveOf(id urn.ID, index int) MoveInput {
	move := MoveInput{ObjectInput: ObjectInput{in.PipelineID, id}, To: in.Stage}
	if in.Versions != nil {
		move.Version = (*in.Versions)[index]
	}
	if in.FilesVersions != nil {
		move.FilesVersion = &(*in.FilesVersions)[index]
	}
	return move
}

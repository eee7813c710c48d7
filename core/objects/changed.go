package objects

import (
	"encoding/binary"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
)

// MemberMetadata is the member of the data of a file that its writers choose freely.
const MemberMetadata = "metadata"

// InMetadata reports whether a path leads into MemberMetadata.
func InMetadata(path datapath.Path) bool { return path[0].Name == MemberMetadata }

// ChangedPaths returns the paths in a list to which the change gives another value, for a check of Wiring.AfterStore. With asNew, it
// returns the paths that the content has.
//
// The result must not reveal stored content. So a path that the caller cannot read counts as changed if its patch names it, and always
// if there is no patch.
func (c *Mutation) ChangedPaths(tx *op.Tx, paths []string, asNew bool) ([]string, error) {
	var before op.Text
	if !asNew {
		before = c.contentBefore(tx, compareWork)
	}
	if !c.Draft {
		compareWork.Charge(tx, current(tx, c.After).Size)
	}
	state.Charge(tx, changeWork)
	var patch op.Text
	if c.Patch != nil {
		patch = *c.Patch
	}

	readings, paths := readingsOf(tx, paths)
	hidden := c.hiddenPaths(tx, readings)
	about := []string{"changed-paths", strconv.FormatBool(c.Patch != nil)}
	for i, path := range paths {
		about = append(about, path, strconv.FormatBool(hidden[i]))
	}

	renamed := c.renamedFields(tx, readings)
	for _, field := range renamed {
		about = append(about, field.Key())
	}

	indexes, err := deriveValue(tx, about, func(texts [][]byte) (indexes []byte) {
		was := c.parseCompared(texts[0])
		is := c.parseCompared(texts[1])
		named := c.parsePatch(texts[2])
		for i, changed := range changedIn(renamed, readings, was, is, asNew) {
			if changed || (hidden[i] && (c.Patch == nil || redaction.NamedAcross(renamed, readings[i], named))) {
				indexes = binary.AppendUvarint(indexes, uint64(i))
			}
		}
		return indexes
	}, before, c.Content, patch)
	var changed []string
	for len(indexes) > 0 {
		i, size := binary.Uvarint(indexes)
		changed, indexes = append(changed, paths[i]), indexes[size:]
	}
	return slices.Compact(changed), err
}

// changedIn is redaction.ChangedAcross. In a new object, null sets a renamed field as it sets any other, since it keeps
// the default out.
func changedIn(renamed rename.Fields, paths []datapath.Path, was, is canon.Value, asNew bool) []bool {
	if !asNew || renamed == nil {
		return redaction.ChangedAcross(renamed, paths, was, is)
	}

	return slicesx.Map(paths, func(path datapath.Path) bool {
		return slices.Contains(redaction.Changed(redaction.Covered(renamed, path), was, is), true)
	})
}

// renamedFields returns the renamed fields of the object's type, and charges their comparison at some paths.
func (c *Mutation) renamedFields(tx *op.Tx, paths []datapath.Path) rename.Fields {
	if !feature.RenamedFields.Enabled(tx) {
		return nil
	}

	renamed := state.Wired[Wiring](tx).RenamedFields(tx, c.After.Type)
	if renamed == nil || c.Draft {
		return renamed
	}

	size := chargedBlock + current(tx, c.After).Size // small content is not free, since each path walks it
	if c.Before != nil {
		size += current(tx, c.Before).Size
	}

	for _, path := range paths {
		state.Charge(tx, renamed.Size()*state.StepWork)
		if renamed.Covers(path.Names()) {
			RedactWork.Charge(tx, size*uint64(1+len(renamed.Within(path.Names()))))
		}
	}

	return renamed
}

// readingsOf returns the readings of some protected paths, and the path of each.
func readingsOf(tx *op.Tx, protected []string) (readings []datapath.Path, paths []string) {
	for _, path := range protected {
		for _, reading := range op.Readings(tx, path) {
			readings = append(readings, reading)
			paths = append(paths, path)
		}
	}

	return readings, paths
}

// hiddenPaths reports for each path whether stored content can have a value there that the caller cannot read.
func (c *Mutation) hiddenPaths(tx *op.Tx, paths []datapath.Path) []bool {
	if c.Before == nil {
		return make([]bool, len(paths))
	}
	v := tx.View()
	if !MayRead(v, c.After.ID) {
		return slices.Repeat([]bool{true}, len(paths))
	}
	mask := v.Mask(c.After.ID)
	return slicesx.Map(paths, func(path datapath.Path) bool { return mask.Affects(path.Names()) })
}

// parseCompared parses content, which is empty for a new object. A file with empty metadata has none.
func (c *Mutation) parseCompared(text []byte) canon.Value {
	if len(text) == 0 || c.After.IsFile() && string(canon.Peek(text, MemberMetadata)) == "{}" {
		return canon.Value{Kind: canon.Object}
	}
	data, _ := canon.Parse(text) // content is valid
	return data
}

// parsePatch parses Patch, which may be empty, as a patch of all of the content.
func (c *Mutation) parsePatch(text []byte) canon.Value {
	none := canon.Value{Kind: canon.Object}
	if len(text) == 0 {
		return none
	}
	patch, _ := canon.ParseObjects(text) // the decoder has accepted it
	if c.After.IsFile() {
		return none.With(MemberMetadata, patch)
	}
	return patch
}

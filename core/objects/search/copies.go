package search

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/urn"
)

// The data of a copy from a partner contain the partner's IDs, and tables keep them as they were sent. An operator that
// follows or compares IDs first qualifies each of them with the importer of its row: the principal of the connector,
// which owns the copy. A qualified ID equals no text, so it reaches an object only through Copies.

// The flags of a copy in the first byte of its Class. The lower bits belong to the Gate.
const (
	ClassCopy byte = 1 << 7
	// ClassRedactedCopy adds that the partner has hidden some of its fields.
	ClassRedactedCopy byte = 1 << 6
	// ClassOutdatedCopy adds that the partner has a newer version.
	ClassOutdatedCopy byte = 1 << 5

	// copyMarks are the flags that mark a copy whose data differ from the original.
	copyMarks = ClassRedactedCopy | ClassOutdatedCopy
)

// Copies translates between a partner's IDs and the local IDs of the copies.
type Copies interface {
	// CopyOf returns the copy that an importer has of an object of its partner, whether or not the caller reads it.
	CopyOf(importer urn.ID, origin ID) (ID, bool)
	// OriginOf is the reverse of CopyOf. It returns false for an object that is not a copy.
	OriginOf(id ID) (importer urn.ID, origin ID, ok bool)
	// Reads reports whether the caller gets an object.
	Reads(id ID) bool
}

// idValueSize is the length of the Value of an object's ID.
const idValueSize = 1 + len(urn.PrefixObject+"_") + 2*len(ID{})

// value returns the Value of an object's ID.
func (id ID) value() Value { return append(Value{tagText}, urn.FromBytes(urn.PrefixObject, id)...) }

// IsObjectID reports whether a text has the form of an object's ID. A partner's ID need not be a valid UUID.
func IsObjectID(text string) bool { return append(Value{tagText}, text...).isObjectID() }

func (v Value) isObjectID() bool {
	_, ok := v.objectID()
	return ok
}

// mapped returns the result of a function for a value, or the list of its results for the elements of a list.
func (v Value) mapped(convert func(Value) Value) Value {
	if v.tag() != tagList {
		return convert(v)
	}

	var all []Value
	for e := range v.elements() {
		all = append(all, convert(e))
	}

	return listOf(all)
}

// qualified returns a value from the data of an importer's copy, with its IDs qualified. importer is empty for other
// objects.
func (v Value) qualified(importer []byte) Value {
	if len(importer) == 0 {
		return v
	}

	return v.mapped(func(e Value) Value {
		if !e.isObjectID() {
			return e
		}

		return slices.Concat(Value{tagQualified}, e[1:], importer)
	})
}

// mayBeQualified returns false only if the value has no qualified ID.
func (v Value) mayBeQualified() bool {
	return v.tag() == tagQualified || (v.tag() == tagList && bytes.IndexByte(v, tagQualified) >= 0)
}

// unqualified is the reverse of qualified.
func (v Value) unqualified() Value {
	if !v.mayBeQualified() {
		return v
	}

	return v.mapped(func(e Value) Value {
		if e.tag() != tagQualified {
			return e
		}

		return append(Value{tagText}, e[1:idValueSize]...)
	})
}

// copyIn returns the copy that a qualified ID names.
func (v Value) copyIn(copies Copies) (ID, bool) {
	origin, _ := v.unqualified().objectID()

	return copies.CopyOf(urn.ID(v[idValueSize:]), origin)
}

// classFlags returns the flags that any row of a block has, including the dead ones.
func (b *block) classFlags() (flags byte) {
	for class := range b.column(&classColumn).distinct() {
		flags |= class.tag()
	}

	return flags
}

// importerOf returns the owner of a row if that is a copy, and otherwise nil.
func (r *Row) importerOf(n int) []byte {
	if r.class.at(n).tag()&ClassCopy == 0 {
		return nil
	}

	return r.owner.at(n)[1:]
}

// importer returns the importer of the current object; empty unless it is a copy.
func (c *cells) importer() []byte {
	if c.values != nil {
		return c.valuesImporter
	}

	return c.table.importerOf(c.row)
}

// qualified returns the result of at for a path into the data, with its IDs qualified.
func (c *cells) qualified(path int, v Value) Value {
	if v.tag() != tagCut && path < len(c.derived) && c.derived[path] != nil {
		return c.derived[path].reached
	}

	return v.qualified(c.importer())
}

// maxResolved is the number of qualified IDs whose copies a run keeps.
const maxResolved = 32 << 10

// resolved returns a value in which the IDs of copies replace the qualified IDs. One without a copy stays as it is.
func (c *cells) resolved(v Value) Value {
	if !v.mayBeQualified() {
		return v
	}

	return v.mapped(func(e Value) Value {
		if e.tag() != tagQualified {
			return e
		}

		if known, ok := c.resolvedIDs[string(e)]; ok {
			return known
		}

		if c.resolvedIDs == nil || len(c.resolvedIDs) == maxResolved {
			c.resolvedIDs = map[string]Value{}
		}

		c.spend(workPerCopy)
		result := e
		if id, ok := e.copyIn(c.copies); ok {
			result = id.value()
		}

		c.resolvedIDs[string(e)] = result

		return result
	})
}

// idForm is the form in which Options.Collect gets the IDs from the data of copies.
type idForm uint8

const (
	asSent idForm = iota
	asQualified
	asResolved
)

// SelectReferences is Select for the paths of a reference. For a copy, Options.Collect gets the local IDs of its
// targets, and values other than texts for the missing ones.
func (q *Query) SelectReferences(paths []Path) {
	q.selectedIDs = asResolved
	for _, p := range paths {
		q.Select(p)
	}
}

// selectedAt returns the value of the current object at a path of Select.
func (r *Run) selectedAt(path int) Value {
	v := r.row.at(path)
	if r.selectedIDs != asSent {
		v = r.row.qualified(path, v)
	}

	if r.selectedIDs == asResolved {
		v = r.row.resolved(v)
	}

	return v
}

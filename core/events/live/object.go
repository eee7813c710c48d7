package live

import (
	"bytes"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// changedObject is an object before and after a revision. Its parts are read when the first stream asks for them.
type changedObject struct {
	id urn.ID
	// token and typ are the tokens of its ID and of its type.
	token, typ token
	// origin is the token of the ID that an import has at its partner, and otherwise equals token.
	origin token

	batch    *Batch
	revision uint64
	header   *objects.Header
	held     *holders
	content  *content
}

// content is the unmasked content of a changedObject. It only serves to rule out lists, and never reaches a caller.
type content struct {
	// sides has the object before and after the revision, as far as it exists. size is the length of their data.
	sides []*search.Document
	size  int
	// isGone reports that the data of a side are not available, or that the batch has opened too much content.
	isGone bool
	// references are the IDs of objects anywhere in the data.
	references tokens
	// mask hides all that a rule of the object, its type or its scopes hides from anyone.
	mask *redaction.Mask
	// values has the results of valuesAt.
	values map[token]*bitset
}

func newChangedObject(b *Batch, revision uint64, h *objects.Header) *changedObject {
	o := &changedObject{id: h.ID, token: tokenOf(h.ID), typ: typeToken(h.Type), batch: b, revision: revision, header: h}
	o.origin = o.token
	if h.IsImport() {
		o.origin = tokenOf(h.Origin.ObjectID)
	}

	return o
}

// hasType reports whether the object has a type, which can be anyType or anyImport.
func (o *changedObject) hasType(typ token) bool {
	return typ == o.typ || typ == anyType || (typ == anyImport && o.header.IsImport())
}

// eachSide calls fn with the states before and after the revision in which the object exists.
func (o *changedObject) eachSide(fn func(side state.View, h *objects.Header)) {
	for _, revision := range []uint64{o.revision - 1, o.revision} {
		o.batch.v.AtRevision(revision, func(side state.View) {
			if h, ok := objects.Find(side, o.id); ok {
				fn(side, h)
			}
		})
	}
}

// holders returns the holders of both sides.
func (o *changedObject) holders() *holders {
	if o.held == nil {
		o.held = &holders{}
		o.eachSide(o.held.add)
		o.held.tokens = o.held.tokens.sorted()
		o.held.bits.add(o.held.tokens...)
	}

	return o.held
}

func (o *changedObject) open() *content {
	if o.content != nil {
		return o.content
	}

	if o.batch.opened > maxOpenedBytes {
		o.content = &content{isGone: true}
		return o.content
	}

	c := &content{values: map[token]*bitset{}}
	o.eachSide(func(_ state.View, h *objects.Header) {
		d := h.WholeDocument(o.batch.v)
		c.sides = append(c.sides, d)
		c.size += len(d.Data)
		c.isGone = c.isGone || d.Data == nil
		c.references.addReferences(d.Data)
	})

	c.references = c.references.sorted()
	o.batch.opened += c.size

	redactions := rules.LoadRedactions(o.batch.v.Now)
	hiding := rulesOf(redactions, rules.TargetScope, o.holders().scopes...)
	hiding = append(hiding, rulesOf(redactions, rules.TargetScope, o.header.OrgID)...)
	hiding = append(hiding, rulesOf(redactions, rules.TargetEnvironment, o.header.EnvironmentID())...)
	hiding = append(hiding, rulesOf(redactions, rules.TargetObject, o.id)...)
	hiding = append(hiding, redactions.BoundTo(rules.TargetObjectType, o.header.Type)...)
	c.mask = widestMask(o.batch.v.Now, o.header.Type, hiding)
	o.content = c

	return c
}

// valuesAt returns the values of both sides at a path, which has a token. A hidden path can have any value.
func (o *changedObject) valuesAt(path search.Path, name token) *bitset {
	const maxWork = 1 << 20 // bytes for all paths; the filters of the streams have budgets of their own

	c := o.open()
	if c.values[name] != nil {
		return c.values[name]
	}

	if c.isGone || path.MayBeHidden(c.mask) || len(c.values)*(c.size+256) > maxWork {
		return &fullBitset
	}

	values := &bitset{}
	for _, side := range c.sides {
		values.addValues(side.ElementsAt(path))
	}

	c.values[name] = values

	return values
}

// addReferences adds each text in some JSON that begins like the ID of an object.
func (s *tokens) addReferences(data []byte) {
	const digits = 32

	data, _ = canon.Canonical(data) // an import can have escapes
	for found := true; found; {
		_, data, found = bytes.Cut(data, []byte(`"`+urn.PrefixObject+"_"))
		if len(data) >= digits {
			s.add(urn.ID(data[:digits]))
		}
	}
}

// rulesOf returns the redaction rules of some targets.
func rulesOf(redactions *rules.Redactions, targetType string, ids ...urn.ID) (all []redaction.Rule) {
	for _, id := range ids {
		all = append(all, redactions.BoundTo(targetType, string(id))...)
	}

	return all
}

// widestMask returns the mask of a reader of a type to which all of some rules apply; nil without rules.
func widestMask(v state.View, typ string, hiding []redaction.Rule) *redaction.Mask {
	const maxRules = 20 // as many as one target can have

	switch {
	case len(hiding) == 0:
		return nil
	case len(hiding) > maxRules, typ == "":
		return redaction.Everything()
	}

	return redaction.Select(hiding).Across(contract.RenamedFields(v, typ)).Combine()
}

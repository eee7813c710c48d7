package access

import (
	"encoding/binary"
	"iter"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// TupleObjects implements objects.Selector.
func (Authorizer) TupleObjects(v state.View, prefix key.Key, after urn.ID, reverse bool) iter.Seq[search.ID] {
	source, _ := tuple.SourceAt(prefix)

	return source.IDs(v, after, reverse)
}

// Classifier implements objects.Selector.
func (Authorizer) Classifier(r *objects.Reader, v state.View, source *objects.Source) objects.Classifier {
	c := &classifier{view: r.View()}
	if tuples, ok := tuple.SourceAt(source.Prefix); ok {
		c.tuples = tuples.NewTermsReader(v)
	}

	return c
}

// classifier implements objects.Classifier.
type classifier struct {
	view state.View
	// tuples is nil for other sources.
	tuples *tuple.TermsReader
}

// Classify puts the terms of tuples in the place of the giver of the object, which only its owner's sources need. The
// place is empty if the object needs a decision.
func (c *classifier) Classify(h *objects.Header) (class, since search.Value) {
	class = Authorizer{}.ClassOf(c.view, h)
	if c.tuples == nil {
		return class, nil
	}

	class = class[:len(class)-len(h.OfferedBy)]
	sum, ok := c.tuples.Read(h)
	if !ok {
		return class, nil
	}

	var extends uint64
	if sum.Extends {
		extends = 1
	}

	terms := key.Key(appendMoment(class, sum.Floor)).Uint64(extends).String(string(sum.Stay)).String(string(sum.OfferedBy))

	return search.Value(terms), appendMoment(nil, sum.Created)
}

func (c *classifier) Close() {
	if c.tuples != nil {
		c.tuples.Close()
	}
}

// parseTerms returns the parts of a class that Classify has added.
func parseTerms(b []byte) (terms tuple.Terms, floor state.Moment) {
	parts := key.DecodeParts(b[momentSize:])
	terms = tuple.Terms{Extends: parts.Uint64() == 1, Stay: urn.ID(parts.String()), OfferedBy: urn.ID(parts.String())}

	return terms, parseMoment(b)
}

const momentSize = 16

func appendMoment(b []byte, m state.Moment) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, uint64(m.Time)), m.Order)
}

func parseMoment(b []byte) state.Moment {
	return state.Moment{Time: state.Time(binary.BigEndian.Uint64(b)), Order: binary.BigEndian.Uint64(b[8:])}
}

package entry

import (
	"math"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The functions in this file encode and decode commands as state.Marshal and state.Unmarshal do,
// but several times as fast. Each command is encoded twice, and decoded once by every node.

// size returns an upper bound for the encoded size of the command.
func (c *Command) size() int {
	n := 256 + len(c.Actor) + len(c.Credential) + len(c.Impersonator) + len(c.OnBehalfOf) + len(c.RequestID) + len(c.Entropy) +
		len(c.Trace.ScopeID) + len(c.Trace.EnvironmentID) + len(c.Trace.ParentID) + len(c.Trace.Client) + len(c.Trace.OrgID) + len(c.Impersonation) +
		len(c.Queue) + len(c.CausedBy) + 16*len(c.Views)
	if c.Idempotency != nil {
		n += len(c.Idempotency.Sealed)
	}
	for i := range c.Items {
		n += 32 + len(c.Items[i].Op) + len(c.Items[i].Input) + len(c.Items[i].ChosenID)
	}
	for i := range c.Basis {
		n += 48 + len(c.Basis[i].Value)
	}
	return n
}

// append appends the encoding of the command.
func (c *Command) append(b []byte) []byte {
	w := state.NewMemberWriter(b)
	id := func(number uint64, id urn.ID) {
		if id != "" {
			w.Text(number, string(id))
		}
	}

	c.appendItems(&w)
	w.Text(2, string(c.Actor))
	id(3, c.Credential)
	id(4, c.Impersonator)
	id(5, c.OnBehalfOf)
	id(6, urn.ID(c.RequestID))
	if c.Idempotency != nil {
		w.Field(7)
		w.Encoded = c.Idempotency.append(w.Encoded)
	}

	if c.Time != 0 {
		w.Time(8, c.Time)
	}

	if len(c.Entropy) > 0 {
		w.Bytes(9, c.Entropy)
	}

	if c.IfMatch != 0 {
		w.Uint(10, c.IfMatch)
	}

	w.Field(11)
	trace := state.NewMemberWriter(w.Encoded)
	for i, text := range [...]string{string(c.Trace.ScopeID), string(c.Trace.EnvironmentID), string(c.Trace.ParentID), c.Trace.Client, string(c.Trace.OrgID)} {
		if text != "" {
			trace.Text(uint64(i+1), text)
		}
	}

	w.Encoded = trace.Encoded
	if c.Batch {
		w.True(12)
	}

	if c.Rotation != 0 {
		w.Uint(13, c.Rotation)
	}

	id(14, c.Impersonation)
	if c.Unscanned != 0 {
		w.Uint(15, c.Unscanned)
	}

	c.appendBasis(&w)
	if c.Concealed {
		w.True(17)
	}

	if c.ByFileLink {
		w.True(18)
	}

	c.appendViews(&w)
	id(129, urn.ID(c.Queue))
	id(130, c.CausedBy)
	return w.Encoded
}

func (c *Command) appendViews(w *state.MemberWriter) {
	if len(c.Views) == 0 {
		return
	}

	w.Array(19, len(c.Views))
	for _, view := range c.Views {
		members := state.NewMemberWriter(w.Encoded)
		for i, digest := range [...]uint32{view.Draft, view.Mask} {
			if digest != 0 {
				members.Uint(uint64(i+1), uint64(digest))
			}
		}
		w.Encoded = members.Encoded
	}
}

func (c *Command) appendBasis(w *state.MemberWriter) {
	if len(c.Basis) == 0 {
		return
	}
	w.Array(16, len(c.Basis))
	for i := range c.Basis {
		a, answer := &c.Basis[i], state.NewMemberWriter(w.Encoded)
		answer.Bytes(1, a.Question[:])
		if len(a.Value) > 0 {
			answer.Bytes(2, a.Value)
		}
		if a.Refused {
			answer.True(3)
		}
		w.Encoded = answer.Encoded
	}
}

func (c *Command) appendItems(w *state.MemberWriter) {
	if c.Items == nil {
		w.Null(1)
		return
	}
	w.Array(1, len(c.Items))
	for i := range c.Items {
		item := state.NewMemberWriter(w.Encoded)
		item.Text(1, c.Items[i].Op)
		item.Uint(2, c.Items[i].Schema)
		item.Bytes(3, c.Items[i].Input)
		if id := c.Items[i].ChosenID; id != "" {
			item.Text(4, string(id))
		}
		w.Encoded = item.Encoded
	}
}

func (d *Idempotency) append(b []byte) []byte {
	w := state.NewMemberWriter(b)
	w.Bytes(1, d.Key[:])
	w.Bytes(2, d.Digest[:])
	if len(d.Sealed) > 0 {
		w.Bytes(3, d.Sealed)
	}
	return w.Encoded
}

func (e *Entry) read(r *state.MemberReader) {
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			e.Format = r.Uint()
		case 2:
			e.Commands = make([]Command, r.Array())
			for i := range e.Commands {
				e.Commands[i].read(r)
			}
		default:
			r.Fail()
		}
	})
}

func (c *Command) read(r *state.MemberReader) {
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			c.Items = make([]Item, r.Array())
			for i := range c.Items {
				c.Items[i].read(r)
			}
		case 2:
			c.Actor = urn.ID(r.Text())
		case 3:
			c.Credential = urn.ID(r.Text())
		case 4:
			c.Impersonator = urn.ID(r.Text())
		case 5:
			c.OnBehalfOf = urn.ID(r.Text())
		case 6:
			c.RequestID = r.Text()
		case 7:
			c.Idempotency = &Idempotency{}
			c.Idempotency.read(r)
		case 8:
			c.Time = r.Time()
		case 9:
			c.Entropy = r.Bytes()
		case 10:
			c.IfMatch = r.Uint()
		case 11:
			c.readTrace(r)
		case 12:
			c.Batch = r.True()
		default:
			c.readLater(number, r)
		}
	})
}

// readLater reads a member with a number above 12.
func (c *Command) readLater(number uint64, r *state.MemberReader) {
	switch number {
	case 13:
		c.Rotation = r.Uint()
	case 14:
		c.Impersonation = urn.ID(r.Text())
	case 15:
		c.Unscanned = r.Uint()
	case 16:
		c.Basis = make(op.Basis, r.Array())
		for i := range c.Basis {
			readAnswer(r, &c.Basis[i])
		}
	case 17:
		c.Concealed = r.True()
	case 18:
		c.ByFileLink = r.True()
	case 19:
		c.Views = make([]op.TagView, r.Array())
		for i := range c.Views {
			readView(r, &c.Views[i])
		}
	case 129:
		c.Queue = r.Text()
	case 130:
		c.CausedBy = urn.ID(r.Text())
	default:
		r.Fail()
	}
}

func readView(r *state.MemberReader, view *op.TagView) {
	r.Fields(func(number uint64) {
		switch digest := r.Uint(); {
		case digest > math.MaxUint32:
			r.Fail()
		case number == 1:
			view.Draft = uint32(digest)
		case number == 2:
			view.Mask = uint32(digest)
		default:
			r.Fail()
		}
	})
}

func readAnswer(r *state.MemberReader, a *op.Answer) {
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			a.Question = r.Hash()
		case 2:
			a.Value = r.Bytes()
		case 3:
			a.Refused = r.True()
		default:
			r.Fail()
		}
	})
}

func (c *Command) readTrace(r *state.MemberReader) {
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			c.Trace.ScopeID = urn.ID(r.Text())
		case 2:
			c.Trace.EnvironmentID = urn.ID(r.Text())
		case 3:
			c.Trace.ParentID = urn.ID(r.Text())
		case 4:
			c.Trace.Client = r.Text()
		case 5:
			c.Trace.OrgID = urn.ID(r.Text())
		default:
			r.Fail()
		}
	})
}

func (i *Item) read(r *state.MemberReader) {
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			i.Op = r.Text()
		case 2:
			i.Schema = r.Uint()
		case 3:
			i.Input = r.Bytes()
		case 4:
			i.ChosenID = urn.ID(r.Text())
		default:
			r.Fail()
		}
	})
}

func (d *Idempotency) read(r *state.MemberReader) {
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			d.Key = r.Hash()
		case 2:
			d.Digest = r.Hash()
		case 3:
			d.Sealed = r.Bytes()
		default:
			r.Fail()
		}
	})
}

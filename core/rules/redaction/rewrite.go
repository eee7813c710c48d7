package redaction

import (
	"cmp"

	"github.com/weir-store/weir/core/canon"
)

// Apply returns content as the reader gets it. If replacements would make it larger than an object can be, it omits the members instead.
func (m *Mask) Apply(content []byte) []byte {
	shown, _ := m.Rewrite(content)
	return shown
}

// Rewrite is Apply, and also returns the size that the content has reached with its replacements, even if they were then omitted.
func (m *Mask) Rewrite(content []byte) (shown []byte, reached int) { return m.redact(content, false) }

// Omit returns content without the hidden members, as filters and searches see it.
func (m *Mask) Omit(content []byte) []byte {
	shown, _ := m.redact(content, true)
	return shown
}

func (m *Mask) redact(content []byte, omitAll bool) (shown []byte, reached int) {
	if m == nil || len(content) == 0 {
		return content, len(content)
	}
	content, ok := canonical(content)
	if !ok || m.root.field != nil { // stored content is valid
		return []byte("{}"), 0
	}
	w := rewriter{in: canon.NewCursor(content), out: make([]byte, 0, len(content)), omitAll: omitAll}
	w.value(&m.root)
	reached = len(w.out)
	if w.overflows() {
		w = rewriter{in: canon.NewCursor(content), out: w.out[:0], omitAll: true}
		w.value(&m.root)
	}
	return w.out, reached
}

func canonical(content []byte) (text []byte, valid bool) {
	if canon.IsCanonical(content) {
		return content, true
	}
	v, f := canon.ParseLarge(content)
	return v.Append(nil), f == nil
}

// rewriter copies canonical content without its hidden values. It builds no tree of values, which would take ten times as long for a long
// list of small values.
type rewriter struct {
	in      *canon.Cursor
	out     []byte
	omitAll bool
}

// overflows reports whether the copy is too large to have replacements.
func (w *rewriter) overflows() bool { return !w.omitAll && len(w.out) > canon.MaxContent }

// hides reports whether a node hides the next value as a whole.
func (w *rewriter) hides(n *node) bool { return n.field != nil && (n.inner == nil || !w.in.AtArray()) }

// value copies the next value, and hides the paths of a node in it.
func (w *rewriter) value(n *node) {
	switch {
	case n == nil:
		w.out = append(w.out, w.in.Skip()...)
	case w.hides(n):
		w.out = canon.AppendString(w.out, n.field.hide(w.in.Skip()))
	case w.in.Enter('['):
		items := cmp.Or(n.inner, n.items())
		w.out = append(w.out, '[')
		for start := len(w.out); !w.overflows() && w.in.More(); {
			w.entry(start, nil, items)
		}
		w.out = append(w.out, ']')
	case w.in.Enter('{'):
		w.out = append(w.out, '{')
		for start := len(w.out); !w.overflows() && w.in.More(); {
			text, name := w.in.Name()
			w.entry(start, text, n.members[string(name)])
		}
		w.out = append(w.out, '}')
	default:
		w.out = append(w.out, w.in.Skip()...)
	}
}

// entry copies or omits an element, or a member with the text of its name. start is the position of the first entry in the copy.
func (w *rewriter) entry(start int, name []byte, n *node) {
	if n != nil && w.hides(n) && (w.omitAll || n.field.Strategy == omit) {
		w.in.Skip()
		return
	}
	if len(w.out) > start {
		w.out = append(w.out, ',')
	}
	w.out = append(w.out, name...)
	w.value(n)
}

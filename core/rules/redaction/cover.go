package redaction

import "slices"

// Omitted returns the field with the strategy omit.
func (f Field) Omitted() Field {
	f.Strategy = omit

	return f.WithDefaultTexts()
}

// HidesAllOf reports whether the mask shows nothing that another one hides. Both can be nil.
func (m *Mask) HidesAllOf(other *Mask) bool {
	if other == nil || m == nil {
		return other == nil
	}

	return !slices.ContainsFunc(other.fields, func(f Field) bool {
		own, ok := find(m.fields, f.Path)

		return !hasParent(m.fields, f) && (!ok || own.shownChars() > f.shownChars())
	})
}

// shownChars returns the number of characters of a text that the field leaves visible.
func (f *Field) shownChars() int {
	if f.Strategy != mask {
		return 0
	}

	return f.Visible
}

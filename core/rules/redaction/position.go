package redaction

// Position is a place in content, for code that follows a mask step by step. It hides the same values as Mask.Omit.
type Position struct{ node *node }

// Root returns the position of the whole content.
func (m *Mask) Root() Position {
	if m == nil {
		return Position{}
	}
	return Position{&m.root}
}

// Hidden reports whether the value at the position is hidden, or is inside a hidden one.
func (p Position) Hidden() bool { return p.node != nil && p.node.field != nil }

// Member returns the position of a member of the map at p.
func (p Position) Member(name string) Position {
	if p.node == nil || p.Hidden() {
		return p
	}
	return Position{p.node.members[name]}
}

// Element returns the position of the elements of the list at p.
func (p Position) Element() Position {
	if p.node == nil || p.Hidden() {
		return p
	}
	return Position{p.node.items()}
}

// MayHide reports whether the mask hides the values at a path of a query, or their elements. A literal field does so
// only if the lists on the way are as it names them.
func (m *Mask) MayHide(names []string) bool { return m != nil && m.root.mayHide(names) }

func (n *node) mayHide(names []string) bool {
	return n != nil && (n.field != nil || len(names) > 0 && n.members[names[0]].mayHide(names[1:]) || n.each.mayHide(names))
}

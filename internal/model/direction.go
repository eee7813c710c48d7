package model

import "slices"

// direction is the effect of a change on the calls that a guard refuses. It decides when an apply makes the change.
type direction int

const (
	// tightens allows nothing that is refused today.
	tightens direction = iota
	// shifts may allow some calls, and refuse others.
	shifts
	// relaxes refuses nothing that is allowed today.
	relaxes
)

// directed is changesOf for the changes of rules or contracts that have a direction.
func (p *Plan) directed(k *kind, d direction, actions ...string) []*Change {
	return slices.DeleteFunc(p.changesOf(k, actions...), func(c *Change) bool { return p.directionOf(c) != d })
}

func (p *Plan) directionOf(c *Change) direction {
	if c.identity.kind == contractKind {
		// A new contract can admit a type, and a new property a field, whose rules must be in force by then.
		if c.from == nil || c.WidensAccess || !extends(c.to["schema"], c.from["schema"]) {
			return shifts
		}

		return tightens
	}

	switch {
	case !c.WidensAccess:
		return tightens
	case p.widensRule(c.to, c.from):
		return shifts
	default:
		return relaxes
	}
}

// Package change names the effects of changes of objects, and the paths that cause them. The wiring selects the checks of a change by both.
package change

import "math/bits"

// Effect is the result of a change for an object. Effects can be combined to a set with |.
type Effect uint8

// The effects. A rollback can have several.
const (
	Create Effect = 1 << iota
	// Update writes a new version.
	Update
	Delete
	// Restore makes a deleted object active again, with a new version.
	Restore
	// Enter gives an object to an organization, or promotes it out of its environment.
	Enter
	// Transfer changes the owner, accepts an offered ownership, or returns an object to its environment.
	Transfer
	// Purge destroys the content of a deleted object.
	Purge
	// Upload adds the size of uploaded bytes to a file, after the version that refers to them.
	Upload
)

var effectNames = [...]string{"create", "update", "delete", "restore", "enter", "transfer", "purge", "upload"}

// String returns the name of a single effect.
func (e Effect) String() string { return effectNames[bits.TrailingZeros8(uint8(e))] }

// Main returns the effect that decides how a change with a set of effects is stored.
func (e Effect) Main() Effect {
	for _, one := range [...]Effect{Delete, Restore, Update, Enter} {
		if e&one != 0 {
			return one
		}
	}
	return e
}

// Path is the way in which a change was caused.
type Path uint8

// The paths.
const (
	// Request is a call that names the change, also as a part of a batch, a template or an import of data.
	Request Path = iota
	// Adoption is org.adopt.
	Adoption
	// Promotion is environment.promote.
	Promotion
	// Rollback is a rollback, the restore of an environment, or the undo of an agent's changes.
	Rollback
	// Undo is the rollback of the edits of an editor or its agent, which needs only the level write. It counts as an update by the editor.
	Undo
	// Cleanup is a declined offer, a retention rule, a purge or an erasure. It cannot be refused.
	Cleanup
	// Connector is a partner's change of an import. It cannot be refused.
	Connector
	// Cascade deletes an object because the target of its reference was deleted, which cannot be refused. It also restores the object
	// when that deletion is rolled back.
	Cascade
)

func (p Path) String() string {
	return [...]string{"request", "adoption", "promotion", "rollback", "undo", "cleanup", "connector", "cascade"}[p]
}

// Cases is a set of pairs of a path and an effect. Sets can be combined with |.
type Cases uint64

// With returns the pairs of the path with some effects.
func (p Path) With(effects Effect) Cases { return Cases(effects) << (int(p) * len(effectNames)) }

// Has reports whether the set contains a path with any of some effects.
func (c Cases) Has(p Path, e Effect) bool { return c&p.With(e) != 0 }

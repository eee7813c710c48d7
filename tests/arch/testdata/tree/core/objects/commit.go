// Package objects violates the rules for the write path.
package objects

type table struct{}

func (table) Get() {}
func (table) Put() {}

var headers table

// Mutation is a change.
type Mutation struct{}

func commit(c *Mutation) { c.store() }

func (*Mutation) store() { headers.Put() }

func others(c *Mutation) table {
	headers.Get()
	headers.Put()  // want header
	c.store()      // want header
	return headers // want header
}

// Package embed has a type that gets its methods from others.
package embed

type all struct { // want methods
	*half
	rest
}

type half struct{ one }

type one struct{}

func (one) a()  {}
func (half) b() {}

type rest interface{ c() }

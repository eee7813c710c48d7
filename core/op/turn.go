package op

import "github.com/weir-store/weir/core/canon"

// Turn shares the cores of a node between the long queries and rehearsals of its tenants. Reading rows takes turns by itself, so
// only code that computes or waits without reading needs a Turn. It never affects a result.
type Turn interface {
	// Yield may wait while others compute, so the caller must hold no lock. If the call has ended, Yield panics like a read.
	Yield()
	// Pause lets others compute while the call waits for something else, until the next Yield.
	Pause()
	// Use reports the size of the parsed or collected values that the call holds at the moment. If the node has no room
	// for them, Use panics like a read.
	Use(bytes int)
	// Tenant returns the name under which the call takes turns; empty before the first Yield.
	Tenant() string
}

// TurnOf returns the turn of the call that a view belongs to. It does nothing in apply and in background tasks.
func TurnOf(v *View) Turn {
	if turn, ok := v.Context.(Turn); ok {
		return turn
	}
	return noTurn{}
}

// countedText is the size from which a parsed text can need more memory than the rest of a call.
const countedText = 1 << 10

// MayParse counts the memory that the call of a view needs to parse a stored JSON text; see Turn.Use.
func MayParse(v *View, text []byte) {
	if len(text) >= countedText {
		TurnOf(v).Use(canon.ParsedSize(text))
	}
}

type noTurn struct{}

func (noTurn) Yield()         {}
func (noTurn) Pause()         {}
func (noTurn) Use(int)        {}
func (noTurn) Tenant() string { return "" }

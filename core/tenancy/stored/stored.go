// Package stored counts the objects, bytes and members of organizations, and the objects of other counters. The counts follow from the
// rows that a command writes, so no operation has code for them.
package stored

import (
	"strings"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Amount is a number of active objects, and the size of all versions and files that are not purged. Organizations also have members.
type Amount struct {
	Objects int64 `cbor:"1,keyasint,omitempty"`
	Bytes   int64 `cbor:"2,keyasint,omitempty"`
	Members int64 `cbor:"3,keyasint,omitempty"`
}

func (a Amount) plus(b Amount) Amount {
	return Amount{a.Objects + b.Objects, a.Bytes + b.Bytes, a.Members + b.Members}
}

func (a Amount) max(b Amount) Amount {
	return Amount{max(a.Objects, b.Objects), max(a.Bytes, b.Bytes), max(a.Members, b.Members)}
}

// counter is the amount of an organization, whose ID is its name, or the objects that count towards another name.
type counter struct {
	// HomeID is set for the part of a counter's objects that is in one environment. That part stays when the environment is discarded.
	HomeID urn.ID `cbor:"1,keyasint,omitempty"`
	Name   string `cbor:"2,keyasint"`
	Amount Amount `cbor:"3,keyasint"`
	// Since is the start of the interval of the last change, and Peak the highest amount in it. An interval begins with a month or
	// at a cut. Only organizations have these fields.
	Since state.Time `cbor:"4,keyasint,omitempty"`
	Peak  Amount     `cbor:"5,keyasint"`
	// Cut is the start of a later interval, and Earlier the peak of the earlier intervals of the month.
	Cut     state.Time `cbor:"6,keyasint,omitempty"`
	Earlier *Amount    `cbor:"7,keyasint,omitempty"`
}

var (
	counterSpace = key.Declare(key.Space{ID: 0xE300, Layer: "billing", Name: "stored_count", Volatile: true, Coalesces: true, Hot: true})
	counters     = state.NewTable(state.Spec[counter]{Space: counterSpace, Key: func(c *counter) key.Key { return counterKey(c.HomeID, c.Name) }})
	// intervals has the counter of an organization as it was at the end of each earlier interval in which it changed.
	intervals = state.TableOn(key.Declare(key.Space{ID: 0xE301, Layer: "billing", Name: "stored_month", Volatile: true}),
		func(c *counter) []any { return []any{c.Name, c.Since} })
)

func counterKey(home urn.ID, name string) key.Key { return state.Key(counterSpace, string(home), name) }

func isOrg(name string) bool { return strings.HasPrefix(name, urn.PrefixOrg+"_") }

// extra has the properties of an object that its header lacks. Most objects have no such row.
type extra struct {
	ID urn.ID `cbor:"1,keyasint"`
	// Bytes is the size of its files and of its unsummed versions.
	Bytes int64 `cbor:"2,keyasint,omitempty"`
	// Counters are the names that it counts towards, besides its organization.
	Counters []string `cbor:"3,keyasint,omitempty"`
}

var extras = state.TableOn(key.Declare(key.Space{ID: 0xE302, Layer: "billing", Name: "stored_object", Volatile: true}), func(e *extra) []any { return []any{e.ID} })

func extraOf(v state.View, object urn.ID) *extra {
	if e, ok := extras.Find(v, object); ok {
		return e
	}
	return &extra{ID: object}
}

// SizeOf returns the bytes that an object with its files, or a file, adds to the amount of its organization. The files of an object count
// as in the newest state. Of versions that the recount has not reached, only the last one counts.
func SizeOf(v state.View, h *objects.Header) int64 {
	if h.IsFile() || h.ErasedAt != 0 {
		return size(h)
	}

	newest, _ := state.Newest(v)
	bytes := size(h) + extraOf(newest, h.ID).Bytes
	if h.Unsummed() > 0 && !h.IsImport() && !ProgressOf(v).reached(h.ID) {
		bytes += int64(state.OrZero(objects.FindVersion(v, h.ID, h.Unsummed())).Size)
	}
	return bytes
}

// Of returns the amount of an organization in the newest state.
func Of(v state.View, org urn.ID) Amount {
	v, _ = state.Newest(v)
	return state.OrZero(counters.Get(v, counterKey("", string(org)))).Amount
}

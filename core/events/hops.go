package events

import (
	"strconv"

	"github.com/weir-store/weir/core/audit/chain"
)

const (
	// HeaderHops is the number of webhooks that a message has passed, including the one that sends it.
	HeaderHops = "Weir-Hops"
	// MaxHops ends loops of webhooks and inbound sources. A webhook does not deliver an event with this many hops, and a
	// source refuses a request with more.
	MaxHops = 4
	// FactHops is the member with the hops in the metadata of an audit entry.
	FactHops = "hops"
)

func hopsOf(entry *chain.Entry) (hops uint64) {
	if entry.Action == ActionReceive && entry.Entity == Entity || entry.Entity == "webhook" {
		hops, _ = strconv.ParseUint(fact(entry, FactHops), 10, 64) // 0 if the entry has none
	}
	return hops
}

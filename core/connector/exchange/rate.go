package exchange

import (
	"math/bits"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
)

// MemberWait is the member of rate-limited with the seconds until the batch fits.
const MemberWait = "retry_after"

// Charge adds a batch to the used parts of the rates, which drain evenly. A batch that exceeds a rate by itself passes when nothing is used.
func Charge(in *connector.Incoming, terms *wire.Direction, now state.Time, contents []Sealed) *fault.Fault {
	var size, wait uint64
	for i := range contents {
		size += contents[i].Size
	}
	elapsed := uint64(min(max(now-in.ReceiptAt, 0), state.Day))
	charge := func(used, amount, rate uint64) uint64 {
		if high, low := bits.Mul64(rate, elapsed); high > 0 {
			used = 0
		} else {
			used -= min(used, low/uint64(state.Minute))
		}
		if used > 0 && used+amount > rate {
			wait = max(wait, min(used+amount-rate, used)*60/rate+1)
		}
		return used + amount
	}
	objects, bytes := charge(in.Objects, uint64(len(contents)), terms.ObjectsPerMinute), charge(in.Bytes, size, terms.BytesPerMinute)
	if wait > 0 {
		return fault.New(fault.RateLimited, "the batch exceeds the rates of the agreement").With(MemberWait, wait)
	}
	in.Objects, in.Bytes, in.ReceiptAt = objects, bytes, now
	return nil
}

package gateway

import "github.com/weir-store/weir/server/timeslice"

// ChargeWrongPasswords counts wrong passwords from an address.
func (g *Gateway) ChargeWrongPasswords(address string, n int64) {
	g.limiter.chargeWrongPasswords(address, n)
}

// Scheduler returns the scheduler of long calls.
func (g *Gateway) Scheduler() *timeslice.Scheduler { return g.states.scheduler }

//go:build e2e

package acceptance_test

import (
	"flag"
	"slices"
	"sync"
	"testing"
	"time"
)

var rateRounds = flag.Int("rate-rounds", 1, "rounds in which the rates of two calls are compared")

const rateClients, rateCalls = 32, 20

// compareRates sends two calls in turn from concurrent clients, and logs the rate of the second relative to the first.
func compareRates(t *testing.T, what string, first, second func(client, n int) (answer, error)) {
	t.Helper()
	timed := func(send func(client, n int) (answer, error)) float64 {
		var group sync.WaitGroup
		start := time.Now()
		for client := range rateClients {
			group.Go(func() {
				for n := range rateCalls {
					if a, err := send(client, n); err != nil || a.status >= 300 {
						t.Errorf("%v: %v", a, err)
						return
					}
				}
			})
		}
		group.Wait()
		return time.Since(start).Seconds()
	}
	ratios := make([]float64, *rateRounds)
	for i := range ratios {
		ratios[i] = timed(first) / timed(second)
	}
	slices.Sort(ratios)
	n := len(ratios)
	t.Logf("%s: median %.2f, quartiles %.2f to %.2f", what, ratios[n/2], ratios[n/4], ratios[3*n/4])
}

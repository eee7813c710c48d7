//go:build e2e

package acceptance_test

import (
	"flag"
	"fmt"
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

// ratiosInTurn measures several rates in each round, forwards and then backwards. For each it returns the median and the range of its
// ratio to the first.
func ratiosInTurn(rounds, count int, rate func(i int) float64) (summaries []string) {
	ratios := make([][]float64, count)
	for range rounds {
		rates := make([]float64, count)
		for n := range 2 * count {
			i := min(n, 2*count-1-n)
			rates[i] += rate(i)
		}
		for i := range ratios {
			ratios[i] = append(ratios[i], rates[i]/rates[0])
		}
	}
	for _, all := range ratios {
		slices.Sort(all)
		summaries = append(summaries, fmt.Sprintf("%.2f (%.2f to %.2f)", all[rounds/2], all[0], all[rounds-1]))
	}
	return summaries
}

// compareCreates logs the rate of creates in the second cluster relative to the first.
func compareCreates(t *testing.T, rigs []*rig, tokens []string, rounds int) {
	t.Helper()
	for i, r := range rigs {
		measureWith(t, r, 16, time.Second, tokens[i], "POST", benchNote, "/v1/objects") // warms up
	}
	for _, clients := range []int{1, 16, 64} {
		ratios := ratiosInTurn(rounds, len(rigs), func(i int) float64 {
			return measureWith(t, rigs[i], clients, time.Second, tokens[i], "POST", benchNote, "/v1/objects").PerSecond()
		})
		t.Logf("%2d clients: %s", clients, ratios[1])
	}
}

package load

import (
	"fmt"
	"math"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Result contains the measurements of a run.
type Result struct {
	// Operations is the number of successful calls.
	Operations int64
	// Duration is the measured time.
	Duration time.Duration
	// Seconds are the successful calls in each second. The last one may be incomplete.
	Seconds []int64
	// Errors are the failed calls by code; First is one of them.
	Errors map[string]int64
	First  error
	// Unbegun is the number of scheduled calls that were not started because no client was
	// free.
	Unbegun int64
	// Cost is the CPU time of this process during the measurement, Servers the CPU time of the
	// measured processes.
	Cost, Servers time.Duration

	histogram *hdrhistogram.Histogram
}

func (r *run) result(clients []*client) (*Result, error) {
	out := &Result{
		Duration: r.Duration, Errors: map[string]int64{}, Cost: r.own, Servers: r.servers, Seconds: make([]int64, len(clients[0].seconds)),
		histogram: hdrhistogram.New(shortest, longest, digits),
	}
	for _, c := range clients {
		if dropped := out.histogram.Merge(c.histogram); dropped != 0 {
			return nil, fmt.Errorf("%d latencies are out of range for the histogram", dropped)
		}
		for i, n := range c.seconds {
			out.Seconds[i] += n
			out.Operations += n
		}
		for code, n := range c.errors {
			out.Errors[code] += n
		}
		if out.First == nil {
			out.First = c.first
		}
		out.Unbegun += c.unbegun
	}
	return out, nil
}

// Failed returns the number of failed calls.
func (r *Result) Failed() int64 {
	var n int64
	for _, of := range r.Errors {
		n += of
	}
	return n
}

// PerSecond returns the throughput.
func (r *Result) PerSecond() float64 { return round(float64(r.Operations) / r.Duration.Seconds()) }

// CostEach returns the CPU time of this process per call in microseconds.
func (r *Result) CostEach() float64 { return r.each(r.Cost) }

// ServersEach returns the CPU time of the measured processes per call in microseconds.
func (r *Result) ServersEach() float64 { return r.each(r.Servers) }

func (r *Result) each(d time.Duration) float64 {
	return round(float64(d) / float64(time.Microsecond) / float64(max(r.Operations+r.Failed(), 1)))
}

// Milliseconds returns a percentile of the latencies of successful calls.
func (r *Result) Milliseconds(percent float64) float64 {
	return round(float64(r.histogram.ValueAtQuantile(percent)) / 1000)
}

// Bar is the number of latencies between half of a bound and the bound.
type Bar struct {
	UpTo  float64 // milliseconds
	Count int64
}

// Bars returns the latencies by doublings, from the first non-empty one.
func (r *Result) Bars() []Bar {
	var bars []Bar
	const first = 64 // microseconds
	for _, b := range r.histogram.Distribution() {
		if b.Count == 0 {
			continue
		}
		upTo := int64(first)
		for upTo < b.To {
			upTo *= 2
		}
		for len(bars) > 0 && bars[len(bars)-1].UpTo < float64(upTo)/2000 {
			bars = append(bars, Bar{UpTo: bars[len(bars)-1].UpTo * 2})
		}
		if ms := float64(upTo) / 1000; len(bars) == 0 || bars[len(bars)-1].UpTo != ms {
			bars = append(bars, Bar{UpTo: ms})
		}
		bars[len(bars)-1].Count += b.Count
	}
	return bars
}

func round(f float64) float64 { return math.Round(f*1000) / 1000 }

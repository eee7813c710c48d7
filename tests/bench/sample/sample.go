// Package sample computes percentiles and ratios of measured values.
package sample

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// Sample is a list of measured values. Durations are in milliseconds.
type Sample []float64

// Milliseconds converts a duration to the unit of a Sample.
func Milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// At returns a percentile by the nearest rank, or 0 if the sample is empty.
func (s Sample) At(percent float64) float64 {
	if len(s) == 0 {
		return 0
	}
	rank := int(math.Ceil(float64(len(s)) * percent / 100))
	return slices.Sorted(slices.Values(s))[max(rank, 1)-1]
}

// Median returns the middle value or the mean of the two middle ones, or 0 if the sample is empty.
func (s Sample) Median() float64 {
	if len(s) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(s))
	return (sorted[len(s)/2] + sorted[(len(s)-1)/2]) / 2
}

// Over divides each value by the value of the same round in base. It omits rounds in which that is 0.
func (s Sample) Over(base Sample) (ratios Sample) {
	for i := range min(len(s), len(base)) {
		if base[i] != 0 {
			ratios = append(ratios, s[i]/base[i])
		}
	}
	return ratios
}

// Range formats the median, the minimum and the maximum.
func (s Sample) Range() string {
	if len(s) == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f (%.2f to %.2f)", s.Median(), s.At(0), s.At(100))
}

// Latency formats the percentiles of durations.
func (s Sample) Latency() string { return Latency(s.At) }

// Latency formats the percentiles that a function returns in milliseconds.
func Latency(at func(percent float64) float64) string {
	return fmt.Sprintf("p50 %.2f ms, p99 %.2f ms, slowest %.1f ms", at(50), at(99), at(100))
}

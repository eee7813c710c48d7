//go:build race

package heap

const hasRaceDetector = true

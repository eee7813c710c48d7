package noninterference_test

import (
	"runtime/debug"
	"testing"
)

// The heap of these tests is small, so by default the collector would take a fifth of their time or more.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	m.Run()
}

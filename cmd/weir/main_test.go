package main

import (
	"os"
	"slices"
	"testing"

	"github.com/weir-store/weir/tests/heap"
	"github.com/weir-store/weir/worker/plugin/host"
)

// asProgram makes the test binary run as the program itself. It does not begin
// with WEIR_, since that is what the tour takes out of its nodes' environment.
const asProgram = "TEST_WEIR_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" || slices.Contains(os.Args, host.Command) { // a node starts the host of plugins without its environment
		os.Exit(run())
	}
	heap.Tune()
	os.Exit(m.Run())
}

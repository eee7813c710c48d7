package plugins_test

import (
	"os"
	"testing"

	"github.com/weir-store/weir/worker/plugin/host"
)

// TestMain lets the test program act as the host of plugins, because the sandbox starts its own executable.
func TestMain(m *testing.M) {
	if os.Args[len(os.Args)-1] == host.Command {
		os.Exit(host.Main())
	}

	m.Run()
}

// Package probe evaluates the conditions that tests/mutants has instrumented. Only its overlay imports this package.
package probe

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
)

// The environment variables that control a test program.
const (
	// DisableVariable is the ID of the condition that is always false.
	DisableVariable = "TEST_WEIR_MUTANT"
	// RecordVariable is a file that receives the ID of each condition that was true.
	RecordVariable = "TEST_WEIR_MUTANT_RECORD"
)

// maxOverrides ends a loop that only the disabled condition would have ended, before it fills the memory.
const maxOverrides = 5_000_000

var (
	disabled   = os.Getenv(DisableVariable)
	recordFile = os.Getenv(RecordVariable)

	overrides atomic.Int64
	recorded  sync.Map
)

// Holds returns the value of a condition, or false if the condition is disabled.
func Holds(id string, value bool) bool {
	if !value {
		return false
	}

	if id == disabled {
		if overrides.Add(1) > maxOverrides {
			panic("endless loop without the condition " + id)
		}
		return false
	}

	if recordFile != "" {
		record(id)
	}

	return true
}

func record(id string) {
	if _, known := recorded.LoadOrStore(id, true); known {
		return
	}

	file, err := os.OpenFile(recordFile, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		panic(err)
	}

	if _, err := fmt.Fprintln(file, id); err != nil {
		panic(err)
	}

	if err := file.Close(); err != nil {
		panic(err)
	}
}

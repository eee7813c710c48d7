// Package fsm may lock.
package fsm

import (
	"sync"

	"example.org/tree/core/clean"
)

// Lock is granted here.
var Lock sync.Mutex

// Stamp makes this package depend on a lower one.
var Stamp = clean.Stamp

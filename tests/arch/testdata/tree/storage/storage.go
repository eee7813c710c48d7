// Package storage imports what it may not.
package storage

import (
	"net/http"

	"example.org/tree/fsm" // want import
	"example.org/unknown"  // want import
	"example.org/used/deep"
)

var _ = http.Client{Transport: &http.Transport{}} // want member

var _, _, _ = fsm.Lock, unknown.X, deep.X

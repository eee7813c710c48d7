package clean_test

import (
	"example.org/tree/core/clean"
	"example.org/tree/fsm" // want recompile
)

var _, _ = clean.Stamp, fsm.Stamp

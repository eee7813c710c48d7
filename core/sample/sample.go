// Package sample contains the IDs and the time that the examples of several layers share. The ID of
// a record that only one package shows is declared there.
package sample

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Time is 2026-01-01T00:00:00Z.
const Time state.Time = 1767225600000000

// IDs of records.
const (
	Object urn.ID = "obj_01890a5d0c1e7000a000000000000003"
	Scope  urn.ID = "scp_01890a5d0c1e7000a000000000000004"
	Org    urn.ID = "org_01890a5d0c1e7000a000000000000006"
	User   urn.ID = "usr_01890a5d0c1e7000a000000000000007"
)

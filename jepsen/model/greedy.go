package model

import (
	"fmt"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
)

// Creation is a call that creates an object. Its input is the type of the object.
type Creation = history.Operation[string, struct{}]

// NeverRefused returns the calls that were rejected or throttled. Faults of the cluster cause neither.
func NeverRefused(ops []Creation) (wrong []string) {
	for _, o := range ops {
		if o.Outcome == history.Refused || o.Code == fault.RateLimited {
			wrong = append(wrong, fmt.Sprintf("%s of the modest tenant was refused: %s", o.Request, o.Error))
		}
	}
	return wrong
}

// StoredAsCreated compares the number of stored objects of a type with the calls that took effect, or may have.
func StoredAsCreated(ops []Creation, typ string, stored uint64) []string {
	var least, most uint64
	for _, o := range ops {
		switch {
		case o.Input != typ:
		case o.Outcome == history.OK || o.Outcome == history.Unknown && o.Revision > 0: // the audit trail has the latter
			least++
			most++
		case o.Outcome == history.Unknown:
			most++
		}
	}
	if stored < least || stored > most {
		return []string{fmt.Sprintf("%d objects of the type %s exist, but the calls created %d to %d", stored, typ, least, most)}
	}
	return nil
}

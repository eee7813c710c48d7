package model

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
)

// ContractWrite is a call under a changing contract. Its output is the version that a patch created.
type ContractWrite struct {
	Object urn.ID `json:"object,omitempty"`
	Patch  string `json:"patch,omitempty"`
}

// InvalidVersions checks versions against the contract at their revisions. changes are the revisions of the contract's versions.
func InvalidVersions(id urn.ID, stored []canon.Value, revisions, changes []uint64) (wrong []string) {
	if len(stored) < len(revisions) {
		return []string{fmt.Sprintf("%s has %d versions, but %d writes in the trail", id, len(stored), len(revisions))}
	}
	for i, revision := range revisions {
		want, _ := slices.BinarySearch(changes, revision)
		rule, _ := stored[i].Get("rule")
		_, a := stored[i].Get("a")
		_, b := stored[i].Get("b")
		if rule.Text != strconv.Itoa(want) || a && b {
			wrong = append(wrong, fmt.Sprintf("version %d of %s is invalid under version %d of the contract: %s", i+1, id, want, stored[i].Append(nil)))
		}
	}
	return wrong
}

// LostPatches checks that the version of each acknowledged patch is its merge into the version before.
func LostPatches(ops []history.Operation[ContractWrite, uint64], stored []canon.Value) (wrong []string) {
	for _, o := range ops {
		if n := o.Output; o.Input.Patch != "" && n > 0 {
			patch, _ := canon.Parse([]byte(o.Input.Patch))
			if n < 2 || n > uint64(len(stored)) || !canon.Merge(stored[n-2], patch).Equal(stored[n-1]) {
				wrong = append(wrong, fmt.Sprintf("version %d of %s is not the result of the patch %s", n, o.Input.Object, o.Input.Patch))
			}
		}
	}
	return wrong
}

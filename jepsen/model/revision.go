package model

import (
	"fmt"
	"slices"
	"sort"

	"github.com/weir-store/weir/jepsen/history"
)

// RevisionInput is a call that concerns an object and returns the revision of its result.
type RevisionInput struct {
	Object string `json:"object"`
	// Write adds a version unconditionally.
	Write bool `json:"write,omitempty"`
	// Ask names a query other than for the newest version of the object.
	Ask string `json:"ask,omitempty"`
	// At is the requested revision; 0 is the newest.
	At uint64 `json:"at,omitempty"`
	// Least is the minimum revision of the response.
	Least uint64 `json:"least,omitempty"`
}

// RevisionOutput is the result of a call.
type RevisionOutput struct {
	// Version is the version of the object; 0 if the response does not contain it.
	Version uint64 `json:"version,omitempty"`
	// Digest is the hash of the whole response.
	Digest string `json:"digest,omitempty"`
	// Differ describes how several responses to one request differ.
	Differ string `json:"differ,omitempty"`
}

type revised = history.Operation[RevisionInput, RevisionOutput]

// effected reports whether a write took effect, according to its response or the audit trail.
func effected(o *revised) bool {
	return o.Input.Write && o.Revision > 0 && (o.Outcome == history.OK || o.Outcome == history.Unknown)
}

// Counted returns responses whose version is not one more than the number of writes up to their
// revision. This detects lost, duplicated, early and late writes. The history must contain all
// writes of an object. A write that the audit trail has not resolved may count for each response after its call.
func Counted(ops []revised) (wrong []string) {
	writes, unresolved := map[string][]uint64{}, map[string][]int64{} // revisions, and call times
	for i := range ops {
		if o := &ops[i]; effected(o) {
			writes[o.Input.Object] = append(writes[o.Input.Object], o.Revision)
		} else if o.Input.Write && o.Outcome == history.Unknown {
			unresolved[o.Input.Object] = append(unresolved[o.Input.Object], o.Call)
		}
	}
	for _, revisions := range writes {
		slices.Sort(revisions)
	}
	for _, o := range ops {
		if o.Outcome != history.OK || o.Output.Version == 0 {
			continue
		}
		revisions := writes[o.Input.Object]
		want := uint64(1 + sort.Search(len(revisions), func(i int) bool { return revisions[i] > o.Revision }))
		most := want
		for _, call := range unresolved[o.Input.Object] {
			if call < o.Return {
				most++
			}
		}
		if o.Output.Version < want || o.Output.Version > most {
			wrong = append(wrong, fmt.Sprintf("%s at revision %d is version %d, but %d writes came before", o.Input.Object, o.Revision, o.Output.Version, want-1))
		}
	}
	return wrong
}

// Reached returns responses with a revision before the minimum, or other than the requested one.
func Reached(ops []revised) (wrong []string) {
	for _, o := range ops {
		switch {
		case o.Outcome != history.OK:
		case o.Revision < o.Input.Least:
			wrong = append(wrong, fmt.Sprintf("%s was read at revision %d where %d was to be reached", o.Input.Object, o.Revision, o.Input.Least))
		case o.Input.At > 0 && o.Revision != o.Input.At:
			wrong = append(wrong, fmt.Sprintf("%s was asked for at revision %d and answered at %d", o.Input.Object, o.Input.At, o.Revision))
		}
	}
	return wrong
}

// SamePast returns queries at one revision that had different results. A rejection is also a
// result.
func SamePast(ops []revised) (wrong []string) {
	type question struct {
		object, ask string
		at          uint64
	}
	answers := map[question]string{}
	for _, o := range ops {
		if o.Input.At == 0 || o.Outcome != history.OK && o.Outcome != history.Refused {
			continue
		}
		q, answer := question{o.Input.Object, o.Input.Ask, o.Input.At}, o.Output.Digest+string(o.Code)
		if first, asked := answers[q]; asked && first != answer {
			wrong = append(wrong, fmt.Sprintf("%s of %s at revision %d was answered %s, and %s", q.ask, q.object, q.at, first, answer))
		}
		answers[q] = answer
	}
	return wrong
}

// Agree returns requests with contradicting responses.
func Agree(ops []revised) (wrong []string) {
	for _, o := range ops {
		if o.Output.Differ != "" {
			wrong = append(wrong, fmt.Sprintf("%s (%s): %s", o.Request, o.Input.Object, o.Output.Differ))
		}
	}
	return wrong
}

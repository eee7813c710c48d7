package model

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/weir-store/weir/jepsen/history"
)

// mayHaveEffect reports whether a call took effect, or may still.
func mayHaveEffect(o ExchangeOperation) bool {
	return o.Outcome == history.OK || o.Outcome == history.Unknown
}

// changesByObject returns the calls about each original that may have taken effect, in the order of their start. An
// object has one writer, which stops after an unknown outcome, so this is the order of their effects.
func changesByObject(ops []ExchangeOperation) map[string][]ExchangeOperation {
	changes := map[string][]ExchangeOperation{}
	for _, o := range ops {
		if id := cmp.Or(o.Input.Object, o.Output.Object); id != "" && mayHaveEffect(o) {
			changes[id] = append(changes[id], o)
		}
	}

	for _, all := range changes {
		slices.SortFunc(all, func(a, b ExchangeOperation) int { return cmp.Compare(a.Call, b.Call) })
	}

	return changes
}

// restoredBetween returns a function that reports whether the restore of a cluster overlaps a period.
func restoredBetween(ops []ExchangeOperation) func(from, until int64) bool {
	isOther := func(o ExchangeOperation) bool { return o.Input.Step != RestoreCluster }
	restores := slices.DeleteFunc(slices.Clone(ops), isOther)

	return func(from, until int64) bool {
		return slices.ContainsFunc(restores, func(r ExchangeOperation) bool { return from < r.Return && r.Call < until })
	}
}

// WholeFiles returns a rule that reports downloads whose bytes were not uploaded under that key of that object, or
// whose file was deleted more than a lease earlier.
func WholeFiles(lease time.Duration) func([]ExchangeOperation) []string {
	return func(ops []ExchangeOperation) (wrong []string) {
		changes := changesByObject(ops)
		isRestored := restoredBetween(ops)

		for _, o := range ops {
			for _, f := range o.Output.Files {
				all := changes[f.Object]
				upload := slices.IndexFunc(all, func(c ExchangeOperation) bool {
					return c.Input.Step == PutFile && c.Input.Key == f.Key && c.Input.Value == f.Digest && c.Call < o.Return
				})
				isLongGone := func(c ExchangeOperation) bool {
					return c.Input.Step == DeleteFile && c.Input.Key == f.Key && time.Duration(o.Call-c.Return) > lease
				}

				switch {
				case upload < 0:
					wrong = append(wrong, fmt.Sprintf("at %s, the file %v had bytes that were not uploaded", since(o.Call), f))
				case slices.ContainsFunc(all[upload:], isLongGone) && !isRestored(all[0].Call, o.Return):
					wrong = append(wrong, fmt.Sprintf("at %s, the file %v was read after its deletion", since(o.Call), f))
				}
			}
		}

		return wrong
	}
}

// FinalWithdrawals returns a rule that reports reads of a version that was withdrawn and replaced before its object was
// shared again. The withdrawal is in effect after a lease, or once a read has returned a version from after it.
func FinalWithdrawals(lease time.Duration) func([]ExchangeOperation) []string {
	return func(ops []ExchangeOperation) (wrong []string) {
		firstRead := map[string]int64{} // by value
		for _, o := range ops {
			for _, c := range slices.Concat(o.Output.Copies, o.Output.Versions) {
				firstRead[c.Value] = min(cmp.Or(firstRead[c.Value], history.Never), o.Return)
			}
		}

		changes := changesByObject(ops)
		isRestored := restoredBetween(ops)
		for _, o := range ops {
			for _, c := range slices.Concat(o.Output.Copies, o.Output.Versions) {
				all := changes[c.Object]
				if end := endOf(c.Value, all, firstRead, lease); end < o.Call && !isRestored(all[0].Call, o.Return) {
					const text = "at %s, version %d of %s was read, although its withdrawal was in effect at %s"

					wrong = append(wrong, fmt.Sprintf(text, since(o.Call), c.Version, c.Object, since(end)))
				}
			}
		}

		return wrong
	}
}

// endOf returns the time from which a value must be unreadable; history.Never if there is none.
func endOf(value string, changes []ExchangeOperation, firstRead map[string]int64, lease time.Duration) int64 {
	is := func(step ExchangeStep) func(ExchangeOperation) bool {
		return func(o ExchangeOperation) bool { return o.Input.Step == step }
	}

	end := history.Never
	written := slices.IndexFunc(changes, func(o ExchangeOperation) bool { return o.Input.Value == value })
	for i := written + 1; written >= 0 && i < len(changes); i++ {
		if changes[i].Input.Step != UnprojectOriginal || changes[i].Outcome != history.OK {
			continue
		}

		// The newest version is sent again with the next share.
		shared := slices.IndexFunc(changes[i:], is(ProjectOriginal))
		if shared >= 0 && !slices.ContainsFunc(changes[written+1:i+shared], is(WriteOriginal)) {
			continue
		}

		end = min(end, changes[i].Return+lease.Nanoseconds())
		for _, later := range changes[i:] {
			if at, wasRead := firstRead[later.Input.Value]; wasRead {
				end = min(end, at)
			}
		}
	}

	return end
}

// ConfirmedPurges returns a rule that reports acknowledged purges of objects that the receiver has shown, unless they
// are among the objects with a receipt that confirms their purge. A later restore can lose a purge or its receipt.
func ConfirmedPurges(confirmed map[string]bool) func([]ExchangeOperation) []string {
	return func(ops []ExchangeOperation) (wrong []string) {
		shown := map[string]bool{}
		isRestored := restoredBetween(ops)
		for _, o := range ops {
			for _, id := range o.Output.objects() {
				shown[id] = true
			}
		}

		for _, o := range ops {
			id := o.Input.Object
			isDue := o.Input.Step == PurgeOriginal && o.Outcome == history.OK && shown[id]

			if isDue && !confirmed[id] && !isRestored(o.Call, history.Never) {
				wrong = append(wrong, fmt.Sprintf("no receipt confirms the purge of %s at %s", id, since(o.Call)))
			}
		}

		return wrong
	}
}

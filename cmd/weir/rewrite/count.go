package rewrite

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/slicesx"
)

// maxMeasures is the number of paths that one parameter of object.count takes.
const maxMeasures = 4

func (r *rewrite) countInput() objects.CountInput {
	return objects.CountInput{Type: r.list.Type, OwnedOnly: r.list.OwnedOnly, AllData: r.list.AllData, Where: r.list.Where}
}

// count sets the total for the progress bar, which also works without it.
func (r *rewrite) count(ctx context.Context) {
	if counted, err := objects.Count.Call(ctx, r.reader, r.countInput()); err == nil && counted.Complete {
		r.total = int64(counted.Count)
	}
}

// warnOfHiddenFilter warns if the filter tests a path that is hidden in some objects. A list does not report
// that, but a count names the hidden paths of its measures. It ignores errors, which the list then reports.
func (r *rewrite) warnOfHiddenFilter(ctx context.Context) {
	const path = `\bdata(\.([\pL\pN_]+|` + "`[^`]+`))+"
	paths := regexp.MustCompile(path+`(\s*->\s*`+path+`)*`).FindAllString(r.list.Filter, -1)

	for some := range slices.Chunk(slicesx.SortUnique(paths), maxMeasures) {
		in := r.countInput()
		in.Filter = ""
		in.Sum = strings.Join(some, ",")

		if counted, err := objects.Count.Call(ctx, r.reader, in); err == nil && counted.Redacted != nil {
			r.report.warn("a rule hides " + strings.Join(*counted.Redacted, ", ") + " from you in some objects, so the " +
				"filter may have missed them; without --filter, they are counted as skipped")
		}
	}
}

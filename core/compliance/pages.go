package compliance

import (
	"context"
	"strconv"

	"github.com/weir-store/weir/core/op"
)

// RunAll fetches all pages of a run, and returns one result for each check, with the revision that they refer to. names is a
// comma-separated list of checks, or empty for all. RunAll calls progress with the results so far whenever they change.
func RunAll(ctx context.Context, runner op.Runner, names string, progress func([]Result)) (results []Result, revision uint64, err error) {
	in, at := RunInput{Checks: names}, ""
	for {
		input, err := op.Marshal(in)
		if err != nil {
			return results, revision, err
		}
		reply, err := runner.Run(ctx, &op.Call{Op: Run.Name, Operation: Run.Operation, Input: input, At: at})
		if err != nil {
			return results, revision, err
		}
		var page op.Page[Result]
		if err := op.Unmarshal(reply.Output, &page); err != nil {
			return results, revision, err
		}
		for _, r := range page.Items {
			results = Append(results, r)
			progress(results)
		}
		revision = reply.Revision
		if !page.HasMore {
			return results, revision, nil
		}
		in.Cursor, at = string(page.NextCursor), strconv.FormatUint(revision, 10)
	}
}

// Append appends a result, or merges it into the last one if it continues the same check.
func Append(results []Result, r Result) []Result {
	if n := len(results); n > 0 && results[n-1].Check == r.Check {
		results[n-1].Merge(r)
		return results
	}
	return append(results, r)
}

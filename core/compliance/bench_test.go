package compliance_test

import (
	"flag"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
)

var benchObjects = flag.Int("compliance.objects", 2000, "number of objects that BenchmarkRun checks, created 500 per call")

// BenchmarkRun checks a store of objects that were created in bulk, page by page. It
// reports the number of pages and the time of the slowest one, which must stay below
// the timeout of a request.
func BenchmarkRun(b *testing.B) {
	s := testkit.Bare(b, rowcache.New(memdb.New(), 64<<20, key.Hot))
	alice := s.User("alice")
	in := objects.CreateManyInput{Items: slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{"n":1}`)}}, 500)}
	for made := 0; made < *benchObjects; made += len(in.Items) {
		if _, err := objects.CreateMany.Call(b.Context(), alice, in); err != nil {
			b.Fatal(err)
		}
	}
	for b.Loop() {
		pages, slowest := 0, time.Duration(0)
		run := compliance.RunInput{}
		at := ""
		for {
			input, err := op.Marshal(run)
			if err != nil {
				b.Fatal(err)
			}
			begun := time.Now()
			reply, err := s.Admin().Run(b.Context(), &op.Call{Op: compliance.Run.Name, Input: input, At: at})
			if err != nil {
				b.Fatal(err)
			}
			slowest = max(slowest, time.Since(begun))
			pages++
			var page op.Page[compliance.Result]
			if err := op.Unmarshal(reply.Output, &page); err != nil {
				b.Fatal(err)
			}
			for _, r := range page.Items {
				if r.Found > 0 {
					b.Fatalf("%+v", r)
				}
			}
			if !page.HasMore {
				break
			}
			run.Cursor, at = string(page.NextCursor), strconv.FormatUint(reply.Revision, 10)
		}
		b.ReportMetric(float64(pages), "pages")
		b.ReportMetric(float64(slowest.Milliseconds()), "ms/slowest-page")
	}
}

package backup_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/storage/backup"
)

func noon(minute int) time.Time { return time.Date(2026, 3, 1, 12, minute, 0, 0, time.UTC) }

// history returns one backup a minute, each with an incarnation and a revision.
func history(positions ...[2]uint64) (all []backup.Listed) {
	for minute, p := range positions {
		id := fmt.Sprintf("%s-r%d-000000", noon(minute).Format("20060102T150405Z"), p[1])
		header := backup.Header{Incarnation: p[0], Revision: p[1], Time: noon(minute).Format(time.RFC3339)}
		all = append(all, backup.Listed{ID: id, Manifest: &backup.Manifest{ID: id, Header: header}})
	}

	return all
}

func TestForksInManifests(t *testing.T) {
	t.Parallel()

	rehearsal := history([2]uint64{1, 5}, [2]uint64{2, 105}, [2]uint64{1, 6}, [2]uint64{1, 7})
	outliving := history([2]uint64{2, 105}, [2]uint64{1, 6}, [2]uint64{2, 106})
	for name, c := range map[string]struct {
		all   []backup.Listed
		limit backup.Limit
		want  []int // the minutes of the candidates
	}{
		"one incarnation":         {all: history([2]uint64{1, 5}, [2]uint64{1, 6})},
		"a disaster":              {all: history([2]uint64{1, 5}, [2]uint64{1, 6}, [2]uint64{2, 105})},
		"a rehearsal":             {all: rehearsal, want: []int{1, 3}},
		"before it":               {all: rehearsal, limit: backup.Limit{Time: noon(0)}},
		"up to its backup":        {all: rehearsal, limit: backup.Limit{Time: noon(1)}, want: []int{1, 0}},
		"a revision below it":     {all: rehearsal, limit: backup.Limit{Revision: 7}},
		"one that outlives":       {all: outliving, want: []int{2, 1}},
		"a real restore after it": {all: history([2]uint64{2, 105}, [2]uint64{1, 6}, [2]uint64{3, 206})},
		"the same incarnation":    {all: history([2]uint64{2, 109}, [2]uint64{2, 105}), want: []int{0, 1}},
	} {
		var got []int
		newest := backup.Newest(c.all, c.limit.Allows)
		if diverged := backup.Diverged(c.all, newest); len(diverged) > 0 {
			for _, m := range backup.NewForkError(c.all, newest, diverged, c.limit).Candidates {
				got = append(got, m.Written().Minute())
			}
		}

		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the candidates are from the minutes %v, want %v", name, got, c.want)
		}
	}
}

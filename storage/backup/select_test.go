package backup_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/storage/backup"
)

func TestLimitSelectsTheNewestBackupUpToATime(t *testing.T) {
	t.Parallel()
	listed := func(id string, revision uint64, changed string) backup.Listed {
		return backup.Listed{ID: id, Manifest: &backup.Manifest{ID: id, Header: backup.Header{Revision: revision, Time: changed}}}
	}
	const early, late = "20260301T110000Z-r7-000000", "20260301T120000Z-r9-000000"
	all := []backup.Listed{listed(early, 7, "2026-03-01T10:59:00.000000Z"), listed(late, 9, "2026-03-01T12:00:00.600000Z")}
	for _, c := range []struct {
		at       string
		revision uint64
		want     string
	}{
		{at: "2026-03-01T10:59:59Z"},
		{at: "2026-03-01T11:00:00Z", want: early},
		{at: "2026-03-01T12:59:59+01:00", want: early},
		{at: "2026-03-01T12:00:00Z", want: late}, // as weir backup list shows it
		{at: "2026-03-01T12:00:00.5Z", want: early},
		{at: "2026-03-01T12:00:00.7Z", want: late},
		{at: "2026-04-01T00:00:00Z", revision: 8, want: early},
	} {
		at, err := time.Parse(time.RFC3339Nano, c.at)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if m := backup.Newest(all, backup.Limit{Time: at, Revision: c.revision}.Allows); m != nil {
			got = m.ID
		}
		if got != c.want {
			t.Errorf("up to %s and revision %d: got %q, want %q", c.at, c.revision, got, c.want)
		}
	}
}

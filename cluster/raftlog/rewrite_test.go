package raftlog

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func TestRewriteRemovesDeletedEntries(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		dir := t.TempDir()
		onDisk := func(index uint64) (found bool) {
			must(filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
				content, _ := os.ReadFile(path) // nothing for a directory
				found = found || bytes.Contains(content, entry(index, 1).Data)
				return err
			}))
			return found
		}
		files, err := OpenFiles(dir, kind, hclog.NewNullLogger())
		must(err)
		f := &fixture{flushed: 100}
		f.Log, err = New(files, Options{Flushed: func() (uint64, error) { return f.flushed, nil }, Pins: &f.pins, Corrupt: func(err error) { t.Error(err) }})
		must(err)
		f.fill(t, 1, 600, 1)
		must(f.SetUint64(TermKey, 7))
		cut := func(want bool, first uint64) {
			t.Helper()
			if done, err := f.cutBefore(500, 1<<20); err != nil || done != want || f.span(t) != [2]uint64{first, 600} {
				t.Fatalf("%t, %v, entries %v; want %t from %d", done, err, f.span(t), want, first)
			}
		}
		cut(false, 100)
		f.flushed = 600
		f.pins.Add(200, time.Hour)
		cut(false, 200)
		f.pins.Drop()
		cut(true, 500)
		if !onDisk(350) {
			t.Fatal("the search does not find a deleted entry")
		}

		must(files.Rewrite())
		f.fill(t, 601, 601, 1)
		if onDisk(350) || onDisk(499) {
			t.Error("a file still has a deleted entry")
		}
		must(f.Close())
		again := openLog(t, dir, "")
		var l raft.Log
		must(again.GetLog(500, &l))
		term, err := again.GetUint64(TermKey)
		if now, _ := In(dir); err != nil || term != 7 || now != kind || again.span(t) != [2]uint64{500, 601} {
			t.Errorf("after a restart: term %d, %v, kind %s, entries %v", term, err, now, again.span(t))
		}
	})
}

package badgerdb

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOpenAfterInterruptedWrites(t *testing.T) {
	t.Parallel()
	base := settled(t)
	text, err := os.ReadFile(filepath.Join(generationDir(base, 1), "MANIFEST"))
	if err != nil {
		t.Fatal(err)
	}
	manifest := string(text)
	zeros := strings.Repeat("\x00", 1024)
	begun := manifest + "\x00\x00\x04\x00" + "csum" + "body" // a record of 1,024 bytes

	for name, c := range map[string]struct{ file, content string }{
		"empty value log":              {"000099.vlog", ""},
		"unwritten value log":          {"000099.vlog", zeros},
		"empty memtable log":           {"00099.mem", ""},
		"empty statistics":             {"DISCARD", ""},
		"empty key registry":           {"KEYREGISTRY", ""},
		"empty table":                  {"000099.sst", ""},
		"unwritten table":              {"000099.sst", zeros},
		"rewrite of the manifest":      {"MANIFEST-REWRITE", "Bd"},
		"record longer than the file":  {"MANIFEST", begun},
		"record with an unwritten end": {"MANIFEST", begun + zeros[len("body"):]},
		"unwritten record":             {"MANIFEST", manifest + zeros[:21]},
	} {
		image := t.TempDir()
		copyDir(t, base, image)
		write(t, filepath.Join(generationDir(image, 1), c.file), c.content)

		d, err := Open(image, small)
		if err != nil {
			t.Errorf("%s: open: %v", name, err)
			continue
		}
		if got := d.Published(); got != 120 {
			t.Errorf("%s: opened at revision %d, want 120", name, got)
		}
		if err := errors.Join(checkContent(t, d), d.Close()); err != nil {
			t.Errorf("%s: read all rows: %v", name, err)
		}
	}
}

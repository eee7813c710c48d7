package skip_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

// outcome records how a test would have ended.
type outcome struct {
	testing.TB
	ended string
}

func (o *outcome) Skipf(string, ...any)  { o.end("skipped") }
func (o *outcome) Fatalf(string, ...any) { o.end("failed") }

func (o *outcome) end(how string) {
	o.ended = how
	panic(o)
}

func endOf(t *testing.T, test func(*outcome)) (ended string) {
	t.Helper()
	o := &outcome{TB: t}
	defer func() {
		if p := recover(); p != nil && p != any(o) {
			panic(p)
		}
		ended = o.ended
	}()
	test(o)
	return ""
}

func TestSkipsAreNotedOrFail(t *testing.T) {
	missing := func(o *outcome) { skip.Without(o, "no-such-program") }
	unsupported := func(o *outcome) { skip.Unsupported(o, "a tape drive", "there is none") }
	for _, row := range []struct {
		ci           string
		test         func(*outcome)
		ended, noted string
	}{
		{"", missing, "skipped", "tests that need no-such-program\n"},
		{"true", missing, "failed", ""},
		{"true", unsupported, "skipped", "tests that need a tape drive\n"},
	} {
		file := filepath.Join(t.TempDir(), "skipped")
		t.Setenv("CI", row.ci)
		t.Setenv(skip.Variable, file)
		ended := endOf(t, row.test)
		noted, err := os.ReadFile(file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
		if ended != row.ended || string(noted) != row.noted {
			t.Errorf("with CI=%s the test has %s and notes %q, want %s and %q", row.ci, ended, noted, row.ended, row.noted)
		}
	}
}

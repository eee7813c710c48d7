package core_test

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

const storedFile = "testdata/stored.txt"

// skipReason matches the reasons for skipped entries in the result of a rollback: the values of
// op.NothingToRevert, and the texts in core/temporal.
var skipReason = regexp.MustCompile(`(?:NothingToRevert|\.skip)\(("[^"]*")`)

var (
	// declaredReason matches the calls of fault.Reason. The first group is set for a declaration that
	// only rewords released texts.
	declaredReason = regexp.MustCompile(`(_ += )?fault\.Reason\(\s*("[^"]*")`)
	reasonCode     = regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)*$`)
)

// Results of commands with an idempotency key are stored, and so are the descriptions of
// permissions. If a release changed one of these texts, its nodes would store other bytes than nodes
// of the previous release, and the cluster would report damage.
//
// testdata/stored.txt lists the released texts after their package, operation or URN; only new ones
// may be added, which -update does. A new reason must be a code that has a sentence.
//
// The test does not find the errors that op.Entity.Revert returns, unless fault.Reason declares their
// details. The result of a partial rollback contains them, so declare new ones.
func TestStoredTextsAreUnchanged(t *testing.T) {
	sources := readSources(t)
	found := slices.Concat(skipReasons(sources), declaredTexts())
	raw, err := os.ReadFile(storedFile)
	if err != nil {
		t.Fatal(err)
	}
	released := strings.Split(strings.TrimSpace(string(raw)), "\n")
	for _, line := range released {
		where, text, _ := strings.Cut(line, " ")
		if !slices.Contains(found, line) && !strings.Contains(sources[where], text) {
			t.Errorf("the stored text %s was changed or removed", line)
		}
	}
	for where, source := range sources {
		for _, match := range declaredReason.FindAllStringSubmatch(source, -1) {
			if match[1] == "" && !strings.Contains(string(raw), " "+match[2]+"\n") {
				found = append(found, where+" "+match[2])
			}
		}
	}
	for _, line := range found {
		where, quoted, _ := strings.Cut(line, " ")
		text, _ := strconv.Unquote(quoted)
		switch {
		case strings.HasPrefix(where, "weir:permission:"):
		case reasonCode.MatchString(text) && fault.Explain(text) == text:
			t.Errorf("users would see the code %s; declare it with fault.Reason at package level", line)
		case !reasonCode.MatchString(text) && !strings.Contains(string(raw), " "+quoted):
			t.Errorf("the new reason %s could never be corrected; declare a code and its sentence with fault.Reason", line)
		}
	}
	if *update && !t.Failed() {
		released = append(released, found...)
		slices.Sort(released)
		released = slices.Compact(released)
		if err := os.WriteFile(storedFile, []byte(strings.Join(released, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, line := range found {
		if !slices.Contains(released, line) {
			t.Errorf("%s does not contain %s; add it if the text is new", storedFile, line)
		}
	}
}

// readSources returns the source code of each package, without tests.
func readSources(t *testing.T) map[string]string {
	t.Helper()
	sources := map[string]string{}
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		sources[filepath.ToSlash(filepath.Dir(path))] += string(source)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return sources
}

func skipReasons(sources map[string]string) (lines []string) {
	for where, source := range sources {
		for _, match := range skipReason.FindAllStringSubmatch(source, -1) {
			lines = append(lines, where+" "+match[1])
		}
	}
	return lines
}

// declaredTexts returns the reasons why commands are final, which are part of the reason for a
// denied entry, and the descriptions of permissions in the registry.
func declaredTexts() (lines []string) {
	for _, o := range core.NewCatalog().Operations() {
		if why := o.Undo.Code(); why != "" && o.Kind == op.KindCommand {
			lines = append(lines, o.Name+" "+strconv.Quote(why))
		}
	}
	for _, p := range op.PermissionInfos() {
		lines = append(lines, p.URN+" "+strconv.Quote(cmp.Or(p.Registered, p.Description)))
	}
	return lines
}

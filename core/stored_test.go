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
	"github.com/weir-store/weir/core/op"
)

const storedFile = "testdata/stored.txt"

// skipReason matches the reasons for skipped entries in the result of a rollback: the values of
// op.NothingToRevert, and the texts in core/temporal.
var skipReason = regexp.MustCompile(`(?:NothingToRevert|\.skip)\(("[^"]*")`)

// Results of commands with an idempotency key are stored, and so are the descriptions of
// permissions. If a release changed one of these texts, its nodes would store other bytes than nodes
// of the previous release, and the cluster would report damage.
//
// testdata/stored.txt lists the released texts after their package, operation or URN; only new ones
// may be added, which -update does. It does not find the errors that op.Entity.Revert returns: the
// result of a partial rollback contains them, so add new ones by hand.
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
	if *update {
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
	for _, o := range op.NewCatalog(core.Sets()...).Operations() {
		if why := o.Undo.Why(); why != "" && o.Kind == op.KindCommand {
			lines = append(lines, o.Name+" "+strconv.Quote(why))
		}
	}
	for _, p := range op.PermissionInfos() {
		lines = append(lines, p.URN+" "+strconv.Quote(cmp.Or(p.Registered, p.Description)))
	}
	return lines
}

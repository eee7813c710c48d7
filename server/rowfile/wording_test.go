package rowfile

import (
	"go/ast"
	goparser "go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// literals returns the strings in the source of a package, without its tests.
func literals(t *testing.T, dir string) (all []string) {
	t.Helper()
	paths, err := filepath.Glob(dir + "/*.go")
	if err != nil || len(paths) == 0 {
		t.Fatal(dir, err)
	}
	for _, path := range paths {
		file, err := goparser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING && !strings.HasSuffix(path, "_test.go") {
				text, _ := strconv.Unquote(literal.Value) // it compiles
				all = append(all, text)
			}
		}
	}
	return all
}

func TestNoMessageNamesAFlag(t *testing.T) {
	t.Parallel()
	verb, flag := regexp.MustCompile(`%(\[\d\])?[.\d]*[dsq]`), regexp.MustCompile(`--[a-z]`)
	for _, dir := range []string{"../../internal/datafile", "../../internal/importplan"} {
		for _, format := range literals(t, dir) {
			if !flag.MatchString(format) {
				continue
			}
			message := withoutFlags(verb.ReplaceAllString(format, "3"))
			if flag.MatchString(message) && !strings.Contains(message, "export a package") { // a node has no TableWriter
				t.Errorf("no phrase replaces the flag in %q", message)
			}
		}
	}
}

func TestMessagesKeepTheTextOfTheFile(t *testing.T) {
	t.Parallel()
	for message, want := range map[string]string{
		`column "use --column" is text, because line 2 has "\"--key"; use --column to set another kind`: `column "use --column" is text, because line 2 has "\"--key"; if that is wrong, set another kind`,
		`column "a\"'" is text; to read its cells as JSON, use --column 'a"'=:json'`:                    `column "a\"'" is text; to read its cells as JSON, set its kind to json`,

		`use --column 'a=:date-dmy'`:                  "set its kind to date, day first",
		`use --column 'a=:date-mdy'`:                  "set its kind to date, month first",
		`use --column 'a=:date-dmy' or 'a=:date-mdy'`: "set its kind to date, with the day or the month first",
	} {
		if got := withoutFlags(message); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

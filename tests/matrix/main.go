// Matrix prints the acceptance requirements, the tests that cover them, and their results. It reads the
// output of go test -json from the standard input; make acceptance runs both.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

func main() {
	ended, err := results(os.Stdin)
	if err == nil {
		_, err = fmt.Print(page(ended))
	}
	if err == nil && slices.Contains(slices.Collect(maps.Values(ended)), failed) {
		err = errors.New("acceptance tests failed")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "matrix:", err)
		os.Exit(1)
	}
}

// named matches the names of acceptance tests: TestA1_01RegisterVerifyLoginMe.
var named = regexp.MustCompile(`^TestA([0-9]+)_([0-9]{2})[A-Z]`)

// idOf returns the requirement that a test covers; empty if its name does not contain one.
func idOf(test string) string {
	m := named.FindStringSubmatch(test)
	if m == nil {
		return ""
	}
	return "A" + m[1] + "-" + m[2]
}

// failed is the result of a test that did not pass.
const failed = "**failed**"

// results parses the results in the output of go test -json.
func results(r io.Reader) (map[string]string, error) {
	words := map[string]string{"pass": "passed", "fail": failed, "skip": "skipped"}
	ended := map[string]string{}
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, 1<<24)
	for lines.Scan() {
		var event struct{ Action, Test string }
		if err := json.Unmarshal(lines.Bytes(), &event); err != nil {
			return nil, fmt.Errorf("the input is not the output of go test -json: %w", err)
		}
		if word := words[event.Action]; word != "" && idOf(event.Test) != "" && !strings.Contains(event.Test, "/") {
			ended[event.Test] = word
		}
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	if len(ended) == 0 {
		return nil, errors.New("no acceptance test ran")
	}
	return ended, nil
}

// page returns a Markdown table of the requirements, their tests and the results.
func page(ended map[string]string) string {
	var b strings.Builder
	b.WriteString("| | requirement | test | result |\n|---|---|---|---|\n")
	tests := slices.Sorted(maps.Keys(ended))
	for _, a := range requirements {
		found := false
		for _, test := range tests {
			if idOf(test) == a.id {
				fmt.Fprintf(&b, "| %s | %s | `%s` | %s |\n", a.id, a.text, test, ended[test])
				found = true
			}
		}
		if found {
			continue
		}
		result := "missing"
		if a.blockedBy != "" {
			result += ": waits for " + a.blockedBy
		}
		fmt.Fprintf(&b, "| %s | %s | | %s |\n", a.id, a.text, result)
	}
	return b.String()
}

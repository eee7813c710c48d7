package main

import (
	"fmt"
	"slices"
	"strings"
)

// equivalentsFile lists the conditions whose mutants change no result, so that no test can catch them.
const equivalentsFile = "tests/mutants/equivalent.txt"

// markEquivalents marks the conditions of a layer that a list names. It fails if the list names a condition that the
// layer no longer has.
func markEquivalents(conditions []condition, layer, list string) error {
	for _, line := range lines([]byte(list)) {
		if !strings.HasPrefix(line, layer+"/") {
			continue
		}

		name, _, _ := strings.Cut(line, "\t")
		i := slices.IndexFunc(conditions, func(c condition) bool { return c.file+" "+c.name == name })
		if i < 0 {
			return fmt.Errorf("%s names %q, which is gone or has another number; update the line", equivalentsFile, name)
		}

		conditions[i].isEquivalent = true
	}

	return nil
}

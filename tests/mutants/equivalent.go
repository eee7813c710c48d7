package main

import (
	"fmt"
	"slices"
	"strings"
)

// equivalentsFile lists the conditions whose mutants change no result, so that no test can catch them.
const equivalentsFile = "tests/mutants/equivalent.txt"

// withoutEquivalents returns the conditions of a layer that a list does not name. It fails if the list names a
// condition that the layer no longer has.
func withoutEquivalents(conditions []condition, layer, list string) ([]condition, error) {
	conditions = slices.Clone(conditions)

	for _, line := range lines([]byte(list)) {
		if !strings.HasPrefix(line, layer+"/") {
			continue
		}

		name, _, _ := strings.Cut(line, "\t")
		i := slices.IndexFunc(conditions, func(c condition) bool { return c.file+" "+c.name == name })
		if i < 0 {
			return nil, fmt.Errorf("%s names a condition that does not exist; remove %q", equivalentsFile, name)
		}

		conditions = slices.Delete(conditions, i, i+1)
	}

	return conditions, nil
}

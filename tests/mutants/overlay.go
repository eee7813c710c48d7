package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
)

const probeImport = `; import mutantprobe "github.com/weir-store/weir/tests/mutants/probe"`

// writeOverlay writes instrumented copies of the files into a folder, and returns the file for the flag -overlay.
func writeOverlay(dir string, conditions []condition) (string, error) {
	byFile := map[string][]condition{}
	for _, c := range conditions {
		byFile[c.file] = append(byFile[c.file], c)
	}

	copies := map[string]string{}
	for file, conditions := range byFile {
		source, err := instrument(file, conditions)
		if err != nil {
			return "", err
		}

		copies[file] = filepath.Join(dir, fmt.Sprintf("%d.go", len(copies)))
		if err := os.WriteFile(copies[file], source, 0o600); err != nil {
			return "", err
		}
	}

	overlay, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return "", err
	}

	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, overlay, 0o600)
}

type insertion struct {
	offset int
	text   string
}

// instrument returns a file with each condition wrapped in probe.Holds. All lines keep their numbers.
func instrument(file string, conditions []condition) ([]byte, error) {
	source, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	positions := token.NewFileSet()
	header, err := parser.ParseFile(positions, file, source, parser.PackageClauseOnly)
	if err != nil {
		return nil, err
	}

	insertions := []insertion{{positions.Position(header.Name.End()).Offset, probeImport}}
	for _, c := range conditions {
		call := fmt.Sprintf("mutantprobe.Holds(%q, bool(", c.id)
		if c.isRequirement {
			call = fmt.Sprintf("!mutantprobe.Holds(%q, !bool(", c.id)
		}

		insertions = append(insertions, insertion{c.start, call}, insertion{c.end, "))"})
	}
	slices.SortFunc(insertions, func(a, b insertion) int { return cmp.Compare(a.offset, b.offset) })

	var out bytes.Buffer
	copied := 0
	for _, next := range insertions {
		out.Write(source[copied:next.offset])
		out.WriteString(next.text)
		copied = next.offset
	}
	out.Write(source[copied:])

	return out.Bytes(), nil
}

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/weir-store/weir/core/erasure"
)

// The generated part of the guide to erasures lies between two comments.
const (
	erasureGuide   = "docs/reference/operating/erasure.md"
	remainingBegin = "<!-- Generated from core/erasure/remaining.go; make docs writes it again. -->\n"
	remainingEnd   = "<!-- End of the generated table. -->\n"
)

// withRemainingTexts returns the guide to erasures with a current table of the texts that remain.
func withRemainingTexts(root string) (string, error) {
	guide, err := os.ReadFile(filepath.Join(root, erasureGuide))
	if err != nil {
		return "", err
	}
	before, rest, _ := strings.Cut(string(guide), remainingBegin)
	_, after, found := strings.Cut(rest, remainingEnd)
	if !found {
		return "", fmt.Errorf("%s lacks the comments around its generated table", erasureGuide)
	}
	var table strings.Builder
	table.WriteString("\n| Why the text remains | Commands and their fields |\n|---|---|\n")
	for _, r := range erasure.RemainingTexts {
		var commands []string
		for _, line := range r.Members {
			words := strings.Fields(line)
			commands = append(commands, fmt.Sprintf("%#q (%s)", words[0], strings.Join(words[1:], ", ")))
		}
		fmt.Fprintf(&table, "| %s | %s |\n", r.Reason, strings.Join(commands, ", "))
	}
	return before + remainingBegin + table.String() + "\n" + remainingEnd + after, nil
}

package mcp

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// addHint appends advice for the model to the member hint of a result.
func addHint(out object, hint string) {
	out["hint"] = encode(strings.TrimSpace(decoded[string](out["hint"]) + " " + hint))
}

// hintAtNullTexts names the arguments of an empty result that are the text null. It is a valid value of them, but some clients send it
// for an omitted argument.
func hintAtNullTexts(out object, arguments canon.Value) {
	var names []string
	for _, m := range arguments.Members {
		if isNullText(m.Value) {
			names = append(names, m.Name)
		}
	}
	if len(names) > 0 {
		slices.Sort(names)
		addHint(out, `The text "null" was read as a value of `+strings.Join(names, ", ")+`. To omit an argument, leave it out or pass "".`)
	}
}

// hintAtShortenedPage explains how to get the items for which a page had no room.
func hintAtShortenedPage(out object, o *op.Operation) {
	addHint(out, "This page was shortened to fit into a result; continue with next_cursor.")
	if _, selects := o.Input.Field("fields"); selects {
		addHint(out, `For more items per page, pass only the paths that you need, such as "fields":"id" or "fields":"data.title,data.status".`)
	}
}

// hintAtIgnoredOffset states why the argument offset had no effect, unless it is 0.
func hintAtIgnoredOffset(out object, in invocation, reason string) {
	if offsetOf(in) > 0 {
		addHint(out, "The offset was ignored: "+reason)
	}
}

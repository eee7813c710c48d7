package main

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/transport/sample"
)

// nounFolder has a page for each noun, and no other files.
const nounFolder = "docs/reference/operations"

const operationsIntro = `# Operations

All operations of a store, with a page for each noun. Each operation is an HTTP route, a command of the command line and
a value in [Go](go.md). The [HTTP reference](clients/http.md) applies to all of them, and [Errors](faults.md) explains
the codes. An asterisk marks a required input.
`

// operations returns the page of each noun, and their index.
func operations(sets []*op.Set) []file {
	var pages []file
	var index strings.Builder
	index.WriteString(generated + operationsIntro)

	for _, s := range sets {
		if len(shown(s)) == 0 {
			continue
		}

		pages = append(pages, file{nounFolder + "/" + s.Noun + ".md", nounPage(s)})

		fmt.Fprintf(&index, "\n## %s\n\n[%s](%s)\n\n| operation | route |\n|---|---|\n", s.Noun, s.Short, nounLink(s))
		for _, o := range shown(s) {
			fmt.Fprintf(&index, "| [`%s`](%s#%s) | `%s %s` |\n", o.Name, nounLink(s), anchor(o), o.Method, o.Path)
		}
	}

	return append(pages, file{nounFolder + ".md", index.String()})
}

// nounLink returns the target of a link from docs/reference to the page of a noun.
func nounLink(s *op.Set) string { return "operations/" + s.Noun + ".md" }

func nounPage(s *op.Set) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s# %s\n\n%s\n\n| operation | route | who may |\n|---|---|---|\n", generated, s.Noun, s.Doc)
	for _, o := range shown(s) {
		fmt.Fprintf(&b, "| [`%s`](#%s) | `%s %s` | %s |\n", o.Name, anchor(o), o.Method, o.Path, cell(o.Rights))
	}

	for _, o := range shown(s) {
		operation(&b, o)
	}

	return b.String()
}

func shown(s *op.Set) []*op.Operation {
	return slices.DeleteFunc(s.Operations(), func(o *op.Operation) bool { return !verbs.Shown(o) })
}

// anchor returns the fragment that Markdown renderers generate for a heading.
func anchor(o *op.Operation) string { return strings.ReplaceAll(o.Name, ".", "") }

func operation(b *strings.Builder, o *op.Operation) {
	fmt.Fprintf(b, "\n## %s\n\n%s", o.Name, o.Summary)
	if o.Doc != "" {
		b.WriteString(" " + o.Doc)
	}

	fmt.Fprintf(b, "\n\n```\n%s %s\n%s\n```\n\n", o.Method, o.Path, sample.Line(o))
	facts := [][2]string{
		{"also", code(o.Aliases)},
		{"kind", o.Kind.String()},
		{"who may", o.Rights},
		{"audit action", "`" + o.Action + "`"},
		{"success", success(o)},
		{"faults", code(slicesx.Strings(o.Faults))},
		{"undone by", o.Undo.String()},
	}

	for _, f := range facts {
		if f[1] != "" {
			fmt.Fprintf(b, "- %s: %s\n", f[0], f[1])
		}
	}

	if len(o.Input.Fields) > 0 {
		b.WriteString("\n| input | in | type | |\n|---|---|---|---|\n")
		for _, f := range o.Input.Fields {
			if !f.Prepared {
				fmt.Fprintf(b, "| `%s`%s | %s | %s | %s |\n", f.Name, required(f), place(o, f), cell(kind(f)), cell(f.Doc))
			}
		}
	}

	if raw, err := op.Marshal(o.Result); err == nil && !o.IsRaw && len(o.Output.Fields) > 0 {
		fmt.Fprintf(b, "\n```json\n%s\n```\n", raw)
	}
}

// success returns the status of success: the declared one, or the one that follows from the
// output.
func success(o *op.Operation) string {
	switch {
	case o.Status != 0:
		return strconv.Itoa(o.Status)
	case len(o.Output.Fields) == 0 && !o.IsRaw:
		return "204"
	case op.Creates(o):
		return "200, or 201 if the object was created"
	}
	return "200"
}

func required(f *op.Field) string {
	if f.Required {
		return " *"
	}
	return ""
}

// place returns where HTTP sends a member of the input.
func place(o *op.Operation, f *op.Field) string {
	switch {
	case f.Path:
		return "path"
	case f.Query || o.Method == http.MethodGet:
		return "query"
	}
	return "body"
}

var forms = map[op.Form]string{
	op.FormObject: "object", op.FormString: "string", op.FormInteger: "integer", op.FormBoolean: "boolean",
	op.FormArray: "array", op.FormMap: "object", op.FormJSON: "JSON object", op.FormAny: "any",
}

// kind describes the type of a member with its limits.
func kind(f *op.Field) string {
	words := []string{forms[f.Form]}
	if f.Format != "" {
		words[0] = f.Format
	}
	switch {
	case len(f.Enum) > 0:
		words = append(words, strings.Join(f.Enum, ", "))
	case len(f.Prefixes) > 0:
		words = append(words, strings.Join(f.Prefixes, " or "))
	}
	if f.Patch {
		words = append(words, "null clears it")
	}
	unit := map[op.Form]string{op.FormString: " characters", op.FormArray: " items", op.FormJSON: " bytes"}[f.Form]
	if f.Min > 0 {
		words = append(words, fmt.Sprintf("at least %d%s", f.Min, unit))
	}
	if f.Max > 0 {
		words = append(words, fmt.Sprintf("at most %d%s", f.Max, unit))
	}
	return strings.Join(words, "; ")
}

func code(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return "`" + strings.Join(words, "`, `") + "`"
}

// cell escapes a text for a table.
func cell(text string) string { return strings.ReplaceAll(text, "|", `\|`) }

// faults returns the reference page of all problem codes.
func faults() string {
	var b strings.Builder
	b.WriteString(generated)
	b.WriteString("# Faults\n\nEvery error has one of these codes, which is the field `code` of the problem document over HTTP. *exit* is the exit status of the\n" +
		"command line, and *again* means that the same call can succeed later.\n\n| code | HTTP | exit | again | what to do |\n|---|---|---|---|---|\n")
	for _, i := range fault.All() {
		status := strconv.Itoa(i.Status)
		if i.Also != 0 {
			status += ", " + strconv.Itoa(i.Also)
		}
		again := ""
		if i.Retryable {
			again = "yes"
		}
		fmt.Fprintf(&b, "| `%s` | %s | %d | %s | %s |\n", i.Code, status, i.Exit, again, cell(i.Next))
	}
	return b.String()
}

package sample

import (
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// Word returns a wire name in the spelling of the command line.
func Word(name string) string {
	if name == "all" { // the flag --all fetches all pages
		return "all-owners"
	}
	return strings.ReplaceAll(name, "_", "-")
}

// Verb returns the verb of an operation's command.
func Verb(o *op.Operation) string {
	if o.Feed != nil {
		return "tail"
	}
	return Word(o.Verb)
}

// withFiles has the examples of the operations whose commands take a file as an argument, in place of fields of the input.
var withFiles = map[string]string{
	"connector.accept": "weir connector accept beta.invite --org beta",
	"connector.repin":  "weir connector repin con_01890a5d0c1e7000a000000000000070 identity.json --words 'six words that you were told'",
	"listing.publish":  "weir listing publish check-total --visibility public",
	"object.parse":     "weir object parse customers.csv --type customer",
	"plugin.install":   "weir plugin install check-total --grant-all",
}

// Line returns the command line that runs an operation's example, for help texts and the
// reference.
func Line(o *op.Operation) string {
	if line, ok := withFiles[o.Name]; ok {
		return line
	}
	words := []string{"weir", Word(o.Noun), Verb(o)}
	raw, err := op.Marshal(o.Example)
	if err != nil {
		return strings.Join(words, " ") // the example cannot be encoded
	}
	example, f := canon.Parse(raw)
	if f != nil {
		return strings.Join(words, " ")
	}
	var flags []string
	for _, field := range o.Input.Fields {
		value, given := example.Get(field.Name)
		switch {
		case !given || field.Prepared:
		case field.Path:
			words = append(words, Quote(plain(value)))
		case field.Patch && value.Kind == canon.Null:
			flags = append(flags, "--clear-"+Word(field.Name))
		case field.Secret && !field.Personal:
			flags = append(flags, "--"+Word(field.Name), "@"+field.Name+".txt")
		case field.Form == op.FormBoolean:
			if value.Bool {
				flags = append(flags, "--"+Word(field.Name))
			}
		case field.Form == op.FormAny:
			flags = append(flags, "--"+Word(field.Name), Quote(string(value.Append(nil))))
		case field.Form == op.FormArray:
			for _, e := range value.Elems {
				flags = append(flags, "--"+Word(field.Name), Quote(plain(e)))
			}
		default:
			flags = append(flags, "--"+Word(field.Name), Quote(plain(value)))
		}
	}
	return strings.Join(append(words, flags...), " ")
}

func plain(v canon.Value) string {
	if v.Kind == canon.String {
		return v.Text
	}
	return string(v.Append(nil))
}

// Quote quotes a text as one word of a POSIX shell.
func Quote(text string) string {
	safe := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("_-.:/@,+=", r)
	}
	if text != "" && strings.IndexFunc(text, func(r rune) bool { return !safe(r) }) < 0 {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

package mcp

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Limits of find_operations: the characters of a query, the operations in a result, and the best matches whose missing
// permission scopes it names.
const (
	maxQuery   = 200
	maxFound   = 10
	maxMissing = 3
)

// found is an operation in the result of find_operations.
type found struct {
	Name        string  `json:"operation"`
	Tool        string  `json:"tool"`
	Description string  `json:"description"`
	Schema      *schema `json:"input_schema"`
	Example     any     `json:"example"`
}

// findOperations returns the operations that match a query best, among those that the caller can use.
func findOperations(r *request, in invocation) (object, error) {
	query := textOf(in.extra, "query")
	if utf8.RuneCountInString(query) > maxQuery {
		return nil, fault.Invalid("/query", "is too long; use a few words")
	}
	wanted, scores := stems(query), map[*op.Operation]int{}
	var matches []*op.Operation
	var nouns []string
	unscoped := r.caller.WithoutScopes()
	for _, o := range r.server.config.Catalog.Operations() {
		if r.available(o) {
			nouns = append(nouns, o.Noun)
		} else if !callable(o) || !r.permits(&unscoped, o) {
			continue
		}
		scores[o] = score(o, wanted)
		if scores[o] > 0 {
			matches = append(matches, o)
		}
	}
	slices.SortStableFunc(matches, func(a, b *op.Operation) int { return cmp.Compare(scores[b], scores[a]) })
	var missing []string
	for _, o := range matches[:min(len(matches), maxMissing)] {
		if !r.available(o) {
			missing = append(missing, o.Name)
		}
	}
	matches = slices.DeleteFunc(matches, func(o *op.Operation) bool { return !r.available(o) })
	items, size := []found{}, 0
	for _, o := range matches[:min(len(matches), maxFound)] {
		item := found{o.Name, genericTool(o), strings.TrimSpace(o.Summary + " " + o.Doc), objectSchema(o.Input.Fields), o.Example}
		size += len(encode(item))
		if size > maxResult-reserve {
			break
		}
		items = append(items, item)
	}
	out := object{"operations": encode(items)}
	if len(missing) > 0 {
		out["missing_scopes"] = encode(missing)
		out["note"] = encode("The operations in missing_scopes match too, but your credential lacks the permission scopes of these names. Ask your user for them.")
	}
	if len(items) == 0 {
		out["hint"] = encode("No operation that you can use matches. Try one of: " + strings.Join(slices.Compact(nouns), ", ") + ".")
	}
	return out, nil
}

// score weighs the wanted words by their place: name, summary or description. The verb of the summary, and a name
// without other words, count more.
func score(o *op.Operation, wanted []string) (sum int) {
	name, summary, doc := stems(o.Name), stems(o.Summary), stems(o.Doc)
	for _, word := range wanted {
		switch {
		case slices.Contains(name, word):
			sum += 6
		case slices.Contains(summary, word):
			sum += 4
		case slices.Contains(doc, word):
			sum++
		}
	}
	if verb, _, _ := strings.Cut(o.Summary, " "); slices.ContainsFunc(stems(verb), func(word string) bool { return slices.Contains(wanted, word) }) {
		sum += 3
	}
	if !slices.ContainsFunc(name, func(word string) bool { return !slices.Contains(wanted, word) }) {
		sum += 6
	}
	return sum
}

var stopWords = strings.Fields("a all an and are by for from how i in is it its me my of on or that the this to with you your")

// stems returns the distinct words of a text without their endings, so that share, shared and sharing match.
func stems(text string) (words []string) {
	for word := range strings.FieldsFuncSeq(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) }) {
		if slices.Contains(stopWords, word) {
			continue
		}
		for _, ending := range [...]string{"s", "ing", "ed", "e", "i", "y"} {
			if stem, ok := strings.CutSuffix(word, ending); ok && len(stem) >= 3 {
				word = stem
			}
		}
		words = append(words, word)
	}
	slices.Sort(words)
	return slices.Compact(words)
}

package fault

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// The declared reasons. They change only while packages are initialized.
var (
	sentences = map[string]string{}
	formats   []string
)

// Reason declares a reason that results of commands can contain, and returns its code. Call it at
// package level. The code, such as "share-revoked", is stored and must never change; callers see the
// sentence, which may. The code of an older reason is its released text. If that is a format, the
// sentence has a %s for each of its verbs.
func Reason(code, sentence string) string {
	if _, declared := sentences[code]; declared {
		panic("fault: reason declared twice: " + code)
	}
	sentences[code] = sentence
	if strings.Contains(code, "%") {
		formats = append(formats, code)
	}
	return code
}

// Explain returns the sentence of a declared reason, and any other text unchanged. Use it only for
// replies: the result depends on the release, so handlers of commands must not store it.
func Explain(stored string) string {
	if sentence, ok := sentences[stored]; ok {
		return sentence
	}
	for _, format := range formats {
		if args, ok := arguments(format, stored); ok {
			return fmt.Sprintf(sentences[format], args...)
		}
	}
	return stored
}

// arguments returns the arguments with which a format produces a text, if it can, and replaces codes by their sentences.
// It matches no format in an argument, since callers could nest these without limit. The verbs have one letter.
func arguments(format, text string) (args []any, ok bool) {
	prefix, rest, _ := strings.Cut(format, "%")
	if text, ok = strings.CutPrefix(text, prefix); !ok {
		return nil, false
	}
	for part := range strings.SplitSeq(rest, "%") {
		arg, after := text, ""
		if literal := part[1:]; literal != "" {
			if arg, after, ok = strings.Cut(text, literal); !ok {
				return nil, false
			}
		}
		args, text = append(args, cmp.Or(sentences[arg], arg)), after
	}
	return args, text == ""
}

// Explained returns a copy of f with Explain applied to its details, or f itself if none changes.
func (f *Fault) Explained() *Fault {
	shown := *f
	shown.Detail, shown.Items = Explain(f.Detail), slices.Clone(f.Items)
	for i, item := range f.Items {
		shown.Items[i].Detail = Explain(item.Detail)
		shown.Detail = strings.Replace(shown.Detail, item.Detail, shown.Items[i].Detail, 1)
	}
	if shown.Detail == f.Detail && slices.Equal(shown.Items, f.Items) {
		return f
	}
	return &shown
}

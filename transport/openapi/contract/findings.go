package contract

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Findings returns a sorted list of mistakes in a document.
func (d *Document) Findings() []string {
	var all []string
	ids := map[string]string{}
	for _, o := range d.operations {
		at := o.method + " " + o.path
		find := func(format string, a ...any) { all = append(all, at+": "+fmt.Sprintf(format, a...)) }
		if other := ids[o.ID]; o.ID == "" || other != "" {
			find("the operationId %q is missing or also used by %q", o.ID, other)
		}
		ids[o.ID] = at
		if o.method != "GET" && o.method != "HEAD" && o.Kind != "query" && o.Security != nil && len(*o.Security) == 0 {
			find("changes state but has no Idempotency-Key parameter")
		}
		for status, answer := range o.Responses {
			if empty := status == "204" || strings.HasPrefix(status, "3"); empty && len(answer.Content) > 0 {
				find("response %s must not have content", status)
			}
			if status == "429" && answer.Headers["Retry-After"] == nil {
				find("response 429 lacks the header Retry-After")
			}
		}
		if o.method == "GET" && d.unboundedList(o) && !slices.ContainsFunc(o.Parameters, func(p parameter) bool { return p.Name == "cursor" }) {
			find("returns an unbounded list but has no cursor parameter")
		}
	}
	for i, a := range d.operations {
		for _, b := range d.operations[i+1:] {
			if a.method == b.method && a.path != b.path && ambiguous(a, b) {
				all = append(all, fmt.Sprintf("%s %s: ambiguous with %s", a.method, min(a.path, b.path), max(a.path, b.path)))
			}
		}
	}
	slices.Sort(all)
	return all
}

// unboundedList reports whether a response is a list that grows with the stored data. Lists
// with a maximum length or a truncation flag, and paths to a root, are bounded.
func (d *Document) unboundedList(o *operation) bool {
	s := o.Responses["200"].Content["application/json"].Schema
	if s != nil && s.Ref != "" {
		s = d.schemas[s.name()]
	}
	up := slices.Contains([]string{"path", "ancestors", "chain"}, o.path[strings.LastIndex(o.path, "/")+1:])
	return s != nil && s.Properties["items"] != nil && s.Properties["items"].MaxItems == nil && s.Properties["truncated"] == nil && !up
}

// ambiguous reports whether one request can match both paths. A fixed segment may stand beside
// a parameter that cannot have its value.
func ambiguous(a, b *operation) bool {
	left, right := strings.Split(a.path, "/"), strings.Split(b.path, "/")
	if len(left) != len(right) {
		return false
	}
	for i := range left {
		free := [2]bool{strings.HasPrefix(left[i], "{"), strings.HasPrefix(right[i], "{")}
		switch {
		case free[0] && !free[1] && !a.takes(left[i], right[i]), free[1] && !free[0] && !b.takes(right[i], left[i]):
			return false
		case !free[0] && !free[1] && left[i] != right[i]:
			return false
		}
	}
	return true
}

// takes reports whether a path parameter can have a value.
func (o *operation) takes(segment, word string) bool {
	for _, p := range o.Parameters {
		if p.In != "path" || "{"+p.Name+"}" != segment || p.Schema == nil {
			continue
		}
		if p.Schema.Enum != nil && !slices.Contains(p.Schema.Enum, any(word)) {
			return false
		}
		if _, err := strconv.Atoi(word); p.Schema.Type == "integer" && err != nil {
			return false
		}
		pattern, err := regexp.Compile(p.Schema.Pattern)
		return err != nil || pattern.MatchString(word)
	}
	return true
}

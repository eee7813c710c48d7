package schema

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/server/schema/ecma"
)

// maxDepth limits the subschemas that are applied within each other, and so the stack.
const maxDepth = 4096

// stepsPerYield is the number of steps after which an evaluation lets other calls compute.
const stepsPerYield = 8192

// check evaluates one keyword, or several that depend on each other. It marks the members or items that it evaluates.
type check func(e *evaluation, v *canon.Value, seen marks) bool

// marks has an element for each member or item of a value. It is nil unless a keyword for unevaluated ones needs it.
type marks []bool

func (m marks) set(i int) {
	if m != nil {
		m[i] = true
	}
}

// evaluation is the state of one validation. It ends early by a panic with stop.
type evaluation struct {
	left, depth int
	formats     bool
	// turn yields when left falls below yieldAt, which is never negative. It may be nil.
	turn    op.Turn
	yieldAt int
	// quiet is set while only the verdict of a subschema matters.
	quiet  bool
	errors []fault.Item
	root   string
	path   []segment
	// scope has the applied nodes whose resources have dynamic anchors, the outermost first.
	scope []*node
	key   []byte
	matcher
	backtracker ecma.Matcher
}

type stop struct{}

// segment is a step into the data: to an item, or to a member if index is negative.
type segment struct {
	index int
	name  string
	// declared is set if the schema contains the name.
	declared bool
	// keyword takes the step.
	keyword string
}

var evaluations = sync.Pool{New: func() any { return &evaluation{} }}

// evaluate returns the violations of a value and the steps that it took, which exceed the limit if it ended before the verdict.
func evaluate(n *node, v *canon.Value, root string, formats bool, limit int, turn op.Turn) (errors []fault.Item, steps int) {
	e := evaluations.Get().(*evaluation)
	*e = evaluation{left: limit, formats: formats, root: root, path: e.path[:0], scope: e.scope[:0], key: e.key, matcher: e.matcher}
	e.turn, e.yieldAt = turn, max(limit-stepsPerYield, 0)
	defer func() {
		if p := recover(); p != nil && p != (stop{}) {
			panic(p)
		}
		errors, steps = e.errors, limit-e.left
		e.turn, e.backtracker = nil, ecma.Matcher{} // the pool must not keep the call or a large stack in memory
		evaluations.Put(e)
	}()
	e.checkExponents(v)
	if len(e.errors) == 0 {
		e.apply(n, v, nil)
	}
	return nil, 0
}

func (e *evaluation) spend(steps int) {
	e.left -= steps
	if e.left < e.yieldAt {
		e.yield()
	}
}

// yield ends the evaluation if it has no steps left, and otherwise lets other calls compute.
func (e *evaluation) yield() {
	if e.left < 0 {
		e.left = -1
		panic(stop{})
	}
	e.yieldAt = max(e.left-stepsPerYield, 0)
	if e.turn != nil {
		e.turn.Yield()
	}
}

// checkExponents reports the numbers that no keyword could compare.
func (e *evaluation) checkExponents(v *canon.Value) {
	e.spend(1)
	if v.Kind == canon.Number && !exponentFits(v.Text) {
		e.fail("exponent", "must have an exponent between -400 and 400")
	}
	for i := range v.Elems {
		e.enter(segment{index: i})
		e.checkExponents(&v.Elems[i])
		e.leave()
	}
	for i := range v.Members {
		e.enter(segment{index: -1, name: v.Members[i].Name})
		e.checkExponents(&v.Members[i].Value)
		e.leave()
	}
}

// apply reports whether a value satisfies a node. It also marks in seen what a failing node has evaluated.
func (e *evaluation) apply(n *node, v *canon.Value, seen marks) bool {
	e.spend(1 + len(n.checks))
	e.depth++
	if e.depth > maxDepth {
		e.spend(e.left + 1)
	}
	scopes, own := len(e.scope), seen
	if n.dynamic != nil {
		e.scope = append(e.scope, n)
	}
	if n.tracks {
		own = e.newMarks(v)
	}
	ok := true
	for _, c := range n.checks {
		if ok = c(e, v, own) && ok; !ok && e.quiet {
			break
		}
	}
	if n.tracks {
		merge(seen, own)
	}
	e.depth, e.scope = e.depth-1, e.scope[:scopes]
	return ok
}

// matches is apply for a node that may fail: it reports nothing, and marks only after a success.
func (e *evaluation) matches(n *node, v *canon.Value, seen marks) bool {
	var own marks
	if seen != nil {
		own = e.newMarks(v)
	}
	quiet := e.quiet
	e.quiet = true
	ok := e.apply(n, v, own)
	e.quiet = quiet
	if ok {
		merge(seen, own)
	}
	return ok
}

// applyAt applies a node to a member or an item.
func (e *evaluation) applyAt(keyword string, n *node, v *canon.Value, at segment) bool {
	at.keyword = keyword
	e.enter(at)
	ok := e.apply(n, v, nil)
	e.leave()
	return ok
}

func (e *evaluation) enter(at segment) { e.path = append(e.path, at) }
func (e *evaluation) leave()           { e.path = e.path[:len(e.path)-1] }

func (e *evaluation) newMarks(v *canon.Value) marks {
	n := len(v.Members) + len(v.Elems)
	e.spend(1 + n/8)
	return make(marks, n)
}

func merge(into, from marks) {
	for i := range into {
		into[i] = into[i] || from[i]
	}
}

// fail reports a violation at the current value, and returns false. The expectation must come from the schema alone.
func (e *evaluation) fail(keyword, expectation string) bool {
	if e.quiet {
		return false
	}
	if keyword == "false" && len(e.path) > 0 { // the schema false has no keyword of its own
		keyword = e.path[len(e.path)-1].keyword
	}
	item := fault.Item{Pointer: e.pointer(), Code: keyword, Detail: expectation}
	if !slices.Contains(e.errors, item) {
		e.errors = append(e.errors, item)
	}
	if len(e.errors) == contract.MaxErrors {
		panic(stop{})
	}
	e.spend(20 + 2*len(item.Pointer))
	return false
}

func (e *evaluation) pointer() string {
	var b strings.Builder
	b.WriteString(e.root)
	for _, at := range e.path {
		b.WriteByte('/')
		switch {
		case at.index >= 0:
			b.WriteString(strconv.Itoa(at.index))
		case at.declared || isFieldName(at.name):
			b.WriteString(canon.Pointer(at.name))
		default:
			b.WriteByte('?')
		}
	}
	return b.String()
}

// isFieldName reports whether a text looks like the name of a field. Other names, such as addresses, IDs and tokens, are data.
func isFieldName(name string) bool {
	if name == "" || len(name) > 32 {
		return false
	}
	digits := 0
	for _, r := range name {
		if unicode.IsDigit(r) {
			digits++
		} else if !unicode.IsLetter(r) && !strings.ContainsRune("_-$ ", r) {
			return false
		}
	}
	return digits <= 3
}

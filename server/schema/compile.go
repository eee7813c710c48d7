package schema

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/server/schema/ecma"
)

// node is a compiled subschema.
type node struct {
	checks []check
	// types are the names in the keyword type, if there is one. ref is the target of $ref.
	types []string
	ref   *node
	// dynamic maps the dynamic anchors of the node's resource to their subschemas.
	dynamic map[*node]*node
	// tracks is set if the node has a keyword for unevaluated members or items.
	tracks bool
}

// subschema is a node while it is compiled.
type subschema struct {
	*compiler
	*node
	value *canon.Value
	// at is the JSON Pointer for errors.
	at       string
	resource *resource
}

// compiler compiles one schema and the meta-schemas that it refers to. It refuses a schema by a panic with a fault.
type compiler struct {
	edition *edition
	steps   int
	// turn yields when steps reaches yieldAt. It may be nil.
	turn       op.Turn
	yieldAt    int
	metaSchema *node
	// all has the subschemas in the order in which they were found; own counts those outside of meta-schemas.
	all       []*subschema
	own       int
	nodes     map[*canon.Value]*node
	sources   map[*node]*subschema
	resources map[string]*resource
	// anchors has a node without checks for each name of a dynamic anchor.
	anchors map[string]*node
	// inPlace lists the nodes that a node can apply to the same value.
	inPlace  map[*node][]*node
	patterns map[string]*pattern
	parser   ecma.Parser
	// automatonSteps is the part of steps that was spent on expanding patterns.
	automatonSteps int
}

func newCompiler(e *edition, turn op.Turn) *compiler {
	c := &compiler{
		edition: e, turn: turn,
		nodes: map[*canon.Value]*node{}, sources: map[*node]*subschema{}, resources: map[string]*resource{},
		anchors: map[string]*node{}, inPlace: map[*node][]*node{}, patterns: map[string]*pattern{},
	}
	c.parser.Spend = c.spend
	return c
}

func compile(schema contract.Schema, turn op.Turn) (_ compiled, f *fault.Fault) {
	c := newCompiler(editionOf(schema), turn)
	if len(schema.Text) > c.edition.maxBytes {
		return compiled{}, fault.InvalidAs("/schema", "too-long", fmt.Sprintf("must have at most %d KiB%s", c.edition.maxBytes>>10, c.edition.hint))
	}
	c.spend(100 + 2*len(schema.Text))
	document, f := c.edition.parse(schema.Text)
	if f != nil {
		return compiled{}, f
	}
	defer func() {
		if p := recover(); p != nil {
			var refused bool
			if f, refused = p.(*fault.Fault); !refused {
				panic(p)
			}
		}
	}()
	dialect := draft2020
	if named := member(&document, "$schema"); named != nil {
		dialect = cmp.Or(c.edition.dialects[metaName(named.Text)], dialect)
	}
	c.metaSchema = metaSchemas()[dialect]
	root := c.add(&document, "/schema", c.addResource(rootURI, &document, dialect))
	c.compileAll()
	states := map[*node]int{}
	for _, s := range c.all {
		c.refuseCycles(s.node, s.at, states)
	}

	return compiled{root, c.steps, c.compileDefaults(root)}, nil
}

func refuse(at, code, format string, args ...any) {
	panic(fault.InvalidAs(at, code, fmt.Sprintf(format, args...)))
}

func (c *compiler) spend(steps int) {
	c.steps += steps
	if c.steps > c.edition.maxSteps {
		panic(fault.New(fault.EvaluationLimit, "compiling the schema takes too many steps; use fewer or simpler patterns and references"))
	}
	if c.turn != nil && c.steps >= c.yieldAt {
		c.yieldAt = c.steps + stepsPerYield
		c.turn.Yield()
	}
}

// add indexes a schema of the caller, and validates it against the meta-schema of its dialect.
func (c *compiler) add(v *canon.Value, at string, r *resource) *node {
	n := c.index(v, at, r)
	errors, steps := evaluate(c.metaSchema, v, at, false, c.edition.maxSteps-c.steps, c.turn)
	if len(errors) > 0 {
		f := fault.New(fault.ValidationFailed, "the schema is not a valid JSON Schema: %s %s", errors[0].Pointer, errors[0].Detail)
		f.Items = errors
		panic(f)
	}
	c.spend(steps)
	return n
}

// index gives a schema and its subschemas their nodes, and registers their identifiers.
func (c *compiler) index(v *canon.Value, at string, r *resource) *node {
	if n := c.nodes[v]; n != nil {
		return n
	}
	if !r.meta {
		c.own++
		if c.own > c.edition.maxSubschemas {
			refuse("/schema", "too-many", "must have at most %d subschemas%s", c.edition.maxSubschemas, c.edition.hint)
		}
	}
	c.spend(40 + len(at)/16)
	s := &subschema{compiler: c, node: &node{}, value: v, at: at, resource: r}
	c.all, c.nodes[v], c.sources[s.node] = append(c.all, s), s.node, s
	s.identify()
	for i := range v.Members {
		keyword, held := v.Members[i].Name, &v.Members[i].Value
		switch {
		case slices.Contains(r.dialect.named, keyword):
			for j := range held.Members {
				if m := &held.Members[j]; m.Value.Kind != canon.Array { // dependencies also has lists of names
					c.index(&m.Value, at+"/"+keyword+"/"+canon.Pointer(m.Name), s.resource)
				}
			}
		case !slices.Contains(r.dialect.direct, keyword):
		case held.Kind == canon.Array:
			for j := range held.Elems {
				c.index(&held.Elems[j], at+"/"+keyword+"/"+strconv.Itoa(j), s.resource)
			}
		default:
			c.index(held, at+"/"+keyword, s.resource)
		}
	}
	return s.node
}

// compileAll compiles the indexed subschemas, and those that their references add.
func (c *compiler) compileAll() {
	for i := 0; i < len(c.all); i++ {
		s := c.all[i]
		if s.value.Kind == canon.Bool && !s.value.Bool {
			s.require("false", "is not allowed", func(*evaluation, *canon.Value) bool { return false })
		}
		s.references()
		if s.isOnlyRef() {
			continue
		}
		s.values()
		s.numbers()
		s.texts()
		s.objects()
		s.arrays()
		s.combinations()
		s.unevaluated()
	}
	for _, s := range c.all {
		s.dynamic = s.resource.dynamic
	}
}

// isOnlyRef reports whether the subschema is a reference of draft-07 or earlier, which ignores the keywords beside it.
func (s *subschema) isOnlyRef() bool {
	return s.resource.dialect != draft2020 && s.keyword("$ref") != nil
}

// refuseCycles refuses the schema if applying a node can lead to applying it to the same value again.
func (c *compiler) refuseCycles(n *node, at string, states map[*node]int) {
	const open, done = 1, 2
	if s := c.sources[n]; s != nil && !s.resource.meta {
		at = s.at
	}
	switch states[n] {
	case open:
		refuse(at, "cycle", "refers to itself without stepping into the data; put the reference below properties or items")
	case done:
		return
	}
	states[n] = open
	for _, next := range c.inPlace[n] {
		c.refuseCycles(next, at, states)
	}
	states[n] = done
}

// keyword returns the value of a keyword, or nil. It ignores the keywords that the dialect lacks.
func (s *subschema) keyword(name string) *canon.Value {
	v := member(s.value, name)
	if v == nil || slices.Contains(s.resource.dialect.lacks, name) {
		return nil
	}
	return v
}

// children returns the nodes of a list of subschemas, which may be nil.
func (s *subschema) children(list *canon.Value) (nodes []*node) {
	for i := 0; list != nil && i < len(list.Elems); i++ {
		nodes = append(nodes, s.nodes[&list.Elems[i]])
	}
	return nodes
}

// appliesInPlace notes subschemas that apply to the same value as s, and returns them.
func (s *subschema) appliesInPlace(nodes ...*node) []*node {
	s.inPlace[s.node] = append(s.inPlace[s.node], nodes...)
	return nodes
}

// addCheck appends a check. It must not refer to s, which would keep the whole compiler in memory.
func (s *subschema) addCheck(c check) {
	s.spend(30)
	s.checks = append(s.checks, c)
}

// require adds a check that reports the keyword and its expectation unless a condition holds.
func (s *subschema) require(keyword, expectation string, holds func(e *evaluation, v *canon.Value) bool) {
	s.addCheck(func(e *evaluation, v *canon.Value, _ marks) bool { return holds(e, v) || e.fail(keyword, expectation) })
}

// member returns a member of an object, or nil. Its address identifies it within the document.
func member(object *canon.Value, name string) *canon.Value {
	for i := range object.Members {
		if object.Members[i].Name == name {
			return &object.Members[i].Value
		}
	}
	return nil
}

// members returns the members of an object, which may be nil.
func members(object *canon.Value) []canon.Member {
	if object == nil {
		return nil
	}
	return object.Members
}

// excerpt returns a value of the schema as JSON, cut to a length that suits a message.
func excerpt(v *canon.Value) string {
	const limit = 200
	text := v.Append(nil)
	if len(text) <= limit {
		return string(text)
	}
	return strings.ToValidUTF8(string(text[:limit]), "") + "…"
}

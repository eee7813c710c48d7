package datatypes

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
)

// node is a JSON value in a schema, with its members in written order. Its methods accept nil for an absent value.
type node struct {
	id int
	// token is the value of a scalar, or the opening delimiter of an object or an array.
	token json.Token
	// names is nil for an array. Otherwise it has the name of each child.
	names    []string
	children []*node
	byName   map[string]*node
	parent   *node
	// name is the name under which the parent has the node.
	name string
	// referenced is the target of the $ref of a schema, or nil unless it is in the same document.
	referenced *node
}

// parse returns the root of a JSON text.
func parse(text []byte) (*node, error) {
	if !json.Valid(text) {
		return nil, errors.New("check its syntax")
	}

	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()

	return readNode(decoder, nil, "")
}

func readNode(decoder *json.Decoder, parent *node, name string) (*node, error) {
	token, err := decoder.Token()
	n := &node{id: int(decoder.InputOffset()), token: token, parent: parent, name: name}
	if _, opens := token.(json.Delim); !opens {
		return n, err
	}

	n.byName = map[string]*node{}
	for decoder.More() {
		key := strconv.Itoa(len(n.children))
		if n.isObject() {
			if token, err = decoder.Token(); err != nil {
				return nil, err
			}
			key, _ = token.(string)
			n.names = append(n.names, key)
		}

		child, err := readNode(decoder, n, key)
		if err != nil {
			return nil, err
		}
		n.children = append(n.children, child)
		n.byName[key] = child
	}

	_, err = decoder.Token()
	return n, err
}

func (n *node) isObject() bool { return n != nil && n.token == json.Delim('{') }

func (n *node) isArray() bool { return n != nil && n.token == json.Delim('[') }

// isFalse reports whether a schema accepts no value. Generators such as Zod's write that as {"not": {}}.
func (n *node) isFalse() bool {
	if not := n.get("not"); not != nil {
		return not.token == true || (not.isObject() && not.children == nil)
	}
	return n != nil && n.token == false
}

// get returns a member of an object, or an item of an array by the text of its index.
func (n *node) get(name string) *node {
	if n == nil {
		return nil
	}
	return n.byName[name]
}

// hasAny reports whether an object has one of some members.
func (n *node) hasAny(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return n.get(name) != nil })
}

// all returns the items of an array, or the values of an object.
func (n *node) all() []*node {
	if n == nil {
		return nil
	}
	return n.children
}

// text returns the value of a string, or "".
func (n *node) text() string {
	if n == nil {
		return ""
	}
	text, _ := n.token.(string)
	return text
}

// definitionName returns the name of a schema in $defs, or "".
func (n *node) definitionName() string {
	if n.parent == nil || (n.parent.name != "$defs" && n.parent.name != "definitions") {
		return ""
	}
	return n.name
}

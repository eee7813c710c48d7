package document

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/weir-store/weir/core/canon"
)

// maxFlow is the length of the longest list or object that Format writes on one line, as JSON.
const maxFlow = 72

// formerBooleans are texts for Parse, but Booleans for the parsers of YAML 1.1.
var formerBooleans = []string{"y", "n", "yes", "no", "on", "off"}

// Format returns a value as YAML, from which Parse reads the same value. Members stay in their order.
func Format(v canon.Value) ([]byte, error) {
	root := nodeOf(v)
	root.Style &^= yaml.FlowStyle

	var text bytes.Buffer
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	if err := encoder.Encode(root); err != nil {
		return nil, err
	}

	err := encoder.Close()

	return text.Bytes(), err
}

func nodeOf(v canon.Value) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode}
	switch v.Kind {
	case canon.Null:
		n.Value = "null"
	case canon.Bool:
		n.Value = strconv.FormatBool(v.Bool)
	case canon.Number:
		n.Value = v.Text
	case canon.String:
		return textNode(v.Text)
	case canon.Array:
		n.Kind = yaml.SequenceNode
		for _, e := range v.Elems {
			n.Content = append(n.Content, nodeOf(e))
		}
	default:
		n.Kind = yaml.MappingNode
		for _, m := range v.Members {
			n.Content = append(n.Content, textNode(m.Name), nodeOf(m.Value))
		}
	}

	isBlock := func(n *yaml.Node) bool {
		return n.Style == yaml.LiteralStyle || (n.Kind == yaml.MappingNode && len(n.Content) > 0)
	}
	if n.Kind != yaml.ScalarNode && v.MinSize() <= maxFlow && !slices.ContainsFunc(n.Content, isBlock) {
		n.Style = yaml.FlowStyle
	}

	return n
}

func textNode(text string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
	isSpecial := func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }

	switch {
	case strings.ContainsFunc(text, isSpecial), number.MatchString(text), text == "<<",
		slices.Contains(formerBooleans, strings.ToLower(text)):
		n.Style = yaml.DoubleQuotedStyle
	case !strings.Contains(text, "\n"):
	case strings.TrimSpace(text) == strings.TrimSuffix(text, "\n") && text != "\n":
		n.Style = yaml.LiteralStyle
	default: // a block would lose the white space at the ends
		n.Style = yaml.DoubleQuotedStyle
	}

	return n
}

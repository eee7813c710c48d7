package template

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/identity/mail"
)

const (
	// listName is the only name whose section repeats.
	listName = "items"
	maxDepth = 16
)

// tag is the text between two pairs of braces.
type tag struct {
	// sigil is the first character, or 0 for a variable.
	sigil byte
	name  string
	// offset is the position of the first brace in the template, and end the position after the last one.
	offset, end int
}

// checker finds the constructs that the library would accept but must not run. The library reports no columns, and does
// not show whether a variable is escaped.
type checker struct {
	template string
	// names is nil if all names are allowed.
	names []string
	open  []tag
	// data contains the tags that name the data of the event.
	data []tag
}

// check returns the first mistake in the template.
func (c *checker) check() error {
	template := c.template
	for at := 0; ; {
		start := strings.Index(template[at:], "{{")
		if start < 0 {
			break
		}
		t := tag{offset: at + start}
		text, _, closed := strings.Cut(template[t.offset+2:], "}}")
		if !closed {
			return c.errorAt(t, "the tag is not closed; add }}")
		}
		t.end = t.offset + len(text) + 4
		at = t.end
		if t.name = strings.TrimSpace(text); t.name != "" && strings.ContainsRune("#^/!{&>=<$", rune(t.name[0])) {
			t.sigil, t.name = t.name[0], strings.TrimSpace(t.name[1:])
		}
		if problem := c.add(t); problem != "" {
			return c.errorAt(t, problem)
		}
		if t.isData() {
			c.data = append(c.data, t)
		}
	}
	if len(c.open) > 0 {
		t := c.open[len(c.open)-1]
		return c.errorAt(t, fmt.Sprintf("the section %.64q is not closed; add {{/%.64s}}", t.name, t.name))
	}
	return nil
}

// add processes the next tag, and returns its problem if it has one.
func (c *checker) add(t tag) string {
	switch t.sigil {
	case '!':
		return ""
	case '{', '&':
		return "unescaped values are not allowed; write {{name}}"
	case '>', '<', '$':
		return "partials are not allowed"
	case '=':
		return "the delimiters cannot be changed"
	case '/':
		return c.closeSection(t)
	}
	switch {
	case t.name == "":
		return "the tag has no name"
	case t.sigil == 0 && t.name == "." && c.inValue():
		return ""
	case t.name == "." || c.names != nil && !slices.Contains(c.names, t.root()):
		return fmt.Sprintf("unknown name %.64q; use %s", t.name, strings.Join(c.names, ", "))
	case t.isData() && !dataPath().MatchString(t.name):
		return "write data and up to 8 names or indexes, separated by dots, as in {{data.items.0.name}}"
	case t.isData() && c.countDataTags() == maxDataTags:
		return fmt.Sprintf("a template can use the data at most %d times", maxDataTags)
	case t.sigil != 0:
		return c.openSection(t)
	case t.name == listName:
		return "items is a list; write {{#items}}{{title}}{{/items}}"
	}
	return ""
}

func (c *checker) openSection(t tag) string {
	switch {
	case len(c.open) == maxDepth:
		return fmt.Sprintf("sections are nested more than %d levels deep", maxDepth)
	case t.isList() && slices.ContainsFunc(c.open, tag.isList):
		return "a section of items cannot contain another one"
	}
	c.open = append(c.open, t)
	return ""
}

func (c *checker) closeSection(t tag) string {
	last := len(c.open) - 1
	switch {
	case last < 0:
		return fmt.Sprintf("the section %.64q is not open", t.name)
	case c.open[last].name != t.name:
		return fmt.Sprintf("the section %.64q must be closed first", c.open[last].name)
	}
	c.open = c.open[:last]
	return ""
}

// inValue reports whether the innermost section belongs to a single value, which {{.}} then stands for.
func (c *checker) inValue() bool {
	last := len(c.open) - 1
	return last >= 0 && c.open[last].sigil == '#' && !c.open[last].isList()
}

func (c *checker) countDataTags() (n int) {
	for _, t := range c.data {
		if t.sigil != '/' {
			n++
		}
	}
	return n
}

// root returns the name without the path into the data.
func (t tag) root() string {
	if t.isData() {
		return mail.DataName
	}
	return t.name
}

func (t tag) isData() bool { return t.sigil != '!' && strings.HasPrefix(t.name+".", mail.DataName+".") }

func (t tag) isList() bool { return t.sigil == '#' && t.name == listName }

func (c *checker) errorAt(t tag, problem string) error {
	return fmt.Errorf("%s: %s", mail.Position(c.template[:t.offset]), problem)
}

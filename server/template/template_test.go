package template_test

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/server/template"
)

var (
	renderer mail.Renderer = template.Renderer{}
	names                  = append(mail.EventNames(), "title", "body", "items", mail.DataName)
)

var mistakes = map[string]string{
	"{{nope}}":                       `line 1, column 1: unknown name "nope"; use event_type`,
	"ä\r\nöü {{ Title }}":            `line 2, column 4: unknown name "Title"`,
	"{{title.length}}":               "unknown name",
	"{{#nope}}{{/nope}}":             "unknown name",
	"{{.}}":                          "unknown name",
	"{{#items}}{{.}}{{/items}}":      "column 11: unknown name",
	"a {{{title}}}":                  "column 3: unescaped",
	"{{ {title} }}":                  "unescaped",
	"{{& title}}":                    "unescaped",
	"{{> footer}}":                   "partials",
	"{{=<% %>=}}<%& title%>":         "delimiters",
	"{{}}":                           "no name",
	"{{title":                        "the tag is not closed",
	"\n {{#more}}x":                  `line 2, column 2: the section "more" is not closed`,
	"{{/more}}":                      "is not open",
	"{{#more}}{{#link}}{{/more}}":    `column 19: the section "link" must be closed first`,
	"{{data.}}":                      "separated by dots",
	"{{data..a}}":                    "separated by dots",
	"{{database}}":                   "unknown name",
	strings.Repeat("{{data.a}}", 33): "at most 32 times",
	"{{items}}":                      "is a list",

	"{{#items}}{{#more}}{{#items}}{{/items}}{{/more}}{{/items}}": "column 20: a section of items",
	strings.Repeat("{{#more}}", 17):                              "more than 16 levels",
}

func TestCheck(t *testing.T) {
	for text, want := range mistakes {
		f := renderer.Check("body", text, names)
		if f == nil || f.Code != fault.ValidationFailed || !strings.Contains(f.Detail, want) {
			t.Errorf("%q: got %v, want %q", text, f, want)
		}
	}
}

func TestRender(t *testing.T) {
	values := &mail.Values{Title: `<b>"Zoë" & {{body}}`, Body: "ääää", Items: []mail.Values{{Title: "a", More: 2}, {Title: "b"}}}
	for _, c := range []struct {
		template, want string
		limit          int
	}{
		{"{{ title }}{{! a comment }}", values.Title, 100},
		{"{{more}}{{#more}} more{{/more}}{{^link}}, no link{{/link}}", "0, no link", 100},
		{"{{#items}}\r\n{{title}}{{#more}}+{{.}}{{/more}}{{body}}\r\n{{/items}}\r\n", "a+2\r\nb\r\n", 100},
		{"{{body}}", "ääää", 4},
		{"{{body}}!", "äää…", 4},
	} {
		if got, err := renderer.Text(c.template, values, c.limit); got != c.want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", c.template, got, err, c.want)
		}
	}
	if got, err := renderer.Part("<p>{{title}}", values, true, 100); got != "<p>&lt;b&gt;&#34;Zoë&#34; &amp; {{body}}" || err != nil {
		t.Errorf("HTML: got %q, %v", got, err)
	}
	if got, err := renderer.Part("{{body}}", values, false, 6); got != "ä…" || err != nil {
		t.Errorf("6 bytes: got %q, %v", got, err)
	}
	if got, err := renderer.Part("{{{title}}}", values, true, 100); err == nil {
		t.Errorf("a template that was not checked gave %q", got)
	}
}

const data = `{"0":"zero","String":"s","a b":1,"big":12345678901234567890,"customer":{"name":"<Zoë>\n{{time}}"},"items":[{"sku":"x"},{"sku":"y"}],` +
	`"none":null,"off":false,"price":1.10,"tags":[],"zero":0}`

func TestRenderData(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"{{data.big}} {{ data.price }} {{data.zero}} {{data.off}}":                                           "12345678901234567890 1.10 0 false",
		"{{data.customer.name}}":                                                                             "<Zoë>\n{{time}}",
		"{{data.items.1.sku}} {{data.0}} {{data.a b}} {{data.String}}":                                       "y zero 1 s",
		"{{data.none}}{{data.x.y}}{{data.items.2}}{{data.items.-1}}{{data.big.Int64}}":                       "",
		"{{#data.items}}{{.}}{{/data.items}}":                                                                `[{"sku":"x"},{"sku":"y"}]`,
		"{{#data.off}}a{{/data.off}}{{#data.zero}}b{{/data.zero}}{{^data.tags}}c{{/data.tags}}{{! data.x }}": "c",
	} {
		if f := renderer.Check("body", text, names); f != nil {
			t.Errorf("%q: %v", text, f)
		}
		if got, err := renderer.Text(text, &mail.Values{Data: []byte(data)}, 100); got != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
	if f := renderer.Check("text", "{{data.price}}", mail.EventNames()); f == nil {
		t.Error("a template without the name data can use it")
	}
}

// The complete result would have 1.6 GB.
func TestRenderingStopsAtTheLimit(t *testing.T) {
	values := &mail.Values{Items: slices.Repeat([]mail.Values{{Body: strings.Repeat("x", mail.MaxBody)}}, mail.MaxItems)}
	text := "{{#items}}" + strings.Repeat("{{body}}", 8000) + "{{/items}}"
	allocations := testing.AllocsPerRun(1, func() {
		if got, err := renderer.Part(text, values, true, 1<<16); len(got) != 1<<16 || err != nil {
			t.Errorf("got %d bytes, %v", len(got), err)
		}
	})
	if allocations > 100_000 {
		t.Errorf("%v allocations", allocations)
	}
}

// A template that passes the check can be rendered, within the limit and with all values escaped.
func FuzzRender(f *testing.F) {
	for text := range mistakes {
		f.Add(text)
	}
	f.Add("{{#items}}\n {{title}}{{^more}}{{body}}{{/more}}\n{{/items}}{{! x }}{{#title}}{{.}}{{/title}}")
	f.Add("{{#data.items}}{{data.items.0.sku}}{{.}}{{/data.items}}{{data}}")
	const markup = "<\x00>"
	values := &mail.Values{Data: []byte(data), Title: markup, Link: markup, Items: []mail.Values{{Title: markup, Body: markup}, {More: 1}}}
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) || strings.Contains(text, "\x00") || renderer.Check("body", text, names) != nil {
			return
		}
		html, err := renderer.Part(text, values, true, 200)
		if err != nil || len(html) > 200 || !utf8.ValidString(html) || strings.Contains(html, markup) {
			t.Errorf("HTML: %q, %v", html, err)
		}
		plain, err := renderer.Text(text, values, 20)
		if err != nil || utf8.RuneCountInString(plain) > 20 || strings.Contains(plain, "map[") && !strings.Contains(text, "[") {
			t.Errorf("text: %q, %v", plain, err)
		}
	})
}

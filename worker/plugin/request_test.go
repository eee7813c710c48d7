package plugin

import (
	"encoding/json"
	"io"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
)

// filled returns the target and the body of a request with a value for all its secrets.
func filled(t *testing.T, h *HTTPRequest, value string) (target, body string, _ *fault.Fault) {
	t.Helper()
	o, f := h.prepare(t.Context())
	if f != nil {
		return "", "", f
	}
	r, f := o.fill(func(string) string { return value })
	if f != nil {
		return "", "", f
	}
	content, err := io.ReadAll(r.Body)
	if err != nil || r.URL.Host != "a.test" || r.ContentLength != int64(len(content)) {
		t.Fatalf("%v: the host is %s, and the length %d", err, r.URL.Host, r.ContentLength)
	}
	if !r.Close {
		t.Error("the connection of a request with a secret stays open")
	}
	return r.URL.RequestURI(), string(content), nil
}

func TestSecretsAreEscapedForTheirPlace(t *testing.T) {
	t.Parallel()
	const value, escaped, quoted = `1:a/?#&="`, "1%3Aa%2F%3F%23%26%3D%22", `"1:a/?#&=\""`
	inPath := strings.Replace(escaped, "%3A", ":", 1)
	for name, c := range map[string]struct {
		secret             PlacedSecret
		target, body, want string
	}{
		"prefix":          {PlacedSecret{Path: "/bot"}, "/bot/a%2Fb?t={{t}}", "{{t}}", "/bot" + inPath + "/a%2Fb?t={{t}} {{t}}"},
		"whole segment":   {PlacedSecret{Path: "/hooks/*/"}, "/hooks/12/", "", "/hooks/12/" + inPath + " "},
		"new parameter":   {PlacedSecret{Query: "key"}, "/?z=%7e&a=b+c&&", "", "/?z=%7e&a=b+c&&&key=" + escaped + " "},
		"only parameter":  {PlacedSecret{Query: "a[b]"}, "", "", "/?a%5Bb%5D=" + escaped + " "},
		"given parameter": {PlacedSecret{Query: "key"}, "/?z=1&%6bey=old&a=key", "", "/?z=1&%6bey=" + escaped + "&a=key "},
		"form":            {PlacedSecret{Form: "s"}, "/?s=1", "b=%7B%7Bs%7D%7D&s&a=1", "/?s=1 b=%7B%7Bs%7D%7D&s=" + escaped + "&a=1"},
		"member":          {PlacedSecret{JSON: "/a~1b/1/k"}, "/", ` { "n": 1.10, "a\/b": [1e400, {"k" : null }] }`, `/  { "n": 1.10, "a\/b": [1e400, {"k" : ` + quoted + ` }] }`},
		"new member":      {PlacedSecret{JSON: "/k"}, "/", `{"z": 9007199254740993 }`, `/ {"z": 9007199254740993,"k":` + quoted + ` }`},
		"first member":    {PlacedSecret{JSON: "/k"}, "/", `{ }`, `/ {"k":` + quoted + ` }`},
	} {
		target, body, f := filled(t, &HTTPRequest{URL: "https://a.test" + c.target, Body: c.body, Secrets: []PlacedSecret{c.secret}}, value)
		if got := target + " " + body; f != nil || got != c.want {
			t.Errorf("%s: got %s, %v, want %s", name, got, f, c.want)
		}
	}
}

func TestUnclearRequestsAreRefused(t *testing.T) {
	t.Parallel()
	many := map[string]string{}
	for i := range maxPlaceholders + 1 {
		many["X-"+strconv.Itoa(i)] = "{{t}}"
	}
	path, query, form, member := []PlacedSecret{{Path: "/a/"}}, []PlacedSecret{{Query: "k"}}, []PlacedSecret{{Form: "k"}}, []PlacedSecret{{JSON: "/k"}}
	for name, c := range map[string]struct {
		request HTTPRequest
		want    string
	}{
		"many headers":       {HTTPRequest{Headers: many}, "16 placeholders"},
		"many placeholders":  {HTTPRequest{Headers: map[string]string{"X": strings.Repeat("{{t}}", 200_000)}}, "16 placeholders"},
		"long header":        {HTTPRequest{Headers: map[string]string{"X": strings.Repeat("x", maxHeaderBytes)}}, "128 KiB"},
		"two bodies":         {HTTPRequest{Body: "a", BodyBase64: "YQ=="}, "omit one"},
		"invalid base64":     {HTTPRequest{BodyBase64: "a"}, "must be base64"},
		"no place":           {HTTPRequest{Secrets: []PlacedSecret{{}}}, "exactly one"},
		"two places":         {HTTPRequest{Secrets: []PlacedSecret{{Query: "k", Form: "k"}}}, "exactly one"},
		"one place twice":    {HTTPRequest{Secrets: []PlacedSecret{{Query: "k"}, {Query: "k"}}}, "has a secret already"},
		"another path":       {HTTPRequest{URL: "/a/b", Secrets: path}, "start of the path"},
		"dots in the path":   {HTTPRequest{URL: "/a//%2e%2e/b", Secrets: path}, "segments . and .."},
		"dots in the secret": {HTTPRequest{URL: "/a/", Secrets: path}, "segments . and .."},
		"repeated parameter": {HTTPRequest{URL: "/?k=1&%6B=2", Secrets: query}, "more than once"},
		"semicolon":          {HTTPRequest{URL: "/?a=1;k=2", Secrets: query}, "semicolon"},
		"repeated field":     {HTTPRequest{Body: "k&k", Secrets: form}, "more than once"},
		"JSON as a form":     {HTTPRequest{Body: `{"text":"&k=&"}`, Secrets: form}, "is a form"},
		"form as text":       {HTTPRequest{Headers: map[string]string{"content-type": "text/plain"}, Secrets: form}, "Content-Type"},
		"JSON as text":       {HTTPRequest{Body: "{}", Headers: map[string]string{"content-type": "text/plain"}, Secrets: member}, "Content-Type"},
		"repeated member":    {HTTPRequest{Body: `{"k":"","\u006b":""}`, Secrets: member}, "duplicate names"},
		"number":             {HTTPRequest{Body: `{"k":1}`, Secrets: member}, "string or null"},
		"missing parent":     {HTTPRequest{Body: `{}`, Secrets: []PlacedSecret{{JSON: "/a/k"}}}, "string or null"},
		"not a pointer":      {HTTPRequest{Body: `{}`, Secrets: []PlacedSecret{{JSON: "k"}}}, "begin with a slash"},
	} {
		c.request.URL = "https://a.test" + c.request.URL
		if _, _, f := filled(t, &c.request, ".."); f == nil || f.Code != fault.ValidationFailed || !strings.Contains(f.Detail, c.want) {
			t.Errorf("%s: got %v, want %s", name, f, c.want)
		}
	}
}

func FuzzPlace(f *testing.F) {
	f.Add("a=1&k=2", "k", "x&k=y")
	f.Add(` {"a":[1],"k":null}`, "k", `"}`)
	f.Fuzz(func(t *testing.T, body, name, value string) {
		value = strings.ToValidUTF8(value, "")
		if _, got, f := filled(t, &HTTPRequest{URL: "https://a.test", Body: body, Secrets: []PlacedSecret{{Form: name}}}, value); f == nil {
			form, _ := url.ParseQuery(got) // it skips the invalid pairs of the body
			if len(form[name]) != 1 || form.Get(name) != value {
				t.Errorf("the form is %q", got)
			}
		}
		if _, got, f := filled(t, &HTTPRequest{URL: "https://a.test", Body: body, Secrets: []PlacedSecret{{JSON: "/" + name}}}, value); f == nil && !json.Valid([]byte(got)) {
			t.Errorf("the JSON is %q", got)
		}
	})
}

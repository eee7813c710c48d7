package plugin

import (
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/integrations"
)

// place puts the value of a secret into a request or its body, and returns the body. All other bytes stay as they are.
// Its errors are for the program, so they contain nothing of the request.
func place(r *http.Request, body string, p integrations.Place, value string) (_ string, err error) {
	switch p.Kind {
	case integrations.InPath:
		return body, placeInPath(r.URL, p.At, value)
	case integrations.InQuery:
		r.URL.RawQuery, err = placeInPairs(r.URL.RawQuery, p.At, value)
		return body, err
	case integrations.InForm:
		if err := requireMediaType(r.Header, "application/x-www-form-urlencoded", ""); err != nil {
			return "", err
		}
		if strings.ContainsAny(body, `"<`) { // a host that guesses the format could find the field within a text of JSON or XML
			return "", errors.New(`needs a body that is a form; percent-encode its values, including " and <`)
		}
		return placeInPairs(body, p.At, value)
	}
	if err := requireMediaType(r.Header, "application/json", "+json"); err != nil {
		return "", err
	}
	if _, f := canon.ParseLarge([]byte(body)); f != nil {
		return "", errors.New("needs a body that is valid JSON, without duplicate names")
	}
	return placeInJSON(body, strings.Split(p.At[1:], "/"), string(canon.AppendString(nil, value)))
}

// requireMediaType sets a missing Content-Type, and refuses another one, under which the host would divide the body in another way.
func requireMediaType(header http.Header, want, suffix string) error {
	if header.Get("Content-Type") == "" {
		header.Set("Content-Type", want)
	}
	got, _, err := mime.ParseMediaType(header.Get("Content-Type"))
	if err != nil || got != want && (suffix == "" || !strings.HasSuffix(got, suffix)) {
		return fmt.Errorf("needs the Content-Type %s", want)
	}
	return nil
}

// placeInPath appends a value to the segment with which a prefix ends. Telegram needs the colon of its tokens unescaped.
func placeInPath(u *url.URL, prefix, value string) error {
	segments, wanted := strings.Split(u.EscapedPath(), "/"), strings.Split(prefix, "/")
	matches := func(segment, want string) bool {
		return segment == want || want == integrations.AnySegment && segment != ""
	}
	if len(segments) < len(wanted) || !slices.EqualFunc(segments[:len(wanted)], wanted, matches) {
		return errors.New("must be the start of the path in the URL, up to the end of a segment: /bot for /bot/sendMessage")
	}
	segments[len(wanted)-1] += canon.PercentEncode(value, ":")
	escaped := strings.Join(segments, "/")
	path, err := url.PathUnescape(escaped)
	if err != nil || slices.ContainsFunc(strings.Split(path, "/"), func(s string) bool { return s == "." || s == ".." }) {
		return errors.New("needs a path without the segments . and .., also with the secret")
	}
	u.Path, u.RawPath = path, escaped
	return nil
}

// placeInPairs replaces the value of a name in a query or a form, or appends the pair.
func placeInPairs(text, name, value string) (string, error) {
	hasName := func(pair string) bool {
		escaped, _, _ := strings.Cut(pair, "=")
		unescaped, err := url.QueryUnescape(escaped)
		return err == nil && unescaped == name
	}
	var pairs []string
	if text != "" {
		pairs = strings.Split(text, "&")
	}
	found := -1
	for i, pair := range pairs {
		for n, part := range strings.Split(pair, ";") { // some hosts also divide at semicolons
			if !hasName(part) {
				continue
			}
			if found >= 0 || n > 0 {
				return "", errors.New("occurs more than once in the request, or after a semicolon; omit it there")
			}
			found = i
		}
	}
	value = canon.PercentEncode(value, "")
	if found < 0 {
		pairs = append(pairs, url.QueryEscape(name)+"="+value)
	} else {
		pairs[found] = pairs[found][:strings.IndexAny(pairs[found]+"=", "=;")] + "=" + value
	}
	return strings.Join(pairs, "&"), nil
}

// placeInJSON replaces the string or null at the tokens of a pointer in valid JSON, or adds the last member to its object.
func placeInJSON(text string, tokens []string, quoted string) (string, error) {
	errPointer := errors.New("must point to a string or null in the body, or to a new field of one of its objects")
	if len(tokens) == 0 {
		if text[0] != '"' && text != "null" {
			return "", errPointer
		}
		return quoted, nil
	}
	d, want := json.NewDecoder(strings.NewReader(text)), canon.PointerName(tokens[0])
	opening, err := d.Token()
	isObject := opening == json.Delim('{')
	if err != nil || !isObject && opening != json.Delim('[') {
		return "", errPointer
	}
	end, separator := int(d.InputOffset()), ""
	for i := 0; d.More(); i++ {
		var name json.Token = strconv.Itoa(i)
		if isObject {
			name, err = d.Token()
		}
		var member json.RawMessage
		if err != nil || d.Decode(&member) != nil {
			return "", errPointer
		}
		end, separator = int(d.InputOffset()), ","
		if name == want {
			placed, err := placeInJSON(string(member), tokens[1:], quoted)
			return text[:end-len(member)] + placed + text[end:], err
		}
	}
	if !isObject || len(tokens) > 1 {
		return "", errPointer
	}
	return text[:end] + separator + string(canon.AppendString(nil, want)) + ":" + quoted + text[end:], nil
}

package inbox

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

const (
	formType = "application/x-www-form-urlencoded"
	// maxData is the maximum size of the data of an event. Only a form can be larger as JSON than the 1 MiB of a request.
	maxData = 1280 << 10
	// maxEarlierBody is the maximum size of a body below feature level 11.
	maxEarlierBody = 64 << 10
)

// isForm reports whether the body is a form. Tools such as curl also send JSON with that media type.
func (r *request) isForm() bool {
	body := strings.TrimSpace(r.Body)
	return strings.HasPrefix(strings.ToLower(r.header("Content-Type")), formType) &&
		!strings.HasPrefix(body, "{") && !strings.HasPrefix(body, "[")
}

// parse returns the body as a JSON object or array.
func (r *request) parse() (canon.Value, error) {
	if !r.isForm() {
		return parseJSON([]byte(strings.TrimPrefix(r.Body, "\uFEFF")))
	}
	form := map[string][]string{}
	for field := range strings.FieldsFuncSeq(r.Body, func(c rune) bool { return c == '&' }) {
		name, value, _ := strings.Cut(field, "=")
		if name, value = unescape(name), unescape(value); !utf8.ValidString(name) || !utf8.ValidString(value) {
			return canon.Value{}, fault.New(fault.UnsupportedMediaType, "the form is not UTF-8; check the content type and the encoding")
		}
		form[name] = append(form[name], value)
	}
	if payload := form["payload"]; len(form) == 1 && len(payload) == 1 && schemes[r.source.Scheme].formPayload {
		return parseJSON([]byte(payload[0]))
	}
	encoded, err := op.Marshal(form)
	if err != nil {
		return canon.Value{}, err
	}
	fields, err := parseJSON(encoded)
	for i, m := range fields.Members {
		if len(m.Value.Elems) == 1 { // only a repeated field stays an array
			fields.Members[i].Value = m.Value.Elems[0]
		}
	}
	return fields, err
}

// unescape decodes a name or a value of a form.
func unescape(text string) string { return canon.PercentDecode(strings.ReplaceAll(text, "+", " ")) }

func parseJSON(body []byte) (canon.Value, error) {
	v, f := canon.ParseLarge(body)
	switch {
	case f != nil && f.Code == fault.MalformedRequest:
		return v, fault.New(fault.UnsupportedMediaType, "the body is not JSON: %s", f.Detail)
	case f != nil:
		return v, f
	case v.Kind != canon.Object && v.Kind != canon.Array:
		return v, fault.New(fault.ValidationFailed, "the body must be a JSON object, a JSON array or a form")
	}
	return v, nil
}

// checkData returns a fault for data that an event cannot have.
func checkData(data op.JSON) error {
	switch {
	case len(data) > maxData:
		return fault.New(fault.PayloadTooLarge, "the form has more than %d bytes as JSON; send JSON instead", maxData)
	case urn.ContainsToken(data):
		return fault.New(fault.ValidationFailed, "the body must not contain bearer tokens or API keys of this cluster")
	}
	return nil
}

// checkEarlier returns a fault for data that the log cannot contain below feature level 11.
func checkEarlier(data op.JSON) error {
	const fix = "; raise the feature level with weir db migrate"
	switch {
	case len(data) > maxEarlierBody:
		return fault.New(fault.PayloadTooLarge, "the body can have at most %d bytes"+fix, maxEarlierBody)
	case data[0] != '{':
		return fault.New(fault.ValidationFailed, "the body must be a JSON object"+fix)
	}
	if _, f := canon.Canonical(slices.Concat([]byte(`{"id":0,"message":0,"data":`), data, []byte("}"))); f != nil {
		return f // in the log, the members and the depth of the input count too
	}
	return nil
}

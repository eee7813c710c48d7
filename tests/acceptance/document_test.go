package acceptance_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
)

// reader compares every response that a test receives with the OpenAPI document of the nodes.
type reader struct {
	next     http.RoundTripper
	document *openapi3.T
	// paths finds the operation of a request, which is in items by pattern.
	paths *http.ServeMux
	items map[string]*openapi3.PathItem

	mu sync.Mutex
	// read counts responses by operation, status and code.
	read map[string]int
	// wrong contains the differences, one for each kind of response.
	wrong map[string]error
}

// enough is the number of responses of a kind that are compared with their schema. Load tests
// receive thousands.
const enough = 20

// open loads the document from a node.
func (d *reader) open(ctx context.Context, node string) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, node+"/openapi.json", http.NoBody)
	if err != nil {
		return err
	}
	answer, err := d.next.RoundTrip(r)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Body.Close() }()
	raw, err := io.ReadAll(answer.Body)
	if err != nil {
		return err
	}
	document, err := openapi3.NewLoader().LoadFromData(raw)
	if err != nil {
		return err
	}
	d.paths, d.items, d.read, d.wrong = http.NewServeMux(), map[string]*openapi3.PathItem{}, map[string]int{}, map[string]error{}
	for path, item := range document.Paths.Map() {
		if before, rest := strings.CutSuffix(path, "{path}"); rest {
			path = before + "{path...}" // the one parameter that holds slashes
		}
		if path == "/" {
			path = "/{$}" // and nothing below it
		}
		for method := range item.Operations() {
			d.paths.Handle(method+" "+path, http.NotFoundHandler())
		}
		d.items[path] = item
	}
	d.document = document
	return nil
}

// RoundTrip implements http.RoundTripper.
func (d *reader) RoundTrip(r *http.Request) (*http.Response, error) {
	planted.sent(r)
	answer, err := d.next.RoundTrip(r)
	if err != nil || d.document == nil {
		return answer, err
	}
	read := io.ReadAll
	if r.Method+" "+r.URL.Path == "GET /v1/notifications/stream" && answer.StatusCode == http.StatusOK {
		read = firstMessage // the stream would not end
	}
	body, err := read(answer.Body)
	_ = answer.Body.Close()
	if err != nil {
		return nil, err
	}
	answer.Body = io.NopCloser(bytes.NewReader(body))
	planted.said(r, body)
	if answer.StatusCode >= http.StatusBadRequest {
		if found := planted.in(body); len(found) > 0 {
			d.found(r.Method+" "+r.URL.Path, fmt.Errorf("the problem holds %s", strings.Join(found, ", ")))
		}
	}
	d.compare(r, answer, body)
	return answer, nil
}

// firstMessage returns server-sent events up to the first line with data.
func firstMessage(r io.Reader) (raw []byte, err error) {
	lines := bufio.NewReader(r)
	for line := []byte(nil); err == nil && !bytes.HasPrefix(line, []byte("data:")); raw = append(raw, line...) {
		line, err = lines.ReadBytes('\n')
	}
	return raw, err
}

// compare compares a response with the description of its operation.
func (d *reader) compare(r *http.Request, answer *http.Response, body []byte) {
	_, pattern := d.paths.Handler(r)
	_, pattern, _ = strings.Cut(pattern, " ")
	operation := d.operation(pattern, r.Method)
	if operation == nil || r.Method == http.MethodHead {
		return // a path or method that is not there is refused, which wellFormed checks
	}
	code := ""
	if answer.StatusCode >= http.StatusBadRequest {
		var problem struct{ Code string }
		_ = json.Unmarshal(body, &problem) // the schema will say so
		code = problem.Code
	}
	kind := strings.TrimSpace(fmt.Sprintf("%s %s: %d %s", r.Method, pattern, answer.StatusCode, code))
	d.mu.Lock()
	d.read[kind]++
	again := d.read[kind] > enough || d.wrong[kind] != nil
	d.mu.Unlock()
	if again {
		return
	}
	if err := d.fits(r, operation, answer, body, code); err != nil {
		d.found(kind, err)
	}
}

func (d *reader) found(kind string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.wrong[kind] = err
}

func (d *reader) operation(pattern, method string) *openapi3.Operation {
	if item := d.items[pattern]; item != nil {
		return item.GetOperation(method)
	}
	return nil
}

func (d *reader) fits(r *http.Request, o *openapi3.Operation, answer *http.Response, body []byte, code string) error {
	described := o.Responses.Status(answer.StatusCode)
	if described == nil {
		return fmt.Errorf("the document has no answer of this status: %.300s", body)
	}
	if problems := described.Value.Content["application/problem+json"]; code != "" && problems != nil && problems.Examples[code] == nil {
		return fmt.Errorf("the document does not list this problem: %.300s", body)
	}
	return openapi3filter.ValidateResponse(r.Context(), &openapi3filter.ResponseValidationInput{
		RequestValidationInput: &openapi3filter.RequestValidationInput{Request: r, Route: &routers.Route{Spec: d.document, Operation: o}},
		Status:                 answer.StatusCode, Header: answer.Header, Body: io.NopCloser(bytes.NewReader(body)),
		Options: &openapi3filter.Options{ExcludeResponseBody: !isJSON(answer.Header.Get("Content-Type"))},
	})
}

// isJSON reports whether a body is a single JSON value, which a schema can describe.
func isJSON(mediaType string) bool {
	return mediaType == "application/json" || mediaType == "application/problem+json"
}

// findings returns all responses that do not match the document.
func (d *reader) findings() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	var all []string
	for _, kind := range slices.Sorted(maps.Keys(d.wrong)) {
		all = append(all, kind+": "+d.wrong[kind].Error())
	}
	return all
}

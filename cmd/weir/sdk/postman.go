package sdk

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/slicesx"
)

const collectionFile = "weir.postman_collection.json"

// folder and request are items of a collection in the format of Postman 2.1.
type folder struct {
	Name        string    `json:"name"`
	Description string    `json:"description"`
	Items       []request `json:"item"`
}

type request struct {
	Name    string `json:"name"`
	Request struct {
		Method      string  `json:"method"`
		Description string  `json:"description"`
		Header      []pair  `json:"header"`
		Body        *body   `json:"body,omitempty"`
		URL         address `json:"url"`
	} `json:"request"`
}

type pair struct {
	Key         string `json:"key"`
	Value       string `json:"value"`
	Description string `json:"description,omitempty"`
	Disabled    bool   `json:"disabled,omitempty"`
}

type body struct {
	Mode    string          `json:"mode"`
	Raw     string          `json:"raw"`
	Options json.RawMessage `json:"options"`
}

type address struct {
	Raw      string   `json:"raw"`
	Host     []string `json:"host"`
	Path     []string `json:"path"`
	Query    []pair   `json:"query,omitempty"`
	Variable []pair   `json:"variable,omitempty"`
}

// postman generates a collection with a folder for each noun.
func postman(d *document) (map[string]string, error) {
	var folders []folder
	for _, n := range d.Nouns() {
		f := folder{Name: n.Name, Description: n.Description}
		for _, o := range n.Operations {
			r, err := o.request()
			if err != nil {
				return nil, err
			}
			f.Items = append(f.Items, r)
		}
		folders = append(folders, f)
	}
	raw, err := json.MarshalIndent(map[string]any{
		"info": map[string]string{
			"name": "Weir " + d.Info.Version, "schema": "https://schema.getpostman.com/json/collection/v2.1.0/collection.json",
			"description": "The operations of a store. Set the variables server and token.",
		},
		"auth":     map[string]any{"type": "bearer", "bearer": []map[string]string{{"key": "token", "value": "{{token}}", "type": "string"}}},
		"variable": []pair{{Key: "server", Value: "http://127.0.0.1:8420"}, {Key: "token"}},
		"item":     folders,
	}, "", "  ")
	return map[string]string{collectionFile: string(raw) + "\n"}, err
}

// request returns a request with the example in the document.
func (o *operation) request() (request, error) {
	r := request{Name: o.Name}
	q := &r.Request
	q.Method, q.Description = o.Method, o.Summary+"\n\n"+o.Description
	path := o.Path
	for _, p := range o.InPath() {
		path = strings.ReplaceAll(path, "{"+p.Name+"}", ":"+p.Name)
		q.URL.Variable = append(q.URL.Variable, p.pair())
	}
	q.URL.Raw, q.URL.Host, q.URL.Path = "{{server}}"+path, []string{"{{server}}"}, strings.Split(path[1:], "/")
	q.URL.Query = slicesx.Map(o.InQuery(), parameter.pair)
	q.Header = slicesx.Map(o.InHeader(), parameter.pair)
	if o.Keyed() {
		q.Header = append(q.Header, pair{Key: "Idempotency-Key", Value: "{{$guid}}", Description: "a retried call with the same key takes effect once"})
	}
	if o.Body == nil {
		return r, nil
	}
	if o.Uploads() {
		q.Body = &body{Mode: "raw", Options: json.RawMessage(`{"raw":{"language":"text"}}`)}
		return r, json.Unmarshal(o.Body.Content[anyMedia].Example, &q.Body.Raw)
	}
	var text bytes.Buffer
	if err := json.Indent(&text, o.Body.Content["application/json"].Example, "", "  "); err != nil {
		return r, fmt.Errorf("sdk: the example of %s: %w", o.Name, err)
	}
	q.Header = slices.Insert(q.Header, 0, pair{Key: "Content-Type", Value: "application/json"})
	q.Body = &body{Mode: "raw", Raw: text.String(), Options: json.RawMessage(`{"raw":{"language":"json"}}`)}
	return r, nil
}

// pair returns a parameter with its example. Optional parameters are disabled.
func (p parameter) pair() pair {
	out := pair{Key: p.Name, Description: p.Description, Disabled: !p.Required}
	if json.Unmarshal(p.Example, &out.Value) != nil {
		out.Value = string(p.Example) // a number, or none
	}
	return out
}

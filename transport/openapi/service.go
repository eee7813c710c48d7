package openapi

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/sample"
	"github.com/weir-store/weir/transport/wire"
)

// serviceRoute is a route without an operation, which needs no authentication.
type serviceRoute struct {
	path, id, summary string
	answer            object
	parameters        []object
	faults            []fault.Code
}

// service adds the routes without an operation.
func (b *builder) service() {
	code := textParameter("path", "code", "the code of a problem", fault.NotFound)
	page := textParameter("path", "page", "the name of a page", "concepts")
	part := textParameter("path", "part", "the name of a part, followed by .json", "objects.json")
	screen := textParameter("path", "path", "the path of a screen or a file", "access")
	search := textParameter("query", "q", "words to search for", "revoke")
	html := media("text/html", object{"type": "string"}, "<!doctype html>")
	document := media(wire.JSONType, object{"type": "object"}, object{"openapi": "3.1.0"})
	for _, r := range slices.Concat(probes(), oauthRoutes(html), []serviceRoute{
		{"/metrics", "metrics", "Return the metrics of this node for Prometheus.", media("text/plain", object{"type": "string"}, "http_server_inflight_requests{route=\"/metrics\"} 1\n"), nil, nil},
		{"/openapi.json", "openapi", "Return this document.", document, nil, nil},
		{"/v1/openapi.json", "openapi.alias1", "Return this document.", document, nil, nil},
		{"/v1/openapi/{part}", "openapi.part", "Return the part of this document for one area.", document, []object{part}, []fault.Code{fault.NotFound}},
		{wire.VersionPath, "version", "Return the version of the program and of its API.", version(), nil, nil},
		{wire.ProblemPath + "{code}", "problem", "Explain a problem code.", html, []object{code}, []fault.Code{fault.NotFound}},
		{"/", "landing", "Return the version and links to the documentation.", html, nil, nil},
		{"/docs", "docs", "List the pages of the documentation, or search them.", html, []object{search}, nil},
		{"/docs/{page}", "docs.page", "Return a page of the documentation.", html, []object{page}, []fault.Code{fault.NotFound}},
		{"/console", "console", "Return the web console, unless it is switched off.", html, nil, []fault.Code{fault.NotFound}},
		{"/console/{path}", "console.screen", "Return a screen or a file of the web console.", html, []object{screen}, []fault.Code{fault.NotFound}},
	}) {
		b.add(http.MethodGet, r.path, b.serviceOperation(r))
	}
}

// oauthRoutes returns the routes that need --api-url.
func oauthRoutes(html object) []serviceRoute {
	const site = "https://weir.example.com"
	document := func(name, url string) object {
		return media(wire.JSONType, object{"type": "object"}, object{name: url})
	}
	off := []fault.Code{fault.NotFound}
	return []serviceRoute{
		{wire.AuthorizePath, "oauth.authorize", "Return the consent screen of OAuth.", html, nil, off},
		{wire.ServerMetadataPath, "oauth.server", "Return the metadata of the OAuth server (RFC 8414).", document("issuer", site), nil, off},
		{wire.ResourceMetadataPath, "oauth.resource", "Return the OAuth metadata of the API (RFC 9728).", document("resource", site), nil, off},
		{wire.ResourceMetadataPath + wire.MCPPath, "oauth.resource.mcp", "Return the OAuth metadata of the MCP server.", document("resource", site+wire.MCPPath), nil, off},
	}
}

// probes returns the routes of all probes, including aliases.
func probes() (routes []serviceRoute) {
	verbose := textParameter("query", wire.ParamVerbose, "list all checks; for cluster administrators", "")
	verbose["allowEmptyValue"] = true
	faults := []fault.Code{fault.NoLeader, fault.NoQuorum, fault.ApplyStalled, fault.IndexNotReached, fault.Draining, fault.Replaying, fault.DependencyUnavailable, fault.KeyringUnavailable}
	for _, p := range wire.Probes() {
		for i, path := range p.Paths {
			id := p.Name
			if i > 0 {
				id = fmt.Sprintf("%s.alias%d", p.Name, i)
			}
			routes = append(routes, serviceRoute{path, id, p.Summary, probe(), []object{verbose}, faults})
		}
	}
	return routes
}

func (b *builder) serviceOperation(r serviceRoute) object {
	responses := b.problems(r.faults)
	responses[strconv.Itoa(http.StatusOK)] = object{"description": r.summary, "content": r.answer}
	target := strings.NewReplacer("{code}", string(fault.NotFound), "{page}", "concepts", "{path}", "access", "{part}", "objects.json").Replace(r.path)
	d := object{
		"operationId": r.id, "tags": []string{"service"}, "summary": r.summary, "security": []object{}, "responses": responses,
		"x-rate-cost": 0, "x-access": op.ByOpenAccess, "x-permissions": []string{}, "x-idempotency": idempotency(op.KindLocal), "x-consistency": consistency(op.KindLocal),
		"x-codeSamples": []sample.Sample{{Language: "Shell", Label: "curl", Source: sample.Curl(http.MethodGet, target, "", true)}},
	}
	if len(r.parameters) > 0 {
		d["parameters"] = r.parameters
	}
	return d
}

func textParameter(in, name, doc string, example any) object {
	p := parameter(in, name, doc, object{"type": "string"})
	p["example"] = example
	return p
}

// media returns content of one type.
func media(mediaType string, schema object, example any) object {
	return object{mediaType: object{"schema": schema, "example": example}}
}

// probe returns the response schema of a successful probe.
func probe() object {
	return media(wire.JSONType, object{
		"type": "object", "required": []string{"status"},
		"properties": object{
			"status":  object{"type": "string", "enum": []string{"ok", "degraded"}, "description": "a degraded node still serves requests"},
			"reasons": object{"type": "array", "items": object{"type": "string"}, "description": "the reasons for the status degraded"},
		},
	}, object{"status": "ok"})
}

func version() object {
	text := func(doc string) object { return object{"type": "string", "description": doc} }
	return media(wire.JSONType, object{
		"type": "object", "required": []string{"version", "api", "openapi_sha256"},
		"properties": object{
			"version": text("the version of the program"), "api": text("the major version of the API, which is the first segment of all paths"),
			"openapi_sha256": text("the SHA-256 of this document; identical on all nodes with the same version"),
		},
	}, object{"version": "v1.0.0", "api": "v1", "openapi_sha256": strings.Repeat("0", 64)})
}

package openapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// parameters returns the path, query and header parameters of a route.
func (b *builder) parameters(route *wire.Route) []object {
	o := route.Operation
	examples := values(o.Example)
	list := []object{}
	add := func(f *op.Field, in string, required bool) {
		p := object{"name": f.Name, "in": in, "required": required, "schema": b.schema(f.Shape, f, o.Noun, true)}
		if f.Doc != "" {
			p["description"] = f.Doc
		}
		if example, ok := examples[f.Name]; ok {
			p["example"] = example
		}
		list = append(list, p)
	}
	for _, f := range route.InPath() {
		add(f, "path", true)
	}
	for _, f := range route.Query {
		add(f, "query", f.Required && !slices.Contains(route.Body, f))
	}
	list = append(list, b.transferParameters(route)...)
	if authenticated(o) {
		list = append(list, actParameter(), orgParameter())
	}
	if op.Impersonable(o) || o.IgnoresImpersonation {
		list = append(list, underParameter())
	}
	if wire.IssuesSession(o) {
		list = append(list, query(wire.ParamSession, "cookie stores the tokens in cookies that scripts cannot read, and omits them from the response",
			object{"type": "string", "enum": []string{wire.InCookies}}))
	}
	switch o.Kind {
	case op.KindCommand:
		if op.Discloses(o) {
			list = append(list, header(wire.HeaderIdempotencyKey, "has no effect: each call is checked and recorded, and counts as a use",
				object{"type": "string", "minLength": wire.MinKey, "maxLength": wire.MaxKey}))
		} else if !o.Signed { // the id of the message has that purpose
			list = append(list, keyParameter(o.Secret && !o.ShortKeys))
		}
	case op.KindQuery:
		list = append(list, readParameters()...)
		if o.Paged {
			list = append(list, query(wire.ParamCount, "exact adds total, the length of the whole list, to the response; it costs as much as ten pages and fails for more than 20,000 items",
				object{"type": "string", "enum": []string{wire.Exact}}))
		}
	}
	if o.Feed != nil {
		list = append(list, header(wire.HeaderLastEventID, "the id of the last message received; it takes precedence over cursor", object{"type": "string"}))
	}
	if o.Versioned {
		list = append(list,
			header("If-Match", `the version that must be current, for example "v3", or a list of versions`, object{"type": "string", "pattern": wire.TagsPattern}),
			header(wire.HeaderIncarnation, "the incarnation of the cluster in which that version was read; the call fails with 412 if the cluster has been restored from a backup since", object{"type": "integer", "minimum": 1}))
	}
	if o.Versioned && o.Method == http.MethodPut || o.Status == http.StatusCreated && slices.Contains(o.Faults, fault.AlreadyExists) {
		list = append(list, header("If-None-Match", "* only creates, and fails if the target exists", object{"type": "string", "enum": []string{"*"}}))
	}
	if o.ETagged && o.Method == http.MethodGet {
		list = append(list, header("If-None-Match", "versions that the client has cached", object{"type": "string", "pattern": wire.TagsPattern}))
	}
	return list
}

// authenticated reports whether the operation uses the caller's identity.
func authenticated(o *op.Operation) bool { return !o.Open || o.Kind == op.KindCommand && !o.Signed }

func actParameter() object {
	return header(wire.HeaderActAs, "the user for whom a host application makes the call", object{"type": "string"})
}

func underParameter() object {
	return header(wire.HeaderImpersonation, "the impersonation of a user under which the call is made",
		object{"type": "string", "pattern": "^imp_[0-9a-f]{32}$"})
}

func orgParameter() object {
	return header(wire.HeaderOrg, "the organization of new objects and of everything that is read; none for personal objects",
		object{"type": "string", "pattern": "^(org_[0-9a-f]{32}|none)$"})
}

func keyParameter(secret bool) object {
	least := wire.MinKey
	if secret {
		least = wire.MinSecretKey
	}
	return header(wire.HeaderIdempotencyKey, "ensures that a repeated call is applied once; use a new UUID for each call",
		object{"type": "string", "minLength": least, "maxLength": wire.MaxKey})
}

func readParameters() []object {
	return []object{
		query(wire.ParamAt, "read the state as of a revision or an RFC 3339 time; current permissions apply", object{"type": "string"}),
		query(wire.ParamConsistency, "stale reads without confirmation by a quorum; for cluster administrators during an outage",
			object{"type": "string", "enum": []string{wire.Linearizable, wire.Stale}}),
		header(wire.HeaderMinRevision, "the minimum revision of the state to read", object{"type": "integer", "minimum": 0}),
	}
}

func query(name, doc string, schema object) object { return parameter("query", name, doc, schema) }

func header(name, doc string, schema object) object { return parameter("header", name, doc, schema) }

func parameter(in, name, doc string, schema object) object {
	return object{"name": name, "in": in, "required": in == "path", "description": doc, "schema": schema}
}

// headers returns the response headers.
func headers() object {
	describe := func(doc string, schema object) object { return object{"description": doc, "schema": schema} }
	return object{
		"Revision":    describe("the revision of the state that the response describes", object{"type": "integer", "minimum": 0}),
		"Incarnation": describe("the incarnation of the cluster: 1, plus one for each restore from a backup", object{"type": "integer", "minimum": 1}),
		"ETag":        describe("the version of the returned object", object{"type": "string"}),
		"Location":    describe("the path of the created object, if it has one", object{"type": "string"}),
		"Link":        describe(`the next page, as rel="next"`, object{"type": "string"}),
		"Limit":       describe("the rate limit with the least units left: remaining units, and seconds until it is reset", object{"type": "string", "examples": []string{`"default";r=119;t=1`}}),
		"Policy":      describe("the rate limits of the call: units per time window in seconds", object{"type": "string", "examples": []string{`"default";q=120;w=60`}}),
		"Under":       describe("the impersonation under which the call was made, its user and its end", object{"type": "string", "examples": []string{"imp_01890a5d0c1e7000a000000000000070; target=alice; expires=2026-01-01T00:10:00.000000Z"}}),
		"Quota":       describe("the quotas that the call exceeded without being refused", object{"type": "string", "examples": []string{`"members";limit=25`}}),
		"Replayed":    describe("true if an earlier call with the same idempotency key was applied", object{"type": "string", "enum": []string{"true"}}),

		"Findings": describe("the findings of the call, as a JSON array", object{"type": "string"}),

		"WWW-Authenticate": required(describe("the authentication scheme", object{"type": "string"})),
		"Accept-Post":      required(describe("the accepted media types", object{"type": "string"})),
		"Retry-After":      required(describe("the seconds to wait before a retry", object{"type": "integer", "minimum": 0})),
	}
}

// required marks a header that a response always has.
func required(header object) object {
	header["required"] = true
	return header
}

func reference(name string) object { return object{"$ref": "#/components/headers/" + name} }

func revisionHeader() object {
	return object{wire.HeaderRevision: reference("Revision"), wire.HeaderIncarnation: reference("Incarnation")}
}

func answerHeaders(o *op.Operation, created bool) object {
	all := revisionHeader()
	if o.Cost > 0 {
		all[wire.HeaderLimit], all[wire.HeaderLimitPolicy] = reference("Limit"), reference("Policy")
	}
	if o.ETagged {
		all["ETag"] = reference("ETag")
	}
	if op.Impersonable(o) || o.IgnoresImpersonation {
		all[wire.HeaderImpersonation] = reference("Under")
	}
	if created {
		all["Location"] = reference("Location")
	}

	if _, empty := o.Result.(op.Nothing); empty && o.HasFindings {
		all[wire.HeaderFindings] = reference("Findings")
	}

	if o.Paged {
		all["Link"] = reference("Link")
	}
	if o.Kind == op.KindCommand {
		all[wire.HeaderReplayed] = reference("Replayed")
		if !o.Relief {
			all[wire.HeaderQuotaWarning] = reference("Quota")
		}
	}
	return all
}

// values returns the members of an example as JSON.
func values(example any) map[string]json.RawMessage {
	raw, err := op.Marshal(example)
	if err != nil {
		panic(fmt.Sprintf("openapi: example: %v", err))
	}
	all := map[string]json.RawMessage{}
	if err := json.Unmarshal(raw, &all); err != nil {
		panic(fmt.Sprintf("openapi: example is not an object: %v", err))
	}
	return all
}

// chosen returns the members of an example that are in the given fields.
func chosen(example any, fields []*op.Field) map[string]json.RawMessage {
	all := values(example)
	some := map[string]json.RawMessage{}
	for _, f := range fields {
		if v, ok := all[f.Name]; ok && !f.Prepared {
			some[f.Name] = v
		}
	}
	return some
}

package openapi

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// codes returns the faults that an operation can end with: those it declares, and the faults of the
// request path for its kind.
func codes(o *op.Operation) []fault.Code {
	all := slices.Clone(o.Faults)
	if o.Kind == op.KindCommand {
		all = append(all, commandCodes()...)
	} else {
		all = append(all, fault.MalformedRequest, fault.HeaderTooLarge, fault.NotAcceptable, fault.Internal, fault.NoLeader, fault.Draining,
			fault.IndexNotReached, fault.HandlerTimeout)
	}

	if o.Kind != op.KindLocal || o.Composite {
		all = append(all, fault.KeyringUnavailable)
	}

	if o.Kind == op.KindQuery {
		all = append(all, fault.StateCompacted) // all queries can read the past
		if id, ok := o.Input.Field("id"); ok && id.Path {
			all = append(all, fault.Erased) // an erasure removes the history of a record
		}
	}

	if o.Kind == op.KindQuery || o.Kind == op.KindCommand && !o.Relief && !o.Entry {
		all = append(all, fault.Maintenance)
	}

	if o.Kind == op.KindCommand && !o.Relief {
		all = append(all, fault.QuotaExceeded, fault.HookRefused, fault.HookFailed, fault.DependencyUnavailable)
	}

	if o.Kind == op.KindCommand && !o.Frozen.IsUnconditional() {
		all = append(all, fault.ScopeFrozen)
	}

	if o.Since > 1 || slices.ContainsFunc(o.Input.Fields, func(f *op.Field) bool { return f.Since > 1 }) {
		all = append(all, fault.FeatureLevel)
	}

	if o.Kind == op.KindCommand {
		all = append(all, fault.SecretLeakDetected)
	}

	if o.Cost > 0 || o.Rationed {
		all = append(all, fault.RateLimited)
	}

	if o.Method != http.MethodGet {
		all = append(all, bodyCodes()...)
	}

	if authenticated(o) {
		all = append(all, callerCodes()...)
	}

	if slices.ContainsFunc(o.Input.Fields, func(f *op.Field) bool { return f.Path }) {
		all = append(all, fault.NotFound)
	}

	if slices.ContainsFunc(o.Input.Fields, func(f *op.Field) bool { return f.Format == "id" }) {
		all = append(all, fault.InvalidID, fault.InvalidIDType)
	}

	if slices.ContainsFunc(o.Input.Fields, func(f *op.Field) bool { return len(f.Enum) > 0 }) {
		all = append(all, fault.ValidationFailed)
	}

	if (o.Kind == op.KindCommand || o.Kind == op.KindStream) && len(o.Permissions) > 0 {
		all = append(all, fault.StepUpRequired)
	}

	if o.Feed != nil {
		all = append(all, fault.InvalidCursor, fault.Maintenance)
	}

	if o.Versioned || wire.IsTusPath(o.Path) || o.Download {
		all = append(all, fault.VersionConflict)
	}

	if o.Paged {
		all = append(all, fault.InvalidCursor, fault.LimitExceeded)
	}

	return all
}

func commandCodes() []fault.Code {
	return []fault.Code{
		fault.MalformedRequest, fault.HeaderTooLarge, fault.NotAcceptable, fault.IdempotencyInvalid, fault.IdempotencyKeyReused,
		fault.Internal, fault.NoLeader, fault.Draining, fault.ClockSkew, fault.ReplicasDisagree, fault.StorageFull, fault.HandlerTimeout, fault.OutcomeUnknown,
		fault.IndexNotReached, fault.LimitExceeded,
	}
}

// callerCodes returns the faults of authentication and authorization.
func callerCodes() []fault.Code {
	return []fault.Code{
		fault.AmbiguousCredentials, fault.Unauthenticated, fault.APIKeyInvalid, fault.SessionRevoked, fault.TokenExpired,
		fault.PermissionDenied, fault.InsufficientScope, fault.ImpersonationEnded,
		fault.NotFound, fault.InvalidID, fault.InvalidIDType, fault.PrincipalInactive,
	}
}

// bodyCodes returns the faults of requests with a body.
func bodyCodes() []fault.Code {
	return []fault.Code{fault.CSRF, fault.RequestTimeout, fault.PayloadTooLarge, fault.UnsupportedMediaType, fault.ValidationFailed, fault.LimitExceeded}
}

// problems returns the responses for a list of codes, by status. Operations with the same
// codes share them.
func (b *builder) problems(codes []fault.Code) object {
	byStatus := map[int][]fault.Info{}
	slices.Sort(codes)
	for _, code := range slices.Compact(codes) {
		info, _ := fault.Lookup(code)
		byStatus[info.Status] = append(byStatus[info.Status], info)
		if info.Also != 0 {
			byStatus[info.Also] = append(byStatus[info.Also], info)
		}
	}
	all := object{}
	for status, infos := range byStatus {
		parts := []string{strconv.Itoa(status)}
		for _, info := range infos {
			parts = append(parts, string(info.Code))
		}
		name := strings.Join(parts, ".")
		if _, known := b.answers[name]; !known {
			b.answers[name] = b.problem(status, infos)
		}
		all[strconv.Itoa(status)] = object{"$ref": "#/components/responses/" + name}
	}
	return all
}

// problem returns the response for the codes of one status.
func (b *builder) problem(status int, infos []fault.Info) object {
	var words []string
	examples := object{}
	for _, info := range infos {
		words = append(words, "`"+string(info.Code)+"`: "+info.Next)
		examples[string(info.Code)] = object{"$ref": "#/components/examples/" + string(info.Code)}
		b.examples[string(info.Code)] = object{"summary": info.Title, "value": example(info)}
	}
	answer := object{"description": strings.Join(words, "\n\n"), "content": object{wire.ProblemType: object{
		"schema": object{"$ref": "#/components/schemas/Problem"}, "examples": examples,
	}}}
	if _, ok := examples[string(fault.GrowthMismatch)]; ok {
		answer["content"].(object)[wire.LogSizeType] = object{"schema": object{"type": "string"}, "example": "41\n"}
	}
	if name, ok := problemHeaders[status]; ok {
		answer["headers"] = object{name: reference(name)}
	}
	return answer
}

// problemHeaders maps a status to the header that all its problems have.
var problemHeaders = map[int]string{
	http.StatusUnauthorized:         "WWW-Authenticate",
	http.StatusUnsupportedMediaType: "Accept-Post",
	http.StatusTooManyRequests:      "Retry-After",
	http.StatusServiceUnavailable:   "Retry-After",
}

func example(info fault.Info) object {
	const id = "01890a5d-0c1e-7000-a000-000000000009"
	return object{
		"type": wire.ProblemPath + string(info.Code), "title": info.Title, "status": info.Status, "detail": info.Next,
		"instance": "urn:request:" + id, "code": info.Code, "request_id": id, "retryable": info.Retryable,
	}
}

// oauthError returns the response to an invalid request of an OAuth client.
func oauthError() object {
	info, _ := fault.Lookup(fault.MalformedRequest)
	problem := example(info)
	problem["error"], problem["error_description"] = "invalid_request", problem["detail"]
	return object{
		"description": "A problem document with the fields error and error_description (RFC 6749, section 5.2).",
		"content":     media(wire.JSONType, object{"$ref": "#/components/schemas/Problem"}, problem),
	}
}

func problemSchema() object {
	text := func(doc string) object { return object{"type": "string", "description": doc} }
	known := []string{}
	for _, info := range fault.All() {
		known = append(known, string(info.Code))
	}
	return object{
		"type":     "object",
		"required": []string{"type", "title", "status", "detail", "code", "retryable"},
		"properties": object{
			"type":       object{"type": "string", "format": "uri-reference", "description": "a page that explains the code"},
			"title":      text("a title for the code"),
			"status":     object{"type": "integer", "minimum": 400, "maximum": 599, "description": "the HTTP status"},
			"detail":     text("the problem and how to fix it"),
			"instance":   object{"type": "string", "format": "uri-reference", "description": "the request"},
			"code":       object{"type": "string", "description": "stable code for use in programs", "examples": known[:3]},
			"request_id": text("identifies the request in logs and in the audit trail"),
			"retryable":  object{"type": "boolean", "description": "whether the same call may succeed later"},
			"errors": object{"type": "array", "description": "the invalid parts of the request", "items": object{
				"type": "object", "required": []string{"code", "detail"},
				"properties": object{
					"pointer": text("a JSON Pointer into the body"), "parameter": text("a path or query parameter"),
					"header": text("a header"), "code": text("the type of error"), "detail": text("the problem"),
				},
			}},
		},
	}
}

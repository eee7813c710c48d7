package mcp

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"

	"github.com/weir-store/weir/core/fault"
)

// refuse returns a fault about an argument, with a fix that replaces the one of its code.
func refuse(code fault.Code, field, detail, fix string) *fault.Fault {
	return fault.New(code, "%s", detail).At(fault.Item{Pointer: "/" + field, Code: string(code), Detail: detail}).With("fix", fix)
}

// isDenial reports whether the caller lacks the rights or the permission scope for a call.
func isDenial(err error) bool {
	f, ok := fault.Of(err)
	return ok && (f.Status() == http.StatusForbidden || f.Status() == http.StatusNotFound)
}

func timedOut() *fault.Fault { return fault.New(fault.HandlerTimeout, "the call timed out") }

// askForScope is the fix for a missing permission scope.
func askForScope(scope string) string {
	return "Ask your user to do it, or for a credential with the permission scope " + scope + "."
}

// fixes replace the advice for clients of the HTTP API.
var fixes = map[fault.Code]string{
	fault.ValidationFailed:     "Correct the argument in field, and call the tool again.",
	fault.MalformedRequest:     "Correct the arguments, and call the tool again.",
	fault.InsufficientScope:    "Your credential does not include this operation. Ask your user to do it, or for another credential.",
	fault.PermissionDenied:     "Do not try another way. Tell your user what was refused, with the detail.",
	fault.RollbackConflict:     "Undo your later changes of the target first, or undo with since. Changes of others stay; ask your user about them.",
	fault.IdempotencyKeyReused: "Use a new idempotency_key for a new change.",
	fault.OutcomeUnknown:       "Repeat the call with the same idempotency_key. If it had none, check first whether the change was applied.",
}

// identifier matches the texts in members of a fault that cannot be sentences of another user.
var identifier = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[\w.:*@/-]{0,128}$`)
})

// problem returns a fault as a result.
func problem(f *fault.Fault) json.RawMessage {
	info, _ := fault.Lookup(f.Code)
	out := object{"fix": encode(cmp.Or(fixes[f.Code], info.Next))}

	if scope, ok := f.Member("scope").(string); ok && f.Code == fault.InsufficientScope {
		out["fix"] = encode(askForScope(scope))
	}
	for _, m := range f.Members {
		texts, _ := m.Value.([]string)
		if text, ok := m.Value.(string); ok && m.Name != "fix" {
			texts = []string{text}
		}
		if !slices.ContainsFunc(texts, func(text string) bool { return !identifier().MatchString(text) }) {
			out[m.Name] = encode(m.Value)
		}
	}
	out["code"], out["detail"], out["retryable"] = encode(f.Code), encode(fmt.Sprintf("%.1000s", f.Detail)), encode(f.Retryable())
	if len(f.Items) > 0 {
		first := f.Items[0]
		if field := cmp.Or(strings.TrimPrefix(first.Pointer, "/"), first.Parameter); field != "" {
			out["field"] = encode(fmt.Sprintf("%.200s", field))
		}
		out["errors"] = encode(f.Items)
	}
	return fit(out)
}

// ErrorResult returns the response to a tool call that did not reach a server. Revision 2026-07-28 requires its
// resultType, which earlier ones ignore.
func ErrorResult(id json.RawMessage, f *fault.Fault) Response {
	result := decoded[object](encode(toolResult(problem(f), true)))
	result["resultType"] = encode("complete")
	return Response{Version: "2.0", ID: id, Result: result}
}

// codeRefused is the JSON-RPC code of a fault. It is outside of the range that JSON-RPC and MCP reserve.
const codeRefused = -31000

// rpcError returns the error of a message other than a tool call.
func rpcError(f *fault.Fault) *jsonrpc.Error {
	code := int64(codeRefused)
	if f.Status() >= 500 {
		code = jsonrpc.CodeInternalError
	}
	return &jsonrpc.Error{Code: code, Message: f.Error(), Data: problem(f)}
}

// ErrorResponse returns the response to a message that failed.
func ErrorResponse(id json.RawMessage, f *fault.Fault) Response {
	return Response{Version: "2.0", ID: id, Error: rpcError(f)}
}

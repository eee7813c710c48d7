// Package oauth is the authorization server for hosted MCP clients (OAuth 2.1). An approval creates an agent, and the tokens of the
// client are a session of that agent.
package oauth

import (
	"context"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Ops are the operations of the authorization server.
var Ops = &op.Set{
	Noun: "oauth", Group: "Authentication", Short: "Connect hosted MCP clients with OAuth", Credentials: true, InOrgs: true, OAuth: true,
	Doc: "Hosted MCP clients connect with OAuth 2.1, and act as agents of the user that approves them. This requires --api-url.",
}

// Issuer is a service of the node: the public URL of the cluster, without a final slash. It is empty if OAuth is off.
type Issuer string

// Documents is a service of the node that fetches the metadata documents of clients.
type Documents interface {
	// Fetch returns the body at an https URL. Its errors can be shown to the caller.
	Fetch(ctx context.Context, url string) ([]byte, error)
}

var issuerService, documentsService = op.ServiceOf[Issuer](), op.ServiceOf[Documents]()

// Check returns a fault if OAuth is off.
func (i Issuer) Check() error {
	if i == "" {
		return fault.New(fault.NotFound, "OAuth is off; start the nodes with --api-url")
	}
	return nil
}

func issuerOf(env op.Env) (Issuer, error) {
	issuer := op.Use[Issuer](env)
	return issuer, issuer.Check()
}

// checkResource returns an error if a resource indicator (RFC 8707) names another server.
func (i Issuer) checkResource(resource string) error {
	base := strings.TrimSuffix(strings.TrimSuffix(resource, "/"), "/mcp")
	if resource == "" || strings.EqualFold(base, string(i)) {
		return nil
	}
	return invalid("invalid_target", "/resource", "must be "+string(i)+"/mcp")
}

// invalid returns the fault for a member of an input, with its OAuth error code.
func invalid(code, pointer, detail string) error {
	return fault.Invalid(pointer, detail).With("error", code)
}

package remote

import (
	"context"
	"strconv"
	"strings"
	"sync"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Pool creates clients for endpoints. Endpoints that differ only in their credentials share
// connections.
type Pool struct {
	// Incarnations is the folder in which the incarnation of each server outlasts the process; empty for none.
	Incarnations string

	mu      sync.Mutex // guards clients
	clients map[string]*client.Client
}

// attempts is practically unlimited: the timeout of the user ends a call.
const attempts = 1000

// Dial returns a runner for an endpoint without connecting yet. It rejects malformed tokens.
func (p *Pool) Dial(e Endpoint) (op.Runner, error) {
	e.Token = strings.TrimSpace(e.Token)
	if _, f := urn.ParseToken(e.Token); e.Token != "" && f != nil {
		return nil, fault.New(fault.Unauthenticated, "the token is malformed; copy all of it, from weir_ to the last character, without quotes")
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	key := strings.Join(append([]string{e.CAFile, strconv.FormatBool(e.OwnVersions)}, e.Servers...), "\x00")
	c := p.clients[key]
	if c == nil {
		options := []client.Option{client.Attempts(attempts)}
		if e.CAFile != "" {
			options = append(options, client.CAFile(e.CAFile))
		}
		if p.Incarnations != "" && !e.OwnVersions {
			options = append(options, keepIncarnation(p.Incarnations, e.Servers))
		}
		var err error
		if c, err = client.New(e.Servers, "", options...); err != nil {
			return nil, &failure.UsageError{Problem: strings.TrimPrefix(err.Error(), "client: "), Fix: "see --server and --ca-file"}
		}
		if p.clients == nil {
			p.clients = map[string]*client.Client{}
		}
		p.clients[key] = c
	}

	c = c.WithToken(e.Token).ActingAs(e.ActAs).Under(e.Impersonation).InOrg(e.Org)
	c = c.WithFindingsHandler(func(context.Context, []op.GuardFinding) {}) // commands print them from the reply
	if e.Branch != "" {
		c = c.InBranch(e.Branch)
	}

	return c, nil
}

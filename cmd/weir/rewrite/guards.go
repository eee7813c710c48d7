package rewrite

import (
	"context"
	"crypto/sha256"
	"net/http"
	"slices"
	"sync"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/schema"
)

// guards are the contracts and redactions of the type that the caller can read. It is safe for concurrent use.
type guards struct {
	// runner makes calls outside of organizations and branches.
	runner op.Runner
	typ    string
	report *report

	renamed    rename.Fields
	redactions []*redaction
	validator  *schema.Validator

	mu sync.Mutex // guards contracts
	// contracts has the active contracts for the objects of each organization, and under "" for personal ones.
	contracts map[urn.ID][]*contract.Contract
}

// load reads the contract of the cluster and the redactions.
func (g *guards) load(ctx context.Context) error {
	active, err := g.listContracts(ctx, "", contract.Active)

	var archived []*contract.Contract // renamed outlasts the contract
	if err == nil && active == nil {
		archived, err = g.listContracts(ctx, "", contract.Archived)
	}
	if err := g.tolerate(err, "contract.list was refused, so the contract of the type is unknown"); err != nil {
		return err
	}

	for _, c := range slices.Concat(active, archived) {
		_, g.renamed, _ = contract.ParseRenamed(c.Renamed) // the store has accepted them
	}

	g.contracts = map[urn.ID][]*contract.Contract{"": active}
	g.validator = schema.New()

	return g.tolerate(g.loadRedactions(ctx), "the rules cannot be listed, so redacted values are not noticed")
}

// tolerate turns the refusal of a call into a warning, since a key for a rewrite may be limited to objects.
func (g *guards) tolerate(err error, warning string) error {
	if f, ok := fault.Of(err); ok && f.Status() < http.StatusInternalServerError {
		g.report.warn(warning)
		return nil
	}

	return err
}

// listContracts returns the contracts with a status that apply to the objects of an organization.
func (g *guards) listContracts(ctx context.Context, org urn.ID, status string) (all []*contract.Contract, _ error) {
	runner := g.runner
	if org != "" {
		runner = remote.Adjusting(runner, func(call *op.Call) { call.Trace.OrgID = org })
	}

	for c, err := range client.Pages(ctx, runner, contract.List, contract.ListInput{Type: g.typ, Status: status}) {
		if err != nil {
			return nil, err
		}

		if c.OrgID == "" || c.OrgID == org {
			c.Digest = sha256.Sum256(c.Schema)
			all = append(all, &c)
		}
	}

	return all, nil
}

// contractsOf returns the active contracts for the objects of an organization. Only its members can read its own.
func (g *guards) contractsOf(ctx context.Context, org urn.ID) ([]*contract.Contract, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if known, ok := g.contracts[org]; ok {
		return known, nil
	}

	all, err := g.listContracts(ctx, org, contract.Active)
	if err != nil {
		all = g.contracts[""]
	}

	const warning = "you cannot read the contracts of some organizations, so the dry run has not checked those"
	if err := g.tolerate(err, warning); err != nil {
		return nil, err
	}

	g.contracts[org] = all

	return all, nil
}

// validate returns the reason why the contracts would refuse an edit, or nil. It runs the validator of the store
// here, since contract.validate would need a call for each object.
func (g *guards) validate(ctx context.Context, e *edit) (*reason, error) {
	all, err := g.contractsOf(ctx, e.object.OrgID)
	if err != nil {
		return nil, err
	}

	warning, f := contract.Enforce(g.validator, all, e.after.Append(nil), &contract.Budget{})
	if f != nil {
		return reasonOf(f), nil
	}

	for _, field := range g.renamed {
		if g.renamed.Conflict(e.after, field) != nil {
			detail := datapath.Spell(datapath.Of(field[0]...)) + " is renamed, and its paths would have different values"
			return &reason{string(fault.ValidationFailed), detail}, nil
		}
	}

	g.report.warn(warning)

	return nil, nil
}

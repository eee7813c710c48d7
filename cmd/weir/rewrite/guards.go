package rewrite

import (
	"context"
	"crypto/sha256"
	"net/http"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/server/schema"
)

// guards are the cluster's contract of the type, and the redactions that the caller can read. It is safe for concurrent
// use after load.
type guards struct {
	// runner makes calls outside of organizations and branches.
	runner op.Runner
	typ    string
	report *report

	renamed    rename.Fields
	redactions []*redaction
	// warning is the contract if it is active in the mode warn; nil otherwise.
	warning   *contract.Contract
	validator *schema.Validator
}

// load reads the contract and the redactions.
func (g *guards) load(ctx context.Context) error {
	const unknown = "contract.list was refused, so the contract of the type is unknown"
	if err := g.tolerate(g.loadContract(ctx), unknown); err != nil {
		return err
	}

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

func (g *guards) loadContract(ctx context.Context) error {
	c, err := remote.ClusterContract(ctx, g.runner, g.typ)
	if c == nil {
		return err
	}

	_, g.renamed, _ = contract.ParseRenamed(c.Renamed) // the store has accepted them
	if c.Status == contract.Active && c.Mode == contract.ModeWarn {
		c.Digest = sha256.Sum256(c.Schema)
		g.warning = c
		g.validator = schema.New()
	}

	return nil
}

// predictWarning reports the warning that the contract would give for some data. The batches of a dry run fail, and so
// return none.
func (g *guards) predictWarning(data canon.Value) {
	if g.warning != nil {
		text, _ := contract.Enforce(g.validator, []*contract.Contract{g.warning}, data.Append(nil), &contract.Budget{})
		g.report.warn(text)
	}
}

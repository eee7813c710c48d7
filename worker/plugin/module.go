package plugin

import (
	"cmp"
	"context"
	"errors"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/worker/plugin/sandbox"
)

// The causes of failures that last until the package is installed again, or its chunks are back.
const (
	moduleLost    = "module-lost"    // a restore could not open the module
	moduleDamaged = "module-damaged" // no intact copy of a chunk or of the key exists
)

var errModuleLost = errors.New("a restore has lost the module; install the package again with replace")

// module describes the module of a plugin to the sandbox. The reference is a part of its digest, so that installing the same package
// again ends a failure at once.
func (r *Runtime) module(p *integrations.Row) sandbox.Module {
	return sandbox.Module{
		Tenant: string(cmp.Or(p.OrgID, op.System)), Plugin: string(p.ID), Digest: p.Digest + p.Ref,
		Load: func(ctx context.Context) ([]byte, error) { return r.load(ctx, p) },
		Report: func(err error) {
			if !op.IsOutdatedBasis(err) {
				r.config.Log.Warn("failed to load a plugin", "plugin", p.ID, "error", err)
			}
		},
	}
}

// load reads the module of a plugin from the file store. It needs no leader, so an election never makes a hook fail.
func (r *Runtime) load(ctx context.Context, p *integrations.Row) ([]byte, error) {
	var content *op.Content
	var bodies blob.Bodies
	err := r.Store.Unconfirmed(ctx, func(v *op.View) (err error) {
		if now, ok := integrations.Find(v, p.ID); !ok || now.Ref != p.Ref {
			return op.OutdatedBasis() // it was upgraded or uninstalled meanwhile
		}
		if p.Ref == "" {
			return errModuleLost
		}
		bodies = op.UseIn[blob.Bodies](v)
		content, err = blob.Locate(v, p.Ref)
		return err
	})
	if err != nil {
		return nil, err
	}
	return bodies.Read(ctx, content)
}

// causeOf returns the cause of a run that has failed without a fault of the program.
func causeOf(ctx context.Context, err error) integrations.Failure {
	switch {
	case errors.Is(err, errModuleLost):
		return moduleLost
	case fault.Is(err, fault.DataDamaged), fault.Is(err, fault.NotFound), keys.IsLost(err):
		return moduleDamaged
	case errors.Is(err, sandbox.ErrOverloaded), ctx.Err() != nil:
		return integrations.Overloaded
	}
	return integrations.ModuleUnavailable
}

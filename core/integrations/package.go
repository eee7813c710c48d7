package integrations

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// Runtime is the service of the node that compiles and runs modules.
type Runtime interface {
	// Compile returns validation-failed with the cause unless a module can run. tenant takes turns with the others.
	Compile(ctx context.Context, tenant urn.ID, module []byte) error
	// RunBefore runs a before-hook for the changes of a tenant, and returns its standard output. The error is a Failure unless the
	// caller has given up, the node is stopping, or the plugin was replaced.
	RunBefore(ctx context.Context, p *Row, tenant urn.ID, input []byte) ([]byte, error)
	// CountFailure adds a failed before-hook to a later Report.
	CountFailure(plugin urn.ID)
}

// Failure is a word for the cause of a failed run, such as timeout.
type Failure string //nolint:errname // it is an outcome

// The failures after which the same call can succeed, also on another node.
const (
	// Overloaded is a run that had too little of the machine, or no process, in time. It does not count as a failure of the plugin.
	Overloaded Failure = "overloaded" //nolint:errname // it is an outcome
	// ModuleUnavailable is a module that the node cannot read or start now.
	ModuleUnavailable Failure = "module-unavailable" //nolint:errname // it is an outcome
)

func (f Failure) Error() string { return "the plugin failed: " + string(f) }

// Needs lists the services of the operations that take packages.
var Needs = slices.Concat(blob.BodyNeeds, contract.Needs, []op.Service{op.ServiceOf[Archives](), op.ServiceOf[Runtime]()})

// AdmitPackage is the admission of a call whose body is a package.
func AdmitPackage(v *op.View) op.Admission {
	a := op.Admission{Limit: MaxPackage, Buffer: true, Patience: 40 * time.Second} // compiling may take 30 s
	if f := growth.FileBytes.Check(v, v.Time, growth.Account{Owner: v.Caller.Accountable()}); f != nil {
		a.Refusal = f
	}
	return a
}

// ReadManifest returns the manifest of a package, if the package has a module unless the manifest has terms.
func ReadManifest(env op.Env, files Files) (m Manifest, err error) {
	var f *fault.Fault
	err = env.Glance(func(v *op.View) {
		m, f = ParseManifest(files.Manifest, v.Catalog)
		if m.ChecksRollbacks() {
			f = system.CheckLevel(v, "a hook with rollbacks", feature.Effects.Level())
		}
		if f == nil && m.namesPlaces() {
			f = system.CheckLevel(v, "a permission with the place of a secret", feature.SecretPlaces.Level())
		}
	})
	if err != nil {
		return m, err
	}

	if f == nil && m.ConfigSchema != nil {
		if f = op.Use[contract.Validator](env).Compile(m.schema(), nil); f != nil {
			f = InManifest(relocate(f, "/schema", "/config_schema"))
		}
	}

	switch {
	case f != nil:
		return m, f
	case m.Terms == nil && files.Module == nil:
		return m, fault.New(fault.ValidationFailed, "the package lacks %s; build the module, and add it to the archive", ModuleFile)
	case m.Terms != nil && (files.Module != nil || len(m.Requested()) > 0):
		return m, fault.New(fault.ValidationFailed, "a package with the terms of a connector cannot have a module, hooks or permissions")
	}

	return m, nil
}

// Digest returns the SHA-256 of a member of a package in hexadecimal; empty if the member is absent.
func Digest(member []byte) string {
	if member == nil {
		return ""
	}
	sum := sha256.Sum256(member)
	return hex.EncodeToString(sum[:])
}

// checkDigests returns a fault if a downloaded package differs from its statement. Only the marketplace verifies the signature.
func (files Files) checkDigests() *fault.Fault {
	var statement struct{ Body string }
	var signed struct {
		Manifest string `json:"manifest_sha256"`
		Module   string `json:"module_sha256"`
	}
	if files.Statement == nil || op.Unmarshal(files.Statement, &statement) == nil && op.Unmarshal(op.JSON(statement.Body), &signed) == nil &&
		signed.Manifest == Digest(files.Manifest) && signed.Module == Digest(files.Module) {
		return nil
	}
	return fault.New(fault.ValidationFailed, "the package differs from its statement.json; download it again, or pack only plugin.json and plugin.wasm")
}

// schema returns config_schema. A manifest records no edition, so it keeps the first.
func (m *Manifest) schema() contract.Schema {
	return contract.NewSchema(m.ConfigSchema, contract.FormatsAssert, contract.FirstEdition)
}

// relocate returns validation-failed for a fault of the validator, with other pointers.
func relocate(f *fault.Fault, from, to string) *fault.Fault {
	moved := fault.New(fault.ValidationFailed, "%s: %s", to[1:], f.Detail)
	for _, item := range f.Items {
		item.Pointer = to + strings.TrimPrefix(item.Pointer, from)
		moved = moved.At(item)
	}
	return moved
}

// validateConfig returns a fault unless the configuration fits the schema of the manifest. The view must have services.
func (p *Row) validateConfig(v *op.View) *fault.Fault {
	if p.Manifest.ConfigSchema == nil {
		return nil
	}
	op.MayParse(v, p.Configuration())
	config, f := canon.Parse(p.Configuration())
	if f != nil {
		return f
	}
	problems, f := op.UseIn[contract.Validator](v).Validate(p.Manifest.schema(), config, &contract.Budget{Turn: op.TurnOf(v)})
	if len(problems) > 0 {
		f = fault.New(fault.ValidationFailed, "does not fit config_schema at %q: %s", strings.TrimPrefix(problems[0].Pointer, "/data"), problems[0].Detail)
		f.Items = problems
	}
	if f == nil {
		return nil
	}
	return relocate(f, "/data", "/config")
}

// checkConfig is validateConfig for a command.
func (p *Row) checkConfig(tx *op.Tx) error {
	if p.Manifest.ConfigSchema == nil {
		return nil
	}
	_, err := tx.Ask(op.SubjectOf(p.Configuration()).Question("plugin-config", string(p.Manifest.ConfigSchema)), func(r *op.Rehearsal) ([]byte, error) {
		if f := p.validateConfig(r.View); f != nil {
			return nil, op.Refusal{Fault: f}
		}
		return nil, nil
	})
	return err
}

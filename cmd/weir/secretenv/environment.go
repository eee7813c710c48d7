package secretenv

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/envfile"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/urn"
)

// resolver replaces the references in an environment file by their values.
type resolver struct {
	runner    op.Runner
	variables []envfile.Variable
	scope     urn.ID
}

// environment is the result of resolving a file.
type environment struct {
	// assignments have the form NAME=value.
	assignments []string
	// served are the versions in use, without their values.
	served []secrets.Value
}

// resolve reads each secret once, so that a value and its slot belong to the same version.
func (r *resolver) resolve(ctx context.Context) (*environment, error) {
	e, values := &environment{}, map[secretName]secrets.Value{}
	for _, v := range r.variables {
		if name, slot, ok := parseReference(v.Value); ok {
			value, known := values[name]
			var err error
			if !known {
				value, err = secrets.Resolve.Call(ctx, r.runner, secrets.ResolveInput{Name: name.name, OwnerID: name.owner, ScopeID: r.scope})
				values[name], e.served = value, append(e.served, secrets.Value{SecretID: value.SecretID, Name: value.Name, Version: value.Version})
			}
			if err == nil {
				v.Value, err = partOf(value, slot)
			}
			if err != nil {
				failed := &failure.CallError{Err: err}
				if name.owner == "" && fault.Is(err, fault.SecretAccessDenied) {
					failed.Hint = "if weir offer list shows the reference, accept it, or write secret:OWNER/NAME"
				}
				return nil, errors.Join(fmt.Errorf("failed to resolve %s on line %d", v.Name, v.Line), failed)
			}
		}
		e.assignments = append(e.assignments, v.Name+"="+v.Value)
	}
	return e, nil
}

func partOf(v secrets.Value, slot bool) (string, error) {
	switch {
	case slot && v.Slot == "":
		return "", errors.New("the secret has no slot; set rotation.slots, or write the account into the file")
	case slot:
		return v.Slot, nil
	case strings.Contains(v.Value, "\x00"):
		return "", errors.New("the value contains a zero byte, which a variable cannot; store it in base64")
	}
	return v.Value, nil
}

// changes returns the secrets of an environment that have another active version, and the names of those to which the
// caller has no live reference any more.
func (r *resolver) changes(ctx context.Context, e *environment) (rotated []secrets.Value, ended []string, err error) {
	active := map[urn.ID]uint64{}
	for held, err := range client.Pages(ctx, r.runner, secrets.Held, secrets.HeldInput{}) {
		if err != nil {
			return nil, nil, err
		}
		active[held.SecretID] = held.ActiveVersion
	}
	for _, s := range e.served {
		switch version, ok := active[s.SecretID]; {
		case !ok:
			ended = append(ended, s.Name)
		case version != s.Version:
			s.Version = version
			rotated = append(rotated, s)
		}
	}
	return rotated, ended, nil
}

// note records that the process has learned of new versions.
func (e *environment) note(rotated []secrets.Value) {
	for i, s := range e.served {
		if at := slices.IndexFunc(rotated, func(r secrets.Value) bool { return r.SecretID == s.SecretID }); at >= 0 {
			e.served[i] = rotated[at]
		}
	}
}

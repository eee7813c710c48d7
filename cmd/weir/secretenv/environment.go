package secretenv

import (
	"cmp"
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

// variable is an assignment with the name of its file.
type variable struct {
	envfile.Variable
	path string
}

// resolver replaces the references in environment files by their values.
type resolver struct {
	runner    op.Runner
	variables []variable
	scope     urn.ID
}

// environment is the result of resolving the files.
type environment struct {
	// assignments have the form NAME=value. The last one of a name counts.
	assignments []string
	// served are the versions in use.
	served map[secretName]version
}

type version struct {
	secret urn.ID
	number uint64
}

// resolve reads each secret once, so that a value and its slot belong to the same version.
func (r *resolver) resolve(ctx context.Context) (*environment, error) {
	e, read, values := &environment{served: map[secretName]version{}}, map[secretName]secrets.Value{}, map[string]string{}
	for _, v := range r.variables {
		var err error
		name, slot, isReference := parseReference(v.Value)
		if _, known := read[name]; isReference && !known {
			read[name], err = secrets.Resolve.Call(ctx, r.runner, secrets.ResolveInput{Name: name.name, OwnerID: name.owner, ScopeID: r.scope})
			e.served[name] = version{read[name].SecretID, read[name].Version}
		}
		if !isReference {
			values[v.Name], err = v.Expand(values)
		} else if err == nil {
			values[v.Name], err = partOf(read[name], slot)
		}
		if err != nil {
			failed := &failure.CallError{Err: err}
			if name.owner == "" && fault.Is(err, fault.SecretAccessDenied) {
				failed.Hint = "if weir offer list shows the reference, accept it, or write secret:OWNER/NAME"
			}
			return nil, errors.Join(fmt.Errorf("failed to resolve %s on line %d of %s", v.Name, v.Line, v.path), failed)
		}
		e.assignments = append(e.assignments, v.Name+"="+values[v.Name])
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

// changes returns the names of an environment that have another version or another secret, and those without a live reference.
// Set resolves if the caller then resolves the names, so that the store decides which secret has a name.
func (r *resolver) changes(ctx context.Context, e *environment, resolves bool) (rotated map[secretName]version, ended []string, err error) {
	active, named := map[urn.ID]version{}, map[secretName]version{}
	for held, err := range client.Pages(ctx, r.runner, secrets.Held, secrets.HeldInput{}) {
		if err != nil {
			return nil, nil, err
		}
		v, accepted := version{held.SecretID, held.ActiveVersion}, held.Accepted == nil || *held.Accepted
		active[v.secret] = v
		if accepted {
			named[secretName{name: held.Name}] = v
		}
		// A stranger can offer the owner a secret with the same name, and must not cause a signal by that.
		if accepted || resolves || held.GrantedBy == held.OwnerID {
			named[secretName{held.OwnerID, held.Name}] = v
		}
	}
	rotated = map[secretName]version{}
	for name, served := range e.served {
		if now := cmp.Or(active[served.secret], named[name]); now.secret == "" {
			ended = append(ended, name.name)
		} else if now != served {
			rotated[name] = now
		}
	}
	slices.Sort(ended)
	return rotated, ended, nil
}

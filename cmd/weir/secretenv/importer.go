package secretenv

import (
	"context"
	"errors"
	"fmt"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/envfile"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/urn"
)

// importer stores variables as secrets of one owner, with a reference for one holder.
type importer struct {
	runner        op.Runner
	owner, holder urn.ID
	prefix        string
	overwrite     bool
}

// imported is a variable and its secret. Before it is stored, ID is set only if the secret exists.
type imported struct {
	Variable string `json:"variable"`
	ID       urn.ID `json:"id"`
	Name     string `json:"name"`
	Version  uint64 `json:"active_version"`
	HolderID urn.ID `json:"holder_id"`
	value    string
}

// plan finds the existing secrets, so that a conflict of names changes nothing.
func (m *importer) plan(ctx context.Context, variables []envfile.Variable) ([]imported, error) {
	items := make([]imported, len(variables))
	for i, v := range variables {
		items[i] = imported{Variable: v.Name, Name: m.prefix + v.Name, HolderID: m.holder, value: v.Value}
		found, err := secrets.List.Call(ctx, m.runner, secrets.ListInput{Name: items[i].Name, OwnerID: m.owner})
		switch {
		case err != nil:
			return nil, &failure.CallError{Err: err, Flags: map[string]string{"name": fmt.Sprintf("the name on line %d", v.Line)}}
		case len(found.Items) == 0:
		case m.overwrite && len(found.Items) > 1:
			return nil, &failure.CallError{
				Err:  fault.New(fault.AlreadyExists, "you have several secrets with the name %s; nothing was imported", items[i].Name),
				Hint: "use --org to name their organization, or --org none",
			}
		case m.overwrite:
			items[i].ID = found.Items[0].ID
		default:
			return nil, &failure.CallError{
				Err:  fault.New(fault.AlreadyExists, "you have a secret with the name %s; nothing was imported", items[i].Name),
				Hint: "use --prefix for other names, or --overwrite to store new versions",
			}
		}
	}
	return items, nil
}

// store completes the items, and returns the references of the variables that it has stored, also after an error.
func (m *importer) store(ctx context.Context, items []imported) (references map[string]string, err error) {
	references = map[string]string{}
	for i := range items {
		item := &items[i]
		if err := m.storeOne(ctx, item); err != nil {
			return references, errors.Join(
				fmt.Errorf("failed to import %s; the variables before it are imported, and the next import continues with it", item.Variable),
				&failure.CallError{Err: err, Flags: map[string]string{"holder_id": "--holder"}})
		}
		references[item.Variable] = valuePrefix + secretName{m.owner, item.Name}.String()
	}
	return references, nil
}

func (m *importer) storeOne(ctx context.Context, item *imported) error {
	if item.ID != "" {
		return m.replace(ctx, item)
	}
	s, err := secrets.Create.Call(ctx, m.runner, secrets.CreateInput{Name: item.Name, Value: item.value})
	if err != nil {
		return err
	}
	item.ID, item.Version = s.ID, s.ActiveVersion
	if err := m.grant(ctx, s.ID); err != nil { // a wrong holder must not leave the name taken
		_, failed := secrets.Archive.Call(context.WithoutCancel(ctx), m.runner, secrets.Input{ID: s.ID})
		return errors.Join(err, failed)
	}
	return nil
}

// replace stores a new version after it has made sure that the holder has a reference.
func (m *importer) replace(ctx context.Context, item *imported) error {
	id, held := secrets.Input{ID: item.ID}, false
	for r, err := range client.Pages(ctx, m.runner, secrets.Refs, secrets.PageInput{Input: id}) {
		if err != nil {
			return err
		}
		held = held || r.HolderID == m.holder && r.Status == "active"
	}
	if !held {
		if err := m.grant(ctx, item.ID); err != nil {
			return err
		}
	}
	s, err := secrets.Rotate.Call(ctx, m.runner, secrets.RotateInput{Input: id, Value: item.value})
	item.Version = s.ActiveVersion
	return err
}

func (m *importer) grant(ctx context.Context, secret urn.ID) error {
	_, err := secrets.Grant.Call(ctx, m.runner, secrets.GrantInput{Input: secrets.Input{ID: secret}, HolderID: m.holder})
	return err
}

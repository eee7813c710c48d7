package secretenv

import (
	"cmp"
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

// store completes the items, and returns the references of the variables that it has stored and read back, also after an error.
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
	if err = m.readBack(ctx, item); err == nil {
		err = m.grant(ctx, s.ID)
	}
	if err != nil { // a failure must not leave the name taken
		_, failed := secrets.Archive.Call(context.WithoutCancel(ctx), m.runner, secrets.Input{ID: s.ID})
		return errors.Join(err, failed)
	}
	return nil
}

// replace stores a new version after it has made sure that the holder has a reference.
func (m *importer) replace(ctx context.Context, item *imported) error {
	if _, err := m.grantOnce(ctx, item.ID); err != nil {
		return err
	}
	s, err := secrets.Rotate.Call(ctx, m.runner, secrets.RotateInput{Input: secrets.Input{ID: item.ID}, Value: item.value})
	if err != nil {
		return err
	}
	item.Version = s.ActiveVersion
	return m.readBack(ctx, item)
}

// readBack returns an error unless the store returns the value of an item. If the owner cannot reveal it, it uses a temporary reference.
func (m *importer) readBack(ctx context.Context, item *imported) error {
	id := secrets.Input{ID: item.ID}
	read, err := secrets.Reveal.Call(ctx, m.runner, secrets.RevealInput{Input: id})
	if fault.Is(err, fault.PermissionDenied) || fault.Is(err, fault.StepUpRequired) {
		var own secrets.GrantOutput
		if own, err = secrets.Grant.Call(ctx, m.runner, secrets.GrantInput{Input: id, HolderID: m.owner, Limits: secrets.Limits{MaxUses: 1}}); err == nil {
			read, err = secrets.Resolve.Call(ctx, m.runner, secrets.ResolveInput{SecretID: item.ID})
			_, failed := secrets.RevokeRef.Call(context.WithoutCancel(ctx), m.runner, secrets.RefInput{ID: own.ID})
			err = cmp.Or(err, failed)
		}
	}
	if err == nil && read.Value != item.value {
		return errors.New("the store returned another value than the one in the file")
	}
	return err
}

// share gives the holder the references that are in the file, and returns the new ones. It warns of secrets that the caller does not manage.
func (m *importer) share(ctx context.Context, variables []envfile.Variable, warn func(*envfile.Variable, string)) (items []imported, err error) {
	for _, v := range variables {
		name, _, ok := parseReference(v.Value)
		if !ok || name.name == "" {
			continue
		}
		found, err := secrets.List.Call(ctx, m.runner, secrets.ListInput{Name: name.name, OwnerID: cmp.Or(name.owner, m.owner)})
		granted := false
		if err == nil && len(found.Items) == 1 {
			granted, err = m.grantOnce(ctx, found.Items[0].ID)
		}
		switch {
		case granted:
			s := found.Items[0]
			items = append(items, imported{Variable: v.Name, ID: s.ID, Name: s.Name, Version: s.ActiveVersion, HolderID: m.holder})
		case err == nil && len(found.Items) > 1:
			warn(&v, "no reference was granted, because several secrets have the name; use --org to name their organization, or --org none")
		case err == nil && len(found.Items) == 0, fault.Is(err, fault.PermissionDenied) && name.owner != m.owner:
			warn(&v, "no reference was granted, because you manage no secret with the name; ask its owner to run weir secret grant")
		case err != nil:
			return nil, errors.Join(fmt.Errorf("failed to grant the reference of %s on line %d", v.Name, v.Line),
				&failure.CallError{Err: err, Flags: map[string]string{"holder_id": "--holder"}})
		}
	}
	return items, nil
}

// grantOnce gives the holder a reference unless it has an active one, and reports whether it did.
func (m *importer) grantOnce(ctx context.Context, secret urn.ID) (bool, error) {
	for r, err := range client.Pages(ctx, m.runner, secrets.Refs, secrets.PageInput{Input: secrets.Input{ID: secret}}) {
		if err != nil || r.HolderID == m.holder && r.Status == "active" {
			return false, err
		}
	}
	err := m.grant(ctx, secret)
	return err == nil, err
}

func (m *importer) grant(ctx context.Context, secret urn.ID) error {
	_, err := secrets.Grant.Call(ctx, m.runner, secrets.GrantInput{Input: secrets.Input{ID: secret}, HolderID: m.holder})
	return err
}

// Package typed calls the operations on objects with the types that weir model types generates:
//
//	contacts := typed.Of(c, model.ContactType)
//	ann, err := contacts.Create(ctx, model.ContactCreate{Name: "Ann"}, objects.CreateInput{})
//
// Each method takes the input of its operation for the options, and sets the type and the data in it.
package typed

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Type is a generated object type, with the Go types of its data as they are read, and for each kind of write.
type Type[D, C, U, P, M any] interface {
	Name() string
	Shapes() (D, C, U, P, M)
}

// Reference is a generated type for the IDs of objects with the data D.
type Reference[D any] interface {
	~string
	Target() (string, D)
}

// Object is an object with decoded data. If the response has none, Data is zero and Object.Data is nil.
type Object[D any] struct {
	objects.Object
	Data D `json:"data"`
}

// Page is a page of a list.
type Page[D any] struct {
	op.Page[objects.Object]
	Items []Object[D] `json:"items"`
	// Misfits has the objects that are missing from Items. One of them must not make the whole list fail.
	Misfits []*MisfitError `json:"-"`
}

// MisfitError reports an object that does not fit the generated type. If a write returns it, the write has succeeded.
type MisfitError struct {
	Object objects.Object
	Err    error
}

func (e *MisfitError) Error() string {
	return fmt.Sprintf("typed: %s does not fit the generated type: %v", e.Object.ID, e.Err)
}

func (e *MisfitError) Unwrap() error { return e.Err }

// Objects has the operations on the objects of one type.
type Objects[D, C, U, P, M any] struct {
	runner op.Runner
	name   string
}

// Of returns the operations on the objects of a type.
func Of[D, C, U, P, M any](r op.Runner, t Type[D, C, U, P, M]) Objects[D, C, U, P, M] {
	return Objects[D, C, U, P, M]{runner: r, name: t.Name()}
}

// Create calls object.create.
func (o Objects[D, C, U, P, M]) Create(ctx context.Context, data C, in objects.CreateInput) (_ Object[D], err error) {
	in.Type = o.name
	if in.Data, err = json.Marshal(data); err != nil {
		return Object[D]{}, err
	}
	return o.result(objects.Create.Call(ctx, o.runner, in))
}

// Get calls object.get. An object of another type is not found.
func (o Objects[D, C, U, P, M]) Get(ctx context.Context, in objects.GetInput) (Object[D], error) {
	return o.result(o.find(ctx, in))
}

// find reads an object without decoding it, so that a write can mend one that does not fit.
func (o Objects[D, C, U, P, M]) find(ctx context.Context, in objects.GetInput) (objects.Object, error) {
	found, err := objects.Get.Call(ctx, o.runner, in)
	if err == nil && found.Type != o.name {
		err = fault.New(fault.NotFound, "the object is not of the type %s", o.name)
	}
	return found, err
}

// Update calls object.update, after a Get that checks the type.
func (o Objects[D, C, U, P, M]) Update(ctx context.Context, data U, in objects.UpdateInput) (_ Object[D], err error) {
	if _, err := o.find(ctx, objects.GetInput{ID: in.ID}); err != nil {
		return Object[D]{}, err
	}

	if in.Data, err = json.Marshal(data); err != nil {
		return Object[D]{}, err
	}
	return o.result(objects.Update.Call(ctx, o.runner, in))
}

// Patch calls object.patch, after a Get that checks the type.
func (o Objects[D, C, U, P, M]) Patch(ctx context.Context, patch P, in objects.PatchInput) (_ Object[D], err error) {
	if _, err := o.find(ctx, objects.GetInput{ID: in.ID, AllData: in.AllData}); err != nil {
		return Object[D]{}, err
	}

	if in.Patch, err = json.Marshal(patch); err != nil {
		return Object[D]{}, err
	}
	return o.result(objects.Patch.Call(ctx, o.runner, in))
}

// Modify calls object.modify, after a Get that checks the type. It sets the parts that change has in the input.
func (o Objects[D, C, U, P, M]) Modify(ctx context.Context, change M, in objects.ModifyInput) (Object[D], error) {
	var parts map[string]op.JSON
	encoded, err := json.Marshal(change)
	if err == nil {
		err = json.Unmarshal(encoded, &parts)
	}
	if err != nil {
		return Object[D]{}, err
	}

	inputs := map[string]*op.JSON{"set": &in.Set, "add": &in.Add, "insert": &in.Insert, "remove": &in.Remove}
	for name, input := range inputs {
		if parts[name] != nil {
			*input = parts[name]
		}
	}

	if _, err := o.find(ctx, objects.GetInput{ID: in.ID, AllData: in.AllData}); err != nil {
		return Object[D]{}, err
	}

	return o.result(objects.Modify.Call(ctx, o.runner, in))
}

// Upsert calls object.upsert, and reports whether the object existed.
func (o Objects[D, C, U, P, M]) Upsert(
	ctx context.Context, data C, in portable.UpsertInput,
) (object Object[D], existing bool, err error) {
	in.Type = o.name
	if in.Data, err = json.Marshal(data); err != nil {
		return object, false, err
	}

	out, err := portable.Upsert.Call(ctx, o.runner, in)
	object, err = o.result(out.Object, err)

	return object, out.Existing, err
}

// List calls object.list.
func (o Objects[D, C, U, P, M]) List(ctx context.Context, in objects.ListInput) (page Page[D], err error) {
	in.Type = o.name
	page.Page, err = objects.List.Call(ctx, o.runner, in)

	for _, item := range page.Page.Items {
		if object, misfit := decode[D](item, o.name); misfit != nil {
			page.Misfits = append(page.Misfits, misfit)
		} else {
			page.Items = append(page.Items, object)
		}
	}

	return page, err
}

// All iterates over the items of all pages of a list. It continues after a MisfitError, and ends after any other error.
func (o Objects[D, C, U, P, M]) All(ctx context.Context, in objects.ListInput) iter.Seq2[Object[D], error] {
	in.Type = o.name
	return func(yield func(Object[D], error) bool) {
		for item, err := range client.Pages(ctx, o.runner, objects.List, in) {
			if !yield(o.result(item, err)) {
				return
			}
		}
	}
}

// Included returns the target of a reference from the field Included of a response. It returns false if the response
// lacks the object, or if that does not fit the generated type. If the reference can be in a copy from a partner, use
// IncludedFrom.
func Included[D any, R Reference[D]](included *map[urn.ID]objects.Object, id R) (Object[D], bool) {
	if included == nil {
		return Object[D]{}, false
	}

	name, _ := id.Target()
	object, misfit := decode[D]((*included)[urn.ID(id)], name)

	return object, misfit == nil
}

// IncludedFrom is Included for a reference in the data of an object. If that is a copy from a partner, it contains the
// partner's IDs, and the target is another copy of the same connector.
func IncludedFrom[D any, R Reference[D]](
	included *map[urn.ID]objects.Object, from objects.Object, id R,
) (Object[D], bool) {
	return Included(included, R(from.Target(urn.ID(id))))
}

func (o Objects[D, C, U, P, M]) result(raw objects.Object, err error) (Object[D], error) {
	if err != nil {
		return Object[D]{}, err
	}

	object, misfit := decode[D](raw, o.name)
	if misfit != nil {
		return Object[D]{}, misfit
	}

	return object, nil
}

func decode[D any](raw objects.Object, name string) (Object[D], *MisfitError) {
	if raw.Type != name {
		return Object[D]{}, &MisfitError{Object: raw, Err: fmt.Errorf("its type is not %s", name)}
	}

	object := Object[D]{Object: raw}
	if len(raw.Data) == 0 {
		return object, nil
	}

	if err := json.Unmarshal(raw.Data, &object.Data); err != nil {
		return Object[D]{}, &MisfitError{Object: raw, Err: err}
	}

	return object, nil
}

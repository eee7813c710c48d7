package verbs

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/template"
	"github.com/weir-store/weir/core/urn"
)

const templateKey = "--template"

// base is the template whose data the arguments, flags and file of a command override. They are merged here
// and not by the store, so that one version serves a whole batch, and secrets are sent only with the command.
type base struct {
	record
	// pinned is the value of the flag that selects the same version again.
	pinned  string
	foreign bool
}

// templateFlag adds the flag --template.
func (v *verb) templateFlag() {
	v.command.Flags().StringVar(&v.template, "template", "", "object whose data are the input, as `ID[@VERSION]`; flags and --file override them")
	_ = v.command.RegisterFlagCompletionFunc("template", v.target.CompleteID(urn.PrefixObject)) // the flag exists and has no completion yet
}

// loadTemplate reads the template of the flag, if any. One call returns the data and their authorship, so no change can come between them.
func (v *verb) loadTemplate(c *cobra.Command) error {
	if !c.Flags().Changed("template") {
		return nil
	}

	text, version, pinned := strings.Cut(v.template, "@")
	id, f := urn.Normalize(urn.PrefixObject, text)
	number, err := strconv.ParseUint(strings.TrimPrefix(version, "v"), 10, 31)
	if f != nil || pinned && (err != nil || number == 0) {
		return &failure.UsageError{Key: templateKey, Problem: "is not the ID of an object with an optional version", Fix: "write obj_... or obj_...@3"}
	}

	runner, endpoint, err := v.target.Connect(false)
	if err != nil {
		return err
	}

	out, err := template.Render.Call(c.Context(), v.target.Patient(v.target.Renewing(runner, endpoint)), template.RenderInput{ID: id, Version: number})
	if err != nil {
		return &failure.CallError{Hint: "The object or version of --template could not be read; nothing was created.", Err: err}
	}

	v.base = &base{record: record{file: templateKey}, pinned: fmt.Sprintf("%s@%d", id, out.Version), foreign: out.Foreign}
	if out.Foreign && !pinned {
		return &failure.UsageError{
			Key:     templateKey,
			Problem: fmt.Sprintf("version %d, written by %s, may contain input of another principal, which would run with your rights", out.Version, output.Clean(string(out.CreatedBy))),
			Fix:     fmt.Sprintf("review it with weir template render %s --version %d, then use --template %s", id, out.Version, v.base.pinned),
		}
	}

	if v.base.Value, f = canon.Parse(out.Data); f != nil {
		return f
	}

	return v.checkMembers(&v.base.record)
}

// inherited returns the template's value for a field, unless the record removes it with null.
func (b *base) inherited(f *op.Field, r *record) (canon.Value, bool) {
	if b == nil {
		return canon.Value{}, false
	}
	if r != nil {
		if value, ok := r.Get(f.Name); ok && value.Kind == canon.Null {
			return canon.Value{}, false
		}
	}
	return b.member(f)
}

// merge applies the value of a field as a merge patch to the template's value.
func (b *base) merge(name string, value []byte) []byte {
	if b == nil {
		return value
	}
	patch, f := canon.Parse(value)
	if f != nil {
		return value // the store rejects it with the position
	}
	inherited, _ := b.Get(name)
	return canon.Merge(inherited, patch).Append(nil)
}

// fromTemplate reports whether the value at a pointer of the input comes from the template, and not from a flag or the record.
func (v *verb) fromTemplate(r *record, pointer string) bool {
	if v.base == nil || !sets(v.base.Value, pointer) {
		return false
	}
	override := canon.Value{Kind: canon.Object}
	if r != nil {
		override = r.Value
	}
	for i := range v.command.Flags().NArg() {
		override = override.With(v.path[i].Name, canon.Value{})
	}
	for _, in := range v.inputs {
		if value, f := canon.Parse(in.json); f == nil {
			override = override.With(in.field.Name, value)
		}
	}
	return !sets(override, pointer)
}

// sets reports whether a merge patch has a value at a pointer, or replaces a value around it.
func sets(patch canon.Value, pointer string) bool {
	if pointer == "" || patch.Kind != canon.Object {
		return true
	}
	name := topName(pointer)
	for _, m := range patch.Members {
		if canon.Pointer(m.Name) == name {
			return sets(m.Value, pointer[1+len(name):])
		}
	}
	return false
}

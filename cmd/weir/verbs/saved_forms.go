package verbs

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// This file handles the records that a query returns in another form than their update takes them.

// query returns a query of the same noun, or nil.
func (v *verb) query(name string) *op.Operation {
	if v.set == nil {
		return nil
	}

	all := v.set.Operations()
	if i := slices.IndexFunc(all, func(o *op.Operation) bool { return o.Verb == name }); i >= 0 {
		return all[i]
	}

	return nil
}

// savedShape returns the output of a query of the same noun if the verb is set, and otherwise nil.
func (v *verb) savedShape(query string) *op.Shape {
	if o := v.query(query); o != nil && v.op.Verb == "set" {
		return o.Output
	}

	return nil
}

// listName returns the member of a saved list that has its records.
func (v *verb) listName() string {
	if list := v.savedShape("list"); list != nil && len(list.Fields) == 1 && list.Fields[0].Form == op.FormArray {
		return list.Fields[0].Name
	}

	return "items"
}

// savedArgument returns the value of a record for an argument. A record that belongs to a scope, such as a setting,
// has the ID of that scope under another name.
func (v *verb) savedArgument(f *op.Field, r *record) (canon.Value, bool) {
	value, ok := r.member(f)
	fits := urn.IsValid(urn.ID(value.Text), f.Prefixes...)
	if fits || r == nil || f.Name != "id" || !strings.HasPrefix(v.op.Verb, "set") {
		return value, ok
	}

	// An inherited setting names the scope above, which the user has not asked to change.
	if isInherited(r) {
		return canon.Value{}, false
	}

	for _, name := range []string{"source_scope_id", "scope_id", "org_id"} {
		isOwnID := ok && name != "source_scope_id" // it can be a name
		if scope, _ := r.Get(name); !isOwnID && !v.isInput(name) && urn.IsValid(urn.ID(scope.Text), f.Prefixes...) {
			return scope, true
		}
	}

	return value, ok
}

func isInherited(r *record) bool {
	inherited, _ := r.Get("inherited")
	return inherited.Bool
}

// dropVoidVersion removes a version that cannot be a precondition: 0 for a record that was never set, and the
// version of an inherited setting, which belongs to another scope.
func (v *verb) dropVoidVersion(r *record) {
	f, takesVersion := v.op.Input.Field("version")
	version, _ := r.Get("version")
	if takesVersion && (isInherited(r) || (version.Text == "0" && f.Min > 0 && r.hasOutputs(v))) {
		r.remove("version")
	}
}

// hasOutputs reports whether a record has members that are not inputs, as a saved one has.
func (r *record) hasOutputs(v *verb) bool {
	return slices.ContainsFunc(r.Members, func(m canon.Member) bool { return !v.isInput(m.Name) })
}

func (r *record) remove(name string) {
	r.Members = slices.DeleteFunc(r.Members, func(m canon.Member) bool { return m.Name == name })
}

// unpackQuotas adds the inputs of quota.set for the list in a saved record. Without them, it would remove all quotas.
func (v *verb) unpackQuotas(r *record) {
	quotas, saved := r.Get("quotas")
	if !saved || v.op.Noun != "quota" {
		return
	}

	soft := canon.Value{Kind: canon.Array}
	for _, q := range quotas.Elems {
		metric, _ := q.Get("metric")
		limit, _ := q.Get("limit")
		if _, written := r.Get(metric.Text); written || limit.Kind == canon.Null || !v.isInput(metric.Text) {
			continue
		}

		r.Value = r.With(metric.Text, limit)
		if isSoft, _ := q.Get("soft"); isSoft.Bool {
			soft.Elems = append(soft.Elems, metric)
		}
	}

	if _, written := r.Get("soft"); !written && len(soft.Elems) > 0 {
		r.Value = r.With("soft", soft)
	}

	r.remove("quotas")
}

// warnOfLostSecret warns if a saved identity provider replaces the stored one, since no output has its secret.
func (v *verb) warnOfLostSecret(r *record) {
	const secret = "client_secret"
	_, saved := r.Get("changed_at")
	_, written := r.Get(secret)
	if saved && v.isInput(secret) && !written && !v.hasFlagValue(secret) {
		printWarning(v.command, r.place("")+": a saved provider has no client secret, so it becomes a public client; "+
			"if it had a secret, repeat the command with --client-secret")
	}
}

// acceptSavedUser lets user.update take a saved user. That has neither of the fields which the operation sets.
func (v *verb) acceptSavedUser() {
	v.wrap = func(_ *cobra.Command, r op.Runner, _ *names.Finder) (op.Runner, error) { return savedUser{r, v}, nil }
}

type savedUser struct {
	op.Runner
	verb *verb
}

// Run implements op.Runner. It returns the user if a file has nothing to change.
func (s savedUser) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	get := s.verb.query("get")
	if in, _ := canon.Parse(call.Input); get == nil || s.verb.file == "" || len(in.Members) != 1 {
		return s.Runner.Run(ctx, call)
	}

	printWarning(s.verb.command, "nothing was changed, because the file has neither email nor password; "+
		"to change the name, use weir principal update")

	return s.Runner.Run(ctx, &op.Call{Op: get.Name, Operation: get, Input: call.Input, Token: call.Token})
}

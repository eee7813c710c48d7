package verbs

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// resolver replaces what users write in place of times and ids: durations and names.
type resolver struct {
	verb    *verb
	records []*record
	finder  *names.Finder
	now     time.Time
	// record is the source of the current input, if any, and changed reports a replacement in it.
	record  *record
	changed bool
	// postponed reports that a text which can be an id or a name was left as an id. With all, such
	// texts are looked up too.
	postponed, all bool
	// retryFlags contains flags with the times that replaced their durations, and with the version of the template.
	retryFlags []string
}

// call makes the replacements in a call, and reports whether there were any.
func (r *resolver) call(ctx context.Context, call *op.Call) (changed bool, err error) {
	ctx, cancel := r.verb.target.Context(ctx)
	defer cancel()
	if call.Items == nil {
		call.Input, err = r.input(ctx, call.Input, first(r.records))
		return r.changed, err
	}
	call.Items = slices.Clone(call.Items)
	for i, item := range call.Items {
		if call.Items[i].Input, err = r.input(ctx, item.Input, r.records[i]); err != nil {
			return false, err
		}
		changed = changed || r.changed
	}
	return changed, nil
}

func (r *resolver) input(ctx context.Context, raw op.JSON, from *record) (op.JSON, error) {
	r.record, r.changed = from, false
	v, f := canon.Parse(raw)
	if f != nil {
		return raw, nil // the store rejects it with the position
	}
	if err := r.value(ctx, nil, r.verb.op.Input, nil, &v, ""); err != nil || !r.changed {
		return raw, err
	}
	return v.Append(nil), nil
}

// value makes the replacements in the value of a field, whose ids have the prefixes ids.
func (r *resolver) value(ctx context.Context, f *op.Field, s *op.Shape, ids []string, v *canon.Value, at string) error {
	switch {
	case v.Kind == canon.Object && s.Form == op.FormObject:
		for i, m := range v.Members {
			if f, ok := s.Field(m.Name); ok {
				if err := r.value(ctx, f, f.Shape, r.verb.prefixes(f, s, *v), &v.Members[i].Value, at+"/"+canon.Pointer(m.Name)); err != nil {
					return err
				}
			}
		}
	case v.Kind == canon.Array && s.Form == op.FormArray:
		for i := range v.Elems {
			if err := r.value(ctx, f, s.Elem, ids, &v.Elems[i], at+"/"+strconv.Itoa(i)); err != nil {
				return err
			}
		}
	case v.Kind == canon.String && v.Text != "":
		text, err := r.text(ctx, f, s, ids, v.Text, at)
		r.changed, v.Text = r.changed || text != v.Text, text
		return err
	}
	return nil
}

func (r *resolver) text(ctx context.Context, f *op.Field, s *op.Shape, ids []string, text, at string) (string, error) {
	o, flag := r.verb.op, r.verb.flagNames()[topName(at)]
	place := flag
	if _, written := r.record.member(f); written || !f.Path || r.verb.fromTemplate(r.record, at) {
		if line := r.verb.line(r.record, at); line != "" {
			place = line + ": " + f.Name
		}
	}

	if s.Format == "time" || (f.Hints.Past && (duration.MatchString(text) || timeOfDay.MatchString(text))) {
		t, err := parseTime(text, countsBack(o, f), r.now)
		if err != nil {
			return "", &failure.UsageError{Key: place, Problem: err.Error()}
		}
		if t != text && timeOfDay.MatchString(text) { // the zone of a server or a container can be a surprise
			r.verb.command.PrintErrf("note: %s %s is %s\n", place, text, t)
		}
		if t != text && place == flag && at == "/"+f.Name && !slices.Contains(r.retryFlags, flag+" "+t) {
			r.retryFlags = append(r.retryFlags, flag+" "+t)
		}
		return t, nil
	}

	ref := names.Reference{Place: place, Text: text, Prefixes: ids, Free: len(f.Prefixes) == 0}
	inBody := o.Kind == op.KindCommand && !f.Path && !f.Query
	switch {
	case len(ref.Prefixes) == 0, inBody && at == "/id": // the id of a new principal
		return text, nil
	case r.verb.fromTemplate(r.record, at) && r.verb.base.foreign: // its author could give the name to another entity after the review
		return text, nil
	case inBody && !r.all && !ref.Free && !f.Hints.Selects && ref.Uncertain():
		r.postponed = true
		return text, nil
	}
	id, err := r.finder.ID(ctx, ref)
	return string(id), err
}

var (
	principalPrefixes = []string{names.Principal}
	scopePrefixes     = []string{urn.PrefixScope, urn.PrefixOrg}
	// implied contains the id prefixes for fields that declare none, by the name of the field or of
	// the type that another field names.
	implied = map[string][]string{
		"actor_id": principalPrefixes, "impersonator_id": principalPrefixes, "principal": principalPrefixes,
		"scope_id": scopePrefixes, "scope": scopePrefixes, "rule": {urn.PrefixRule},
		urn.PrefixUser: {urn.PrefixUser}, urn.PrefixService: {urn.PrefixService}, urn.PrefixOrg: {urn.PrefixOrg}, urn.PrefixScope: {urn.PrefixScope},
	}
)

// prefixes returns the prefixes of the ids in a field of an object with the shape s; none if they are unknown.
func (v *verb) prefixes(f *op.Field, s *op.Shape, object canon.Value) []string {
	stem, reference := strings.CutSuffix(f.Name, "_id")
	switch {
	case len(f.Prefixes) > 0:
		return f.Prefixes
	case reference && implied[f.Name] != nil:
		return implied[f.Name]
	}
	kind, ok := object.Get(stem + "_type")
	if field, known := s.Field(stem + "_type"); ok && (!known || field.Enum == nil) { // applications choose types such as job
		return implied[kind.Text]
	}
	if !ok {
		kind, ok = object.Get(stem + "_entity")
	}
	if !ok && (stem == "id" || stem == "target") {
		kind, _ = object.Get("entity")
	}
	if ids := implied[kind.Text]; ids != nil || kind.Text == "" {
		return ids
	}
	return v.target.Kinds.PrefixesOf(kind.Text)
}

// idsFirst sends a command with the texts that can be ids or names as ids, and looks them up only if
// the store does not know one. Commands can give access to a principal that the caller cannot see, and
// another principal must not get it by using that id as its name.
type idsFirst struct {
	op.Runner
	resolver *resolver
}

// Run implements op.Runner.
func (g idsFirst) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	reply, refusal := g.Runner.Run(ctx, call)
	if !fault.Is(refusal, fault.NotFound) {
		return reply, refusal
	}
	named := *call
	g.resolver.all = true
	if changed, err := g.resolver.call(ctx, &named); err != nil || !changed {
		return nil, cmp.Or(err, refusal)
	}
	// A key belongs to one input. A retry of the command derives the same one.
	named.IdempotencyKey = fmt.Sprintf("%x", sha256.Sum256([]byte(call.IdempotencyKey)))
	return g.Runner.Run(ctx, &named)
}

package importplan

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/internal/datafile"
)

// Limits that keep the cost of a sample independent of the number of stored objects.
const (
	// samplePages is the number of pages that are read from one source.
	samplePages = 5
	// sampleScopes is the number of scopes that are sources.
	sampleScopes = 20
	// sampleSearches is the number of paths that are searched for if the pages of a source lack them.
	sampleSearches = 8
	// sampleTime limits all queries that may have to wait for the cache of the node.
	sampleTime = 10 * time.Second
)

// maxNamed is the number of paths in a note.
const maxNamed = 20

// storedPath is a path into the data, with the values that a sample of the stored objects has there.
type storedPath struct {
	path []string
	// onlyForNotes reports whether the values cannot change a kind, so that they are not worth a search.
	onlyForNotes bool
	datafile.Stored
}

// source is a list of objects to which a stranger cannot add any.
type source struct {
	runner op.Runner
	input  objects.ListInput
}

// sampler reads sources in order. The first one that has values at a path decides its kind.
type sampler struct {
	objectType string
	// open are the paths without values.
	open     []*storedPath
	deadline time.Time
	// full reports whether a source had more objects than were read, which ends the sample.
	full bool
	// incomplete reports whether objects with values at the open paths may have been missed.
	incomplete bool
}

// sample adds stored values to paths: from the caller's own objects, then from the scope, environment or organization of the import,
// and then from the scopes that the caller has accepted.
func (d *Destination) sample(ctx context.Context, objectType string, paths []*storedPath) error {
	s := &sampler{objectType: objectType, open: slices.Clone(paths), deadline: time.Now().Add(sampleTime)}
	err := s.readAll(ctx, d.sources())
	if err == nil && !s.done() && len(s.missing()) > 0 {
		err = s.readScopes(ctx, d.Runner)
	}
	if IsDenied(err) {
		s.incomplete, err = true, nil
	}
	if missing := s.missing(); err == nil && s.incomplete && len(missing) > 0 {
		var names []string
		for _, p := range missing[:min(len(missing), maxNamed)] {
			names = append(names, fmt.Sprintf("%q", datafile.Name(p.path)))
		}
		d.Note("some stored objects could not be read, so the file alone decides the kinds of " + strings.Join(names, ", "))
	}
	return err
}

func (d *Destination) sources() (sources []source) {
	if d.Environment != "" {
		sources = append(sources, source{d.Runner, objects.ListInput{Where: objects.Where{EnvironmentID: d.Environment}}})
	}
	sources = append(sources, source{d.inOrg(), objects.ListInput{OwnedOnly: true}})
	if d.Scope != "" {
		sources = append(sources, source{d.Runner, objects.ListInput{Where: objects.Where{ScopeID: d.Scope}}})
	}
	if d.Org != "" {
		sources = append(sources, source{d.inOrg(), objects.ListInput{}}, source{d.Runner, objects.ListInput{OwnedOnly: true}})
	}
	return sources
}

func (s *sampler) done() bool { return s.full || len(s.open) == 0 }

// missing returns the open paths whose values could change a kind.
func (s *sampler) missing() []*storedPath {
	return slices.DeleteFunc(slices.Clone(s.open), func(p *storedPath) bool { return p.onlyForNotes })
}

// readScopes reads the objects that are shared into the caller's accepted scopes.
func (s *sampler) readScopes(ctx context.Context, runner op.Runner) error {
	var sources []source
	scopes := func(cursor string) (op.Page[tenancy.Scope], error) {
		in := tenancy.ListInput{Filter: tenancy.Filter{Accepted: true}, Paging: op.Paging{Limit: sampleScopes, Cursor: cursor}}
		return tenancy.List.Call(ctx, runner, in)
	}
	for scope, err := range items(scopes) {
		if IsDenied(err) { // the key may list only objects, and the other sources are complete
			return nil
		}
		if err != nil {
			return err
		}
		sources = append(sources, source{runner, objects.ListInput{Where: objects.Where{ScopeID: scope.ID}}})
		if len(sources) == sampleScopes {
			break
		}
	}
	return s.readAll(ctx, sources)
}

func (s *sampler) readAll(ctx context.Context, sources []source) error {
	for _, from := range sources {
		if s.done() {
			break
		}
		if err := s.read(ctx, from); err != nil {
			return err
		}
	}
	return nil
}

// read reads the newest objects of a source, and searches the others for the paths that these lack.
func (s *sampler) read(ctx context.Context, from source) error {
	for page := 0; page == 0 || page < samplePages && from.input.Cursor != ""; page++ {
		next, err := s.readPage(ctx, from, s.open)
		if err != nil {
			return err
		}
		from.input.Cursor = string(next)
	}
	s.closePaths()
	if from.input.Cursor == "" {
		return nil
	}
	s.full, from.input.Cursor = true, ""
	missing := s.missing()
	s.incomplete = s.incomplete || len(missing) > sampleSearches
	for _, p := range missing[:min(len(missing), sampleSearches)] {
		from.input.Filter = append(search.Path{search.Data}, p.path...).String() + " IS NOT NULL"
		next, err := s.readPage(ctx, from, []*storedPath{p})
		if err != nil {
			return err
		}
		s.incomplete = s.incomplete || next != "" && p.IsEmpty()
	}
	s.closePaths()
	return nil
}

func (s *sampler) closePaths() {
	s.open = slices.DeleteFunc(s.open, func(p *storedPath) bool { return !p.IsEmpty() })
}

// readPage adds the values of one page to paths. A query that fails or takes too long does not stop the import.
func (s *sampler) readPage(ctx context.Context, from source, paths []*storedPath) (next op.Cursor, _ error) {
	in, callCtx := from.input, ctx
	in.Type, in.Order, in.Limit = s.objectType, "-created_at", op.MaxLimit
	if !in.Indexed() {
		var cancel context.CancelFunc
		callCtx, cancel = context.WithDeadline(ctx, s.deadline)
		defer cancel()
	}
	page, err := objects.List.Call(callCtx, from.runner, in)
	switch {
	case fault.Is(err, fault.NotFound): // the import reports a wrong scope or organization
		return "", nil
	case err != nil && !in.Indexed() && ctx.Err() == nil:
		s.incomplete = true
		return "", nil
	case err != nil:
		return "", err
	}
	for _, o := range page.Items {
		if !optional.Or(o.Accepted, true) {
			continue
		}
		data, _ := canon.Parse(o.Data) // null if it is erased
		hidden := ParseHidden(o.Redacted)
		for _, p := range paths {
			if !hidden.Covers(p.path) {
				p.Add(datafile.ValueAt(data, p.path))
			}
		}
	}
	return page.NextCursor, nil
}

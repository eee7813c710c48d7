package access_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/inspect"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestAllData(t *testing.T)        { playStories(t, "all_data") }
func TestAllDataSorted(t *testing.T)  { playStories(t, "all_data_sorted") }
func TestBranches(t *testing.T)       { playStories(t, "branches") }
func TestEnvironments(t *testing.T)   { playStories(t, "environments") }
func TestFiles(t *testing.T)          { playStories(t, "files") }
func TestFormerAccess(t *testing.T)   { playStories(t, "former") }
func TestGrants(t *testing.T)         { playStories(t, "grants") }
func TestInherit(t *testing.T)        { playStories(t, "inherit") }
func TestOffers(t *testing.T)         { playStories(t, "offers") }
func TestOrganizations(t *testing.T)  { playStories(t, "organizations") }
func TestPrincipals(t *testing.T)     { playStories(t, "principals") }
func TestPublicAccess(t *testing.T)   { playStories(t, "public") }
func TestQuestions(t *testing.T)      { playStories(t, "questions") }
func TestRedactedReads(t *testing.T)  { playStories(t, "redaction") }
func TestRolesOfRecords(t *testing.T) { playStories(t, "records") }

// playStories plays a file of testdata. It has the callers of tests/fixture/inspect, and:
//
//	host, hosted   a host, and the same acting for una
//	visitor        no credential
//	lists          see the type lists
//
// $none is the value of the header Weir-Org for calls outside of all organizations.
func playStories(t *testing.T, name string) {
	t.Helper()
	t.Parallel()

	story.Run(t, "testdata/"+name+".txt", func(t *testing.T, solo *testkit.Solo) *story.Store {
		s := functions.Open(t, solo)
		host := solo.Host("host")
		s.Callers["host"] = solo.As(host)
		s.Callers["hosted"] = solo.For(host, urn.ID(s.Names["una"]))
		s.Callers["visitor"] = solo.As("")
		s.Callers["lists"] = lists{s}
		s.Names["none"] = string(op.Personal)

		return s
	})
}

// lists is a caller whose operation is the name of another caller, with the same input as object.list. It returns
// the names of the objects that this caller lists. Walks of the indexes, cached queries, queries by ID and counts each
// have their own code for access, so it asks all four, and returns each answer if they differ.
type lists struct{ store *story.Store }

func (l lists) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	names := map[urn.ID]string{}
	var quoted []string
	for name, value := range l.store.Names {
		if urn.IsValid(urn.ID(value), urn.PrefixObject) {
			names[urn.ID(value)] = name
			quoted = append(quoted, "'"+value+"'")
		}
	}
	slices.Sort(quoted)

	var input map[string]any
	if err := json.Unmarshal(call.Input, &input); err != nil {
		return nil, err
	}

	var answers []string
	for _, way := range []struct{ operation, filter string }{
		{"object.list", ""},
		{"object.list", "version >= 1"},
		{"object.list", "id IN (" + strings.Join(quoted, ",") + ")"},
		{"object.count", "version >= 1"},
	} {
		in := maps.Clone(input)
		if way.filter != "" {
			in["filter"] = way.filter
		}

		page, err := l.page(ctx, call, way.operation, in)
		if err != nil {
			return nil, err
		}

		var found []string
		for _, item := range page.Items {
			found = append(found, names[item.ID])
		}

		if way.operation == "object.list" {
			answers = append(answers, strings.Join(found, ","))
		} else if page.Count != len(strings.Fields(strings.ReplaceAll(answers[0], ",", " "))) {
			answers = append(answers, fmt.Sprint("count:", page.Count))
		}
	}

	if len(slices.Compact(slices.Clone(answers))) == 1 {
		answers = answers[:1]
	}

	return &op.Reply{Output: op.JSON(strings.Join(answers, ";"))}, nil
}

type listedPage struct {
	Items []struct{ ID urn.ID }
	Count int
}

func (l lists) page(ctx context.Context, call *op.Call, operation string, in any) (page listedPage, err error) {
	input, err := json.Marshal(in)
	if err != nil {
		return page, err
	}

	reply, err := l.store.Callers[call.Op].Run(ctx, &op.Call{Op: operation, Input: input, Trace: call.Trace})
	if err != nil {
		return page, err
	}

	err = json.Unmarshal(reply.Output, &page)
	return page, err
}

func targetOf(in inspect.Input) op.Target {
	switch {
	case in.Object != "":
		return op.Object(in.Object)
	case in.Principal != "":
		return op.Principal(in.Principal)
	}

	return op.Scope(in.Scope)
}

// functions are those that higher layers call, for jobs, events, hooks and their own records.
var functions = inspect.Functions{
	"accepted": func(v *op.View, in inspect.Input) any { return access.Accepted(v, op.Read, targetOf(in)) },
	"chosen":   func(v *op.View, in inspect.Input) any { return access.Chosen(v, op.Read, targetOf(in)) },
	"writes":   func(v *op.View, in inspect.Input) any { return access.HasWriteLevel(v, in.Object) },
	"level":    func(v *op.View, in inspect.Input) any { return v.Decide("read", op.Read, targetOf(in)).Level },
	"accepted_reads": func(v *op.View, in inspect.Input) any {
		return access.OnlyAccepted(v).Decide("read", op.Read, targetOf(in)).Allowed
	},
	"read_before": func(v *op.View, in inspect.Input) any {
		return access.ReadBefore(v, in.Object, in.Revision, v.Time)
	},
	"accepted_read_before": func(v *op.View, in inspect.Input) any {
		return access.ReadBefore(access.OnlyAccepted(v), in.Object, in.Revision, v.Time)
	},
	"read_in_home": func(v *op.View, in inspect.Input) any {
		return access.ReadInHome(v, in.Object, in.Revision, v.Time)
	},
	"read_publicly": func(v *op.View, in inspect.Input) any {
		return access.ReadPubliclyAt(v, in.Scope, in.Object, in.Revision, v.Time)
	},
	"is_public": func(v *op.View, in inspect.Input) any { return access.IsPublicTo(v, in.As, in.Scope, v.Time) },
	"org_of_new": func(v *op.View, in inspect.Input) any {
		if _, f := v.Authorizer.OrgOfNew(v, in.As, in.Scope, v.Time); f != nil {
			return f.Code
		}

		return "ok"
	},
	// files returns the number of sources in which a query looks for the files of an object.
	"files": func(v *op.View, in inspect.Input) any {
		query := op.ObjectQuery{Principal: in.As, Time: v.Time}

		return len(access.Authorizer{}.SelectFiles(v, query, in.Object, search.Single, nil).Sources())
	},
	"enters": func(v *op.View, in inspect.Input) any {
		return v.Decide("read", op.Read, op.Target{Entity: "branch", ID: in.Scope}).Allowed
	},
	"masked": func(v *op.View, in inspect.Input) any { return v.MaskFor("update", in.Object) != nil },
	"reads_file": func(v *op.View, in inspect.Input) any {
		file, _ := objects.Find(v, in.Object)
		query := op.ObjectQuery{Principal: in.As, Time: v.Time}

		return access.Authorizer{}.SelectFiles(v, query, file.ParentID, search.Skip, nil).Reads(file)
	},
	// offered_sources reports for each source of a query whether it counts for the budget of offers.
	"offered_sources": func(v *op.View, in inspect.Input) any {
		selection := access.Authorizer{}.Select(v, op.ObjectQuery{Principal: in.As, Time: v.Time}, in.Scope, search.Skip, nil)
		offered := []bool{}
		for i := range selection.Sources() {
			offered = append(offered, selection.IsOffered(i))
		}

		return offered
	},
	// without_offers decides as for the list of an agent.
	"without_offers": func(v *op.View, in inspect.Input) any {
		d := v.Authorizer.Decide(v, op.Request{
			Principal: in.As, Action: "read", Need: op.Read, Target: op.Object(in.Object), Time: v.Time,
			OmitsOffers: true, PublicIn: in.Scope,
		})

		return map[string]bool{"allowed": d.Allowed, "visible": d.Visible}
	},
	"effect_denied": func(v *op.View, in inspect.Input) any {
		r := op.Request{Principal: in.As, Action: "update", Target: op.Object(in.Object), Time: v.Time, Effect: true}
		_, denied := v.Authorizer.DeniedByRule(v, r)

		return denied
	},
	"cannot_share": func(v *op.View, in inspect.Input) any {
		h, _ := objects.Find(v, in.Object)
		share, _ := tenancy.Projected(v, in.Scope, in.Object)

		return access.OwnerCannotShare(v, h, share, v.Time)
	},
	// roles returns the roles of the caller for a record of a principal in a scope.
	"roles": func(v *op.View, in inspect.Input) any {
		record, roles := owned.Record{OwnerID: in.Principal, ScopeID: in.Scope}, []string{}
		for name, role := range map[string]owned.Roles{
			"owner": owned.Owner, "reader": owned.ScopeReader, "role": owned.ScopeRole,
			"member": owned.ScopeMember, "admin": owned.ScopeAdmin,
		} {
			if record.Allows(v, role) {
				roles = append(roles, name)
			}
		}
		slices.Sort(roles)

		return roles
	},
}

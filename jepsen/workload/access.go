package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// accessSchedule are shorter than seasons, because many of their changes are final.
var accessSchedule = Schedule{Places: 4, Calls: 150, Slowly: true}

// accessLoad shares objects with readers and revokes the access in every possible way, while the
// readers read, write, list, query and count on all nodes.
type accessLoad struct {
	Recorded[model.AccessInput, model.AccessOutput]
	owner   string
	queries bool
	readers atomic.Uint64
}

// accessCase is a reader with an API key, and a scope, an object and a deny rule that can change the
// reader's access.
type accessCase struct {
	reader urn.ID
	key    urn.ID
	token  string
	scope  urn.ID
	object urn.ID
	rule   urn.ID
	// sharing restricts the calls to shares and queries. Among all changes, a share is too rarely the only one that matters.
	sharing bool
}

func (w *accessLoad) prepare(ctx context.Context, c *Cluster) (err error) {
	if w.queries, err = c.hasQueries(ctx); err == nil {
		w.owner, err = c.User(ctx, "access-owner")
	}
	return err
}

func (w *accessLoad) begin(ctx context.Context, r *rand.Rand, place int) (accessCase, error) {
	a := accessCase{reader: urn.ID(fmt.Sprintf("access-reader-%d", w.readers.Add(1))), sharing: w.queries && place == 0}
	admin, owner := w.Cluster.OnRandomNode(r, w.Cluster.Root), w.Cluster.OnRandomNode(r, w.owner)
	key, err := NewPrincipal(ctx, admin, a.reader, identity.KindUser)
	if err != nil {
		return a, err
	}
	scope, err := tenancy.Create.Call(ctx, owner, tenancy.CreateInput{Name: string(a.reader)})
	if err != nil {
		return a, err
	}
	object, err := objects.Create.Call(ctx, owner, objects.CreateInput{Type: "shared", Data: Encode("secret")})
	if err != nil {
		return a, err
	}
	rule, err := rules.Create.Call(ctx, admin, rules.CreateInput{Name: string(a.reader), Type: "access", Effect: rules.Deny})
	a.key, a.token, a.scope, a.object, a.rule = key.Key.ID, key.Token, scope.ID, object.ID, rule.ID
	return a, err
}

func (w *accessLoad) turn(ctx context.Context, r *rand.Rand, client int, a accessCase) history.Outcome {
	in := model.AccessInput{Pair: string(a.reader), Step: model.ReadObject}
	switch n := r.IntN(10); {
	// One client of each affair changes the access, and the others use it on other nodes.
	case a.sharing && client%clientsToPart == 0:
		in.Step = []model.AccessStep{model.AddMember, model.Project, model.Unproject}[n%3]
	case a.sharing:
		in.Step = []model.AccessStep{model.QueryObjects, model.CountObjects}[n%2]
	case client%clientsToPart == 0:
		in.Step = changes[r.IntN(len(changes))]
		if r.IntN(40) == 0 {
			in.Step = ends[r.IntN(len(ends))]
		}
	case n < 2:
		in.Step = model.WriteObject
	case n < 3:
		in.Step = model.ListObjects
	case n < 4:
		in.Step = model.CheckAccess
	case n < 5 && w.queries:
		in.Step = model.QueryObjects
	case n < 6 && w.queries:
		in.Step = model.CountObjects
	}
	return w.Record(ctx, client, in, func(ctx context.Context) (model.AccessOutput, error) {
		switch in.Step {
		case model.ReadObject, model.WriteObject, model.ListObjects, model.QueryObjects, model.CountObjects:
			return use(ctx, r, w.Cluster.OnRandomNode(r, a.token), a, in.Step)
		case model.CheckAccess:
			got, err := access.Check.Call(ctx, w.Cluster.OnRandomNode(r, w.owner), access.Question{PrincipalID: a.reader, Action: "read", ObjectID: a.object})
			return model.AccessOutput{Allowed: got.Allowed}, err
		}
		return model.AccessOutput{}, change(ctx, w.Cluster.OnRandomNode(r, w.Cluster.Root), w.Cluster.OnRandomNode(r, w.owner), a, in.Step)
	})
}

// changes are reversible, ends are not. Grants are as frequent as revocations, so that there is
// something to revoke.
var (
	changes = []model.AccessStep{
		model.AddMember, model.AddMember, model.RemoveMember, model.Project, model.Project, model.Unproject,
		model.SuspendReader, model.ResumeReader, model.ResumeReader, model.BindRule, model.UnbindRule, model.UnbindRule,
		model.FreezeScope, model.UnfreezeScope, model.UnfreezeScope,
	}
	ends = []model.AccessStep{model.ArchiveReader, model.RevokeKey, model.ArchiveScope}
)

// use makes a call as the reader. A denial is a valid result.
func use(ctx context.Context, r *rand.Rand, reader op.Runner, a accessCase, step model.AccessStep) (out model.AccessOutput, err error) {
	switch step {
	case model.ReadObject:
		_, err = objects.Get.Call(ctx, reader, objects.GetInput{ID: a.object})
		out.Allowed = err == nil
	case model.WriteObject:
		_, err = objects.Update.Call(ctx, reader, objects.UpdateInput{ID: a.object, Data: Encode("secret, changed")})
		out.Allowed = err == nil
	case model.ListObjects:
		var page op.Page[objects.Object]
		page, err = objects.List.Call(ctx, reader, objects.ListInput{Type: "shared", Paging: op.Paging{Limit: 200}})
		out.Allowed = len(page.Items) > 0
	case model.QueryObjects:
		var page op.Page[objects.Object]
		page, err = objects.List.Call(ctx, reader, objects.ListInput{Type: "shared", Where: a.where(r)})
		out.Allowed = len(page.Items) > 0
	case model.CountObjects:
		var counted objects.Counted
		counted, err = objects.Count.Call(ctx, reader, objects.CountInput{Type: "shared", Where: a.where(r)})
		out.Allowed = counted.Count > 0
	}
	if history.Classify(err) != history.Refused {
		return out, err
	}
	f, _ := fault.Of(err)
	return model.AccessOutput{Why: f.Code}, nil
}

// where returns a random condition that every version of the object satisfies.
func (a accessCase) where(r *rand.Rand) objects.Where {
	all := []objects.Where{{Filter: "data.value LIKE 'secret%'"}, {Search: "secret"}, {ScopeID: a.scope}}
	return all[r.IntN(len(all))]
}

func change(ctx context.Context, admin, owner op.Runner, a accessCase, step model.AccessStep) (err error) {
	principal, scope := identity.LifecycleInput{ID: a.reader}, tenancy.ScopeInput{ID: a.scope}
	switch step {
	case model.AddMember:
		_, err = tenancy.Add.Call(ctx, owner, tenancy.AddInput{ID: a.scope, PrincipalID: a.reader, Role: tenancy.Editor})
	case model.RemoveMember:
		_, err = tenancy.Remove.Call(ctx, owner, tenancy.RemoveInput{ID: a.scope, PrincipalID: a.reader, WhileFrozen: true})
	case model.Project:
		_, err = tenancy.Project.Call(ctx, owner, tenancy.ProjectInput{ID: a.scope, ObjectID: a.object, Level: "write"})
	case model.Unproject:
		_, err = tenancy.Unproject.Call(ctx, owner, tenancy.UnprojectInput{ID: a.scope, ObjectID: a.object, WhileFrozen: true})
	case model.SuspendReader:
		_, err = identity.Suspend.Call(ctx, admin, principal)
	case model.ResumeReader:
		_, err = identity.Resume.Call(ctx, admin, principal)
	case model.ArchiveReader:
		_, err = identity.Archive.Call(ctx, admin, identity.ArchiveInput{ID: a.reader})
	case model.RevokeKey:
		_, err = apikey.Revoke.Call(ctx, admin, apikey.RevokeInput{ID: a.key})
	case model.BindRule:
		_, err = rules.Bind.Call(ctx, admin, rules.BindInput{ID: a.rule, TargetType: rules.TargetPrincipal, TargetID: string(a.reader)})
	case model.UnbindRule:
		_, err = rules.Unbind.Call(ctx, admin, rules.UnbindInput{ID: a.rule, TargetType: rules.TargetPrincipal, TargetID: string(a.reader)})
	case model.FreezeScope:
		_, err = tenancy.Freeze.Call(ctx, owner, scope)
	case model.UnfreezeScope:
		_, err = tenancy.Unfreeze.Call(ctx, owner, scope)
	case model.ArchiveScope:
		_, err = tenancy.Archive.Call(ctx, owner, scope)
	}
	return err
}

// Judge implements Workload.
func (w *accessLoad) Judge(_ context.Context, end *End) (Result, error) {
	return Judge(w.name, end, model.Access(), w.History.Operations())
}

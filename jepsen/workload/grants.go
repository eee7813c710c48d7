package workload

import (
	"context"
	"math/rand/v2"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// grantLoad adds and removes a member, directly and by a group, suspends the organization, and writes and deletes a
// relationship, while other clients check and list on all nodes.
type grantLoad struct {
	Recorded[model.GrantInput, model.GrantOutput]
	app   *application
	users []urn.ID
}

// grant is a user with an organization, a group that is a member of it, and a document. belongs is the
// relationship between the user and the group; it is empty below the feature level of groups.
type grant struct{ user, org, group, belongs, document urn.ID }

func (w *grantLoad) prepare(ctx context.Context, c *Cluster) (err error) {
	if w.app, err = c.application(ctx, "grants-host"); err != nil {
		return err
	}
	w.users, err = c.users(ctx, orgSchedule.Places+1)
	return err
}

func (w *grantLoad) begin(ctx context.Context, r *rand.Rand, place int) (grant, error) {
	made, err := org.Create.Call(ctx, w.app.as(r, w.users[orgSchedule.Places]), org.CreateInput{})
	if err != nil {
		return grant{}, err
	}
	g := grant{user: w.users[place], org: made.Org.ID, document: document(r)}
	group, err := identity.Create.Call(ctx, w.asAdmin(r), identity.CreateInput{Kind: relation.KindGroup})
	if err != nil {
		return g, err
	}
	g.group = group.ID
	m, err := tenancy.Add.Call(ctx, w.app.asHost(r), tenancy.AddInput{ID: g.org, PrincipalID: g.group, Role: tenancy.Member})
	if err != nil || !m.Extends {
		return g, err
	}
	row, err := relation.Add.Call(ctx, w.asAdmin(r), relation.AddInput{ParentID: g.group, ChildID: g.user})
	if err != nil {
		return g, err
	}
	g.belongs = row.ID
	_, err = relation.Remove.Call(ctx, w.asAdmin(r), relation.RemoveInput{ID: g.belongs})
	return g, err
}

// asAdmin returns a runner of the cluster administrator on a random node.
func (w *grantLoad) asAdmin(r *rand.Rand) op.Runner {
	return w.Cluster.OnRandomNode(r, w.Cluster.Root)
}

func (w *grantLoad) turn(ctx context.Context, r *rand.Rand, client int, g grant) history.Outcome {
	in := model.GrantInput{Org: string(g.org), Step: []model.GrantStep{model.CheckMember, model.CheckTuple, model.ListMembers, model.GetOrg}[r.IntN(4)]}
	if client%clientsToPart == 0 {
		in.Step = []model.GrantStep{
			model.AddUser, model.AddUser, model.RemoveUser, model.RemoveUser, model.SuspendOrg, model.ReinstateOrg, model.ReinstateOrg,
			model.WriteTuple, model.DeleteTuple, model.JoinGroup, model.LeaveGroup, model.LeaveGroup,
		}[r.IntN(12)]
	}
	if g.belongs == "" && (in.Step == model.JoinGroup || in.Step == model.LeaveGroup) {
		in.Step = model.CheckMember
	}
	return w.Record(ctx, client, in, func(ctx context.Context) (model.GrantOutput, error) {
		allowed, err := w.call(ctx, r, g, in.Step)
		return model.GrantOutput{Allowed: allowed}, err
	})
}

func (w *grantLoad) call(ctx context.Context, r *rand.Rand, g grant, step model.GrantStep) (allowed bool, err error) {
	host := w.app.asHost(r)
	switch step {
	case model.CheckMember:
		return w.check(ctx, r, g, string(tenancy.Member), urn.PrefixOrg, g.org)
	case model.CheckTuple:
		return w.check(ctx, r, g, "reader", "doc", g.document)
	case model.ListMembers:
		page, err := org.Members.Call(ctx, host, org.MembersInput{ID: g.org, Status: tenancy.StatusActive, Paging: op.Paging{Limit: 200}})
		for _, m := range page.Items {
			allowed = allowed || m.UsrID == g.user
		}
		return allowed, err
	case model.GetOrg:
		_, err := org.Get.Call(ctx, w.app.as(r, g.user), org.GetInput{ID: g.org})
		if fault.Is(err, fault.NotFound) {
			return false, nil
		}
		return err == nil, err
	case model.AddUser:
		_, err = tenancy.Add.Call(ctx, host, tenancy.AddInput{ID: g.org, PrincipalID: g.user, Role: tenancy.Member})
	case model.RemoveUser:
		_, err = tenancy.Remove.Call(ctx, host, tenancy.RemoveInput{ID: g.org, PrincipalID: g.user})
	case model.JoinGroup:
		_, err = relation.Add.Call(ctx, w.asAdmin(r), relation.AddInput{ParentID: g.group, ChildID: g.user})
	case model.LeaveGroup:
		_, err = relation.Remove.Call(ctx, w.asAdmin(r), relation.RemoveInput{ID: g.belongs})
	case model.SuspendOrg:
		_, err = org.Suspend.Call(ctx, host, org.Input{ID: g.org})
	case model.ReinstateOrg:
		_, err = org.Reinstate.Call(ctx, host, org.Input{ID: g.org})
	case model.WriteTuple:
		_, err = tuple.Create.Call(ctx, host, tuple.CreateInput{KeyInput: tuple.KeyInput{
			SubjectType: urn.PrefixUser, SubjectID: g.user, Relation: "reader", ObjectType: "doc", ObjectID: g.document,
		}})
	case model.DeleteTuple:
		return w.forget(ctx, r, g)
	}
	return false, err
}

// check makes an access check as the user or the host.
func (w *grantLoad) check(ctx context.Context, r *rand.Rand, g grant, relation, kind string, object urn.ID) (bool, error) {
	runner := w.app.asHost(r)
	if r.IntN(2) == 0 {
		runner = w.app.as(r, g.user)
	}
	got, err := tuple.Check.Call(ctx, runner, tuple.CheckInput{SubjectType: urn.PrefixUser, SubjectID: g.user, Relation: &relation, ObjectType: kind, ObjectID: object})
	return got.Allowed, err
}

// forget deletes the relationship between the user and the document, and reports whether there was
// one.
func (w *grantLoad) forget(ctx context.Context, r *rand.Rand, g grant) (bool, error) {
	page, err := tuple.List.Call(ctx, w.app.asHost(r), tuple.ListInput{ObjectType: "doc", ObjectID: g.document})
	if err != nil || len(page.Items) == 0 {
		return false, err
	}
	_, err = tuple.Delete.Call(ctx, w.app.asHost(r), tuple.DeleteInput{ID: page.Items[0].ID})
	return err == nil, err
}

// Judge implements Workload.
func (w *grantLoad) Judge(_ context.Context, end *End) (Result, error) {
	return Judge(w.name, end, model.Grants(), w.History.Operations())
}

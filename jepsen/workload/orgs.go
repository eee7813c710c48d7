package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// orgSchedule are long: many changes of one organization.
var orgSchedule = Schedule{Places: 4, Calls: maxPerPart, Slowly: true}

// orgLoad changes the memberships and roles of an organization, as members and as the host. All
// clients share what they know about the current state.
type orgLoad struct {
	Recorded[model.OrgInput, model.OrgOutput]
	// steps are the calls, chosen with equal probability; first is the lowest affected user, and
	// roles contains the roles to assign.
	steps []model.OrgStep
	first int
	roles []string

	app   *application
	users [][]urn.ID
}

// owners returns a workload with many owners in few organizations who try to leave.
func owners() *orgLoad {
	return &orgLoad{
		roles: []string{model.Owner, model.Owner, model.Admin, model.Member},
		steps: []model.OrgStep{
			model.ReadMembers, model.ReadMembers, model.ReadMembers, model.Join, model.ChangeRole, model.ChangeRole,
			model.Suspend, model.Reinstate, model.Leave, model.Leave, model.Expel, model.Transfer,
		},
	}
}

// pairs returns a workload in which several clients add, change and remove the same few users.
func pairs() *orgLoad {
	return &orgLoad{
		first: 1, roles: []string{model.Admin, model.Member},
		steps: []model.OrgStep{model.ReadMembers, model.ReadMembers, model.Join, model.Join, model.Join, model.Expel, model.Expel, model.ChangeRole},
	}
}

// sharedOrg is an organization with the state that its clients assume.
type sharedOrg struct {
	id    urn.ID
	users []urn.ID
	// alwaysLeaves is model.OrgInput.AlwaysLeaves.
	alwaysLeaves bool
	mu           sync.Mutex // guards believed
	// believed contains the memberships according to the latest responses.
	believed [model.Users]model.Seat
}

func (w *orgLoad) prepare(ctx context.Context, c *Cluster) (err error) {
	if w.app, err = c.application(ctx, w.name+"-host"); err != nil {
		return err
	}
	for range orgSchedule.Places {
		users, err := c.users(ctx, model.Users)
		if err != nil {
			return err
		}
		w.users = append(w.users, users)
	}
	return nil
}

func (w *orgLoad) begin(ctx context.Context, r *rand.Rand, place int) (*sharedOrg, error) {
	o := &sharedOrg{users: w.users[place]}
	made, err := org.Create.Call(ctx, w.app.as(r, o.users[0]), org.CreateInput{})
	o.id, o.believed[0] = made.Org.ID, model.Seat{ID: string(made.OwnerMembership.ID), Role: model.Owner}
	o.alwaysLeaves = made.OwnerMembership.Accepted != nil // both came with the same feature level
	return o, err
}

func (w *orgLoad) turn(ctx context.Context, r *rand.Rand, client int, o *sharedOrg) history.Outcome {
	in := w.draw(r, o)
	return w.Record(ctx, client, in, func(ctx context.Context) (model.OrgOutput, error) {
		runner := w.app.asHost(r)
		if in.Actor != model.Nobody {
			runner = w.app.as(r, o.users[in.Actor])
		}
		out, err := o.call(ctx, runner, in)
		o.learn(in, out, err)
		return out, err
	})
}

// draw returns a call that usually is legal in the assumed state.
func (w *orgLoad) draw(r *rand.Rand, o *sharedOrg) model.OrgInput {
	o.mu.Lock()
	defer o.mu.Unlock()
	in := model.OrgInput{Org: string(o.id), Step: w.steps[r.IntN(len(w.steps))], Actor: model.Nobody, Other: model.Nobody}
	if in.Step == model.ReadMembers {
		return in
	}
	in.User = w.first + r.IntN(model.Users-w.first)
	seat := o.believed[in.User]
	switch {
	case seat.Role == "":
		in.Step = model.Join
	case seat.Suspended && in.Step != model.Join && in.Step != model.Expel && in.Step != model.Leave:
		in.Step = model.Reinstate
	}
	in.Mem = seat.ID
	switch in.Step {
	case model.Join:
		in.Mem, in.Role = "", w.roles[r.IntN(len(w.roles))]
	case model.ChangeRole:
		in.Role = w.roles[r.IntN(len(w.roles))]
	case model.Leave:
		in.Actor, in.AlwaysLeaves = in.User, o.alwaysLeaves
		if r.IntN(3) == 0 {
			in.Other = r.IntN(model.Users)
		}
	case model.Transfer:
		in.Other = r.IntN(model.Users)
		in.OtherMem = o.believed[in.Other].ID
	}
	if in.Step == model.Transfer && (in.OtherMem == "" || in.Other == in.User) || in.Step == model.Leave && in.Other == in.User {
		in.Step, in.Actor, in.Other, in.OtherMem = model.ReadMembers, model.Nobody, model.Nobody, ""
		return in
	}
	if n := r.IntN(10); in.Step != model.Leave && n < 6 {
		in.Actor = in.User
		if n < 4 || in.Step == model.Join {
			in.Actor = r.IntN(model.Users)
		}
	}
	return in
}

func (o *sharedOrg) call(ctx context.Context, runner op.Runner, in model.OrgInput) (out model.OrgOutput, err error) {
	mem := org.MembershipInput{ID: urn.ID(in.Mem)}
	var m org.Membership
	switch in.Step {
	case model.ReadMembers:
		return o.read(ctx, runner)
	case model.Join:
		m, err = org.AddMember.Call(ctx, runner, org.AddMemberInput{ID: o.id, UsrID: o.users[in.User], Role: tenancy.Role(in.Role)})
	case model.ChangeRole:
		m, err = org.ChangeRole.Call(ctx, runner, org.ChangeRoleInput{ID: mem.ID, NewRole: tenancy.Role(in.Role)})
	case model.Suspend:
		_, err = org.SuspendMember.Call(ctx, runner, mem)
	case model.Reinstate:
		_, err = org.ReinstateMember.Call(ctx, runner, mem)
	case model.Expel:
		_, err = org.Remove.Call(ctx, runner, mem)
	case model.Leave:
		leave := org.LeaveInput{ID: mem.ID}
		if in.Other != model.Nobody {
			leave.TransferTo = o.users[in.Other]
		}
		_, err = org.Leave.Call(ctx, runner, leave)
	case model.Transfer:
		var both org.Transferred
		both, err = org.Transfer.Call(ctx, runner, org.TransferInput{ID: o.id, FromMemID: mem.ID, ToMemID: urn.ID(in.OtherMem)})
		m, out.OtherMem = both.FromMembership, string(both.ToMembership.ID)
	}
	out.Mem = string(m.ID)
	return out, err
}

// read lists the active members.
func (o *sharedOrg) read(ctx context.Context, runner op.Runner) (out model.OrgOutput, err error) {
	page, err := org.Members.Call(ctx, runner, org.MembersInput{ID: o.id, Status: tenancy.StatusActive, Paging: op.Paging{Limit: 200}})
	if err == nil && page.HasMore {
		err = fault.New(fault.DependencyUnavailable, "the list does not fit on one page")
	}
	for _, m := range page.Items {
		u := slices.Index(o.users, m.UsrID)
		if u < 0 {
			return out, fmt.Errorf("workload: %s is not a known principal", m.UsrID)
		}
		out.Twice = out.Twice || out.Active[u].ID != ""
		out.Active[u] = model.Seat{ID: string(m.ID), Role: string(m.Role)}
	}
	return out, err
}

// learn updates the assumed state from a response.
func (o *sharedOrg) learn(in model.OrgInput, out model.OrgOutput, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if f, ok := fault.Of(err); ok && f.Code == fault.DuplicateMembership {
		o.blocked(in.User, f)
	}
	if err != nil {
		return
	}
	seat := &o.believed[in.User]
	switch in.Step {
	case model.ReadMembers:
		for u, seen := range out.Active {
			if seen.ID != "" || !o.believed[u].Suspended {
				o.believed[u] = seen
			}
		}
	case model.Join, model.ChangeRole:
		*seat = model.Seat{ID: out.Mem, Role: in.Role}
	case model.Suspend, model.Reinstate:
		seat.Suspended = in.Step == model.Suspend
	case model.Expel, model.Leave:
		*seat = model.Seat{}
	case model.Transfer:
		*seat, o.believed[in.Other] = model.Seat{ID: out.Mem, Role: model.Member}, model.Seat{ID: out.OtherMem, Role: model.Owner}
	}
}

// blocked learns the id of a membership that caused a rejection, which may be suspended and missing
// in lists.
func (o *sharedOrg) blocked(user int, f *fault.Fault) {
	seat := model.Seat{Role: model.Member}
	for _, m := range f.Members {
		text, _ := m.Value.(string)
		switch m.Name {
		case "membership_id":
			seat.ID = text
		case "status":
			seat.Suspended = text == tenancy.StatusSuspended
		}
	}
	if seat.ID != "" {
		o.believed[user] = seat
	}
}

// Judge implements Workload.
func (w *orgLoad) Judge(_ context.Context, end *End) (Result, error) {
	initial := [model.Users]model.Seat{model.Founder}
	return Judge(w.name, end, model.Org(initial), w.History.Operations())
}

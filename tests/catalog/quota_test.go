package catalog_test

import (
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// An organization cannot exceed its quotas. Removed members and objects no longer count, and
// other organizations have their own quotas.
func TestQuotas(t *testing.T) {
	ctx := t.Context()
	s := testkit.New(t)
	root := s.As(s.Root)
	owner := s.User("usr_01890a5d0c1e7000a000000000000004")
	found := func() urn.ID {
		t.Helper()
		made, err := org.Create.Call(ctx, owner, org.CreateInput{})
		if err != nil {
			t.Fatal(err)
		}
		return made.Org.ID
	}
	acme, other := found(), found()
	if _, err := quota.Set.Call(ctx, root, quota.SetInput{ID: acme, Objects: new(int64(2)), Members: new(int64(1))}); err != nil {
		t.Fatal(err)
	}
	share := func(where urn.ID, want fault.Code) (id urn.ID) {
		t.Helper()
		o, err := objects.Create.Call(ctx, owner, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
		if err != nil {
			t.Fatal(err)
		}
		_, err = tenancy.Project.Call(ctx, owner, tenancy.ProjectInput{ID: where, ObjectID: o.ID, Level: "read"})
		f, refused := fault.Of(err)
		if refused != (want != "") || refused && f.Code != want {
			t.Fatalf("share: %v, want %q", err, want)
		}
		for _, m := range []fault.Member{{Name: "metric", Value: "objects"}, {Name: "limit", Value: int64(2)}, {Name: "used", Value: int64(2)}} {
			if refused && !has(f, m) {
				t.Errorf("%s is not %v in %v", m.Name, m.Value, f.Members)
			}
		}
		return o.ID
	}
	first := share(acme, "")
	share(acme, "")
	share(acme, fault.QuotaExceeded)
	for range 3 {
		share(other, "")
	}
	if _, err := objects.Delete.Call(ctx, owner, objects.DeleteInput{ID: first}); err != nil {
		t.Fatal(err)
	}
	share(acme, "")
	share(acme, fault.QuotaExceeded)
	s.User("usr_01890a5d0c1e7000a000000000000005")
	if _, err := org.AddMember.Call(ctx, owner, org.AddMemberInput{ID: acme, UsrID: "usr_01890a5d0c1e7000a000000000000005", Role: tenancy.Member}); !fault.Is(err, fault.QuotaExceeded) {
		t.Errorf("a second member: %v", err)
	}
	got, err := quota.Get.Call(ctx, owner, quota.Input{ID: acme})
	if err != nil || got.Items[0].Used != 1 || got.Items[3].Used != 2 || *got.Items[3].Limit != 2 {
		t.Errorf("%+v, %v", got, err)
	}
}

// Restored objects count against the quota, however they are restored.
func TestQuotaOfObjectsThatReturn(t *testing.T) {
	ctx := t.Context()
	s := testkit.New(t)
	owner := s.User("usr_01890a5d0c1e7000a000000000000004")
	made, err := org.Create.Call(ctx, owner, org.CreateInput{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := quota.Set.Call(ctx, s.As(s.Root), quota.SetInput{ID: made.Org.ID, Objects: new(int64(1))}); err != nil {
		t.Fatal(err)
	}
	share := func() urn.ID {
		t.Helper()
		o, err := objects.Create.Call(ctx, owner, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := tenancy.Project.Call(ctx, owner, tenancy.ProjectInput{ID: made.Org.ID, ObjectID: o.ID, Level: "read"}); err != nil {
			t.Fatal(err)
		}
		return o.ID
	}
	first := share()
	there := s.Engine.Published()
	if _, err := objects.Delete.Call(ctx, owner, objects.DeleteInput{ID: first}); err != nil {
		t.Fatal(err)
	}
	second := share()
	restore := func() error {
		_, err := objects.Restore.Call(ctx, owner, objects.RestoreInput{ID: first})
		return err
	}
	if err := restore(); !fault.Is(err, fault.QuotaExceeded) {
		t.Errorf("restore: %v", err)
	}
	if _, err := temporal.Create.Call(ctx, owner, temporal.CreateInput{Target: string(first), At: strconv.FormatUint(there, 10)}); !fault.Is(err, fault.QuotaExceeded) {
		t.Errorf("roll back: %v", err)
	}
	if _, err := objects.Delete.Call(ctx, owner, objects.DeleteInput{ID: second}); err != nil {
		t.Fatal(err)
	}
	if err := restore(); err != nil {
		t.Errorf("restore where there is room: %v", err)
	}
}

// An organization above its quota can still demote and remove members, and add members that do
// not increase the exceeded number.
func TestQuotaThatWasLowered(t *testing.T) {
	ctx := t.Context()
	s := testkit.New(t)
	root := s.As(s.Root)
	const heir, guest urn.ID = "usr_01890a5d0c1e7000a000000000000005", "svc_01890a5d0c1e7000a000000000000006"
	owner := s.User("usr_01890a5d0c1e7000a000000000000004")
	s.User(heir)
	made, err := org.Create.Call(ctx, owner, org.CreateInput{})
	if err != nil {
		t.Fatal(err)
	}
	second, err := org.AddMember.Call(ctx, owner, org.AddMemberInput{ID: made.Org.ID, UsrID: heir, Role: tenancy.Admin})
	if err != nil {
		t.Fatal(err)
	}
	bound := func(in quota.SetInput) {
		t.Helper()
		in.ID = made.Org.ID
		if _, err := quota.Set.Call(ctx, root, in); err != nil {
			t.Fatal(err)
		}
	}
	bound(quota.SetInput{Keys: new(int64(1))})
	if _, err := identity.Create.Call(ctx, root, identity.CreateInput{ID: guest, Kind: "service"}); err != nil {
		t.Fatal(err)
	}
	if _, err := org.AddMember.Call(ctx, owner, org.AddMemberInput{ID: made.Org.ID, UsrID: guest, Role: tenancy.Member}); err != nil {
		t.Errorf("a member without a key: %v", err)
	}
	bound(quota.SetInput{Members: new(int64(1))})
	if _, err := org.ChangeRole.Call(ctx, owner, org.ChangeRoleInput{ID: second.ID, NewRole: tenancy.Member}); err != nil {
		t.Errorf("lower a member: %v", err)
	}

	testkit.Call(t, root, op.Call{Op: "cluster.configure"}, `{"trust_all_users":true}`) // so the heir has accepted
	if _, err := org.Leave.Call(ctx, owner, org.LeaveInput{ID: made.OwnerMembership.ID, TransferTo: heir}); err != nil {
		t.Errorf("leave: %v", err)
	}
}

func has(f *fault.Fault, want fault.Member) bool {
	for _, m := range f.Members {
		if m == want {
			return true
		}
	}
	return false
}

// A soft quota allows the call and reports that it was exceeded. When the quota is hard again,
// it is enforced.
func TestSoftQuotas(t *testing.T) {
	ctx := t.Context()
	s := testkit.New(t)
	owner := s.User("usr_01890a5d0c1e7000a000000000000004")
	made, err := org.Create.Call(ctx, owner, org.CreateInput{})
	if err != nil {
		t.Fatal(err)
	}
	id := made.Org.ID
	if _, err := quota.Set.Call(ctx, s.Admin(), quota.SetInput{ID: id, Objects: new(int64(1)), Soft: []string{quota.Members}}); !fault.Is(err, fault.ValidationFailed) {
		t.Errorf("a soft quota of what has none: %v", err)
	}
	hard := quota.SetInput{ID: id, Objects: new(int64(1))}
	if _, err := quota.Set.Call(ctx, s.Admin(), hard); err != nil {
		t.Fatal(err)
	}
	there := s.Engine.Published()
	soft := hard
	soft.Soft = []string{quota.Objects}
	if _, err := quota.Set.Call(ctx, s.Admin(), soft); err != nil {
		t.Fatal(err)
	}
	share := func() ([]op.Excess, error) {
		t.Helper()
		o, err := objects.Create.Call(ctx, owner, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
		if err != nil {
			t.Fatal(err)
		}
		input, err := op.Marshal(tenancy.ProjectInput{ID: id, ObjectID: o.ID, Level: "read"})
		if err != nil {
			t.Fatal(err)
		}
		reply, err := owner.Run(ctx, &op.Call{Op: tenancy.Project.Name, Input: input})
		if err != nil {
			return nil, err
		}
		return reply.Exceeded, nil
	}
	if got, err := share(); err != nil || len(got) != 0 {
		t.Errorf("within the quota: %v, %v", got, err)
	}
	if got, err := share(); err != nil || len(got) != 1 || got[0] != (op.Excess{Metric: quota.Objects, Limit: 1}) {
		t.Errorf("beyond a soft quota: %v, %v", got, err)
	}
	if got, err := quota.Get.Call(ctx, owner, quota.Input{ID: id}); err != nil || !got.Items[3].Soft || got.Items[3].Used != 2 || got.Items[0].Soft {
		t.Errorf("%+v, %v", got, err)
	}
	if _, err := temporal.Create.Call(ctx, s.Admin(), temporal.CreateInput{Target: string(id), Entity: quota.Entity, At: strconv.FormatUint(there, 10)}); err != nil {
		t.Fatal(err)
	}
	if _, err := share(); !fault.Is(err, fault.QuotaExceeded) {
		t.Errorf("beyond a quota that was taken back: %v", err)
	}
}

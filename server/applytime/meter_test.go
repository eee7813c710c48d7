package applytime

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

func newStore(t *testing.T) (*testkit.Solo, *Meter) {
	t.Helper()
	s, m := testkit.New(t), New()
	s.Configure(func(c *gateway.Config) { op.Provide[growth.WorkMeter](c.Services, m) })
	return s, m
}

func wantWork(t *testing.T, s *testkit.Solo, in growth.ListInput, want ...growth.Work) {
	t.Helper()
	got, err := growth.List.Call(t.Context(), s.Admin(), in)
	if err != nil || !slices.Equal(got.Work, want) {
		t.Errorf("got %+v, %v\nwant %+v", got.Work, err, want)
	}
}

func tenant(rank int, owner urn.ID, commands, ms int64) growth.Work {
	return growth.Work{Source: growth.SourceTenant, Rank: rank, OwnerID: owner, Commands: commands, ApplyMs: ms}
}

func TestWorkIsRankedBySource(t *testing.T) {
	s, m := newStore(t)
	for actor, took := range map[urn.ID]time.Duration{"ann": 1, "bob": 5, "cy": 2, "dee": 3, "": 7, op.System: 9} {
		m.Add(actor, took*time.Millisecond)
		m.Add(actor, took*time.Millisecond)
	}
	wantWork(t, s, growth.ListInput{Top: 2}, tenant(1, "bob", 2, 10), tenant(2, "dee", 2, 6),
		growth.Work{Source: growth.SourceOthers, Commands: 4, ApplyMs: 6},
		growth.Work{Source: growth.SourceAnonymous, Commands: 2, ApplyMs: 14},
		growth.Work{Source: growth.SourceCluster, Commands: 2, ApplyMs: 18})
	wantWork(t, s, growth.ListInput{Setting: "schedule"})
}

func TestServiceAccountsOfASelfRegisteredUserAreOneTenant(t *testing.T) {
	s, m := newStore(t)
	ann, token := s.Register("ann@example.com")
	type created struct {
		ID  urn.ID
		Org struct{ ID urn.ID }
	}
	create := func(name, input string) (out created) {
		reply, err := s.As(token).Run(t.Context(), &op.Call{Op: name, Input: op.JSON(input)})
		if err != nil || json.Unmarshal(reply.Output, &out) != nil {
			t.Fatalf("%s: %v", name, err)
		}
		return out
	}
	for range 2 {
		org := create("org.create", `{}`).Org.ID
		m.Add(create("principal.create", fmt.Sprintf(`{"kind":"service","org_id":%q}`, org)).ID, 2*time.Millisecond)
	}
	m.Add(ann, 3*time.Millisecond)
	services := tenant(1, ann, 2, 4)
	services.Services = true
	wantWork(t, s, growth.ListInput{}, services, tenant(2, ann, 1, 3))
}

func TestOldWorkFades(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, m := newStore(t)
		for range 4 {
			m.Add("ann", time.Second)
		}
		time.Sleep(window * 3 / 2)
		m.Add("ann", time.Second)
		wantWork(t, s, growth.ListInput{}, tenant(1, "ann", 3, 3000))
		time.Sleep(window * 2)
		wantWork(t, s, growth.ListInput{})
	})
}

func TestManyActorsHideNoLargeOne(t *testing.T) {
	s, m := newStore(t)
	m.Add(op.System, 0)
	m.Add("ann", time.Second)
	for i := range 5 * maxActors {
		m.Add(urn.ID(fmt.Sprint("user", i)), time.Millisecond)
	}
	if len(m.current.actors) > maxActors {
		t.Errorf("%d actors are kept", len(m.current.actors))
	}
	wantWork(t, s, growth.ListInput{Top: 1}, tenant(1, "ann", 1, 1000),
		growth.Work{Source: growth.SourceOthers, Commands: 5 * maxActors, ApplyMs: 5 * maxActors},
		growth.Work{Source: growth.SourceCluster, Commands: 1})
}

func TestSlowCommandsAreLogged(t *testing.T) {
	s := testkit.New(t)
	create, patch := entry.Item{Op: "object.create", Input: []byte(`{"data":"secret"}`)}, entry.Item{Op: "object.patch"}
	for _, c := range []struct {
		command entry.Command
		took    time.Duration
		want    string
	}{
		{entry.Command{Actor: "ann", Items: []entry.Item{create}}, time.Second, ""},
		{entry.Command{Actor: "ann", Items: []entry.Item{create}}, 2 * time.Second, "operation=object.create tenant=ann"},
		{entry.Command{Actor: "ann", Items: []entry.Item{patch, create, patch}}, 2 * time.Second, `operation=batch operations="[object.create object.patch]" tenant=ann`},
		{entry.Command{Actor: "ann@example.org", Items: []entry.Item{create}}, 2 * time.Second, "operation=object.create"},
		{entry.Command{Actor: op.System, Items: []entry.Item{patch}}, 2 * time.Second, "operation=object.patch tenant=cluster"},
		{entry.Command{Actor: op.System, CausedBy: "ann", Items: []entry.Item{patch}}, 2 * time.Second, "operation=object.patch tenant=ann"},
		{entry.Command{Items: []entry.Item{patch}}, 2 * time.Second, "operation=object.patch tenant=anonymous"},
	} {
		var out bytes.Buffer
		c.command.RequestID, c.command.Time = "r1", state.Time(testkit.Start.UnixMicro())
		LogIfSlow(slog.New(slog.NewTextHandler(&out, nil)), s.Engine, s.Catalog.Wiring(), &c.command, c.took)
		if c.want != "" {
			c.want = `level=WARN msg="slow command" ` + c.want + " request_id=r1 duration_ms=2000\n"
		}
		if _, got, _ := strings.Cut(out.String(), " "); got != c.want {
			t.Errorf("got  %q\nwant %q", got, c.want)
		}
	}
}

func BenchmarkAdd(b *testing.B) {
	m := New()
	for b.Loop() {
		m.Add("usr_01890a5d0c1e7000a0000000000000e1", time.Microsecond)
	}
}

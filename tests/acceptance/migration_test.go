//go:build e2e

package acceptance_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	cost "github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/tests/testkit"
)

var migrationObjects = flag.Int("migration-objects", 2000,
	"objects that TestMigration rewrites, in steps of 200; the target is 100000")

const (
	migrationOrgs  = 20
	membersPerOrg  = 10
	migrationUsers = migrationOrgs * membersPerOrg
	// The first member of each organization owns it. The last two are suspended and have left.
	suspendedMember, formerMember = membersPerOrg - 2, membersPerOrg - 1
	frozenOrg                     = 7
	hiddenNumber                  = "+1-555-"
)

// migration is a cluster with the contacts of many users.
type migration struct {
	*rig
	t       *testing.T
	catalog *op.Catalog
	admin   *client.Client
	users   [migrationUsers]contactOwner

	mu sync.Mutex // guards written
	// written has the fields that users have added to each contact.
	written map[urn.ID][]string
}

type contactOwner struct {
	*client.Client
	id, org, membership urn.ID
	contacts            []urn.ID
}

func (m *migration) call(as op.Runner, name, format string, args ...any) map[string]any {
	m.t.Helper()
	o, _ := m.catalog.Lookup(name)

	return testkit.Call(m.t, as, op.Call{Op: name, Operation: o}, format, args...)
}

func newMigration(t *testing.T) *migration {
	t.Helper()
	m := &migration{t: t, catalog: core.NewCatalog(), written: map[urn.ID][]string{}}
	m.rig = newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	m.startSealing(t)

	var err error
	m.admin, err = weirclient.New(m.Nodes(), m.Root, client.Attempts(1000))
	noError(t, err)
	for _, p := range []op.Permission{op.ReadData, op.WriteData} {
		m.call(m.admin, "principal.permit", `{"id":"root","permission":%q}`, p)
	}

	m.call(m.admin, "unique.create", `{"type":"contact","name":"phone","paths":["data.phone"],"per":"organization"}`)
	m.call(m.admin, "rule.create", `{"name":"hide","rule_type":"redaction","effect":"deny",`+
		`"conditions":{"redactions":{"data.phone":{}}},"targets":[{"target_type":"object_type","target_id":"contact"}]}`)

	m.createUsers()
	m.createContacts()

	for first := 0; first < migrationUsers; first += membersPerOrg {
		m.call(m.admin, "principal.suspend", `{"id":%q}`, m.users[first+suspendedMember].id)
		former := m.users[first+formerMember]
		m.call(former, "membership.self_leave", `{"id":%q}`, former.membership)
	}
	m.call(m.admin, "org.freeze", `{"id":%q}`, m.users[frozenOrg*membersPerOrg].org)

	return m
}

func (m *migration) createUsers() {
	m.t.Helper()
	idOf := func(record any) urn.ID { return urn.ID(record.(map[string]any)["id"].(string)) }

	var org urn.ID
	for i := range m.users {
		u := &m.users[i]
		u.id = idOf(m.call(m.admin, "principal.create", `{"kind":"user"}`))
		u.Client = m.admin.WithToken(m.Host).ActingAs(u.id)

		if i%membersPerOrg == 0 {
			org = idOf(m.call(u, "org.create", `{"name":"Org %d"}`, i)["org"])
		} else {
			u.membership = idOf(m.call(m.admin, "org.add_member", `{"id":%q,"usr_id":%q,"role":"editor"}`, org, u.id))
		}

		u.org = org
		u.Client = u.InOrg(org)
	}
}

// createContacts lets the users take turns, so that each page of a list has objects of several organizations.
func (m *migration) createContacts() {
	m.t.Helper()
	const perCall = 10

	for each, made := *migrationObjects/migrationUsers, 0; made < each; made += perCall {
		var group errgroup.Group
		group.SetLimit(16)
		for turn := range m.users {
			i := turn%migrationOrgs*membersPerOrg + turn/migrationOrgs
			group.Go(func() error { return m.users[i].create(m.t.Context(), i*each+made, min(perCall, each-made)) })
		}
		noError(m.t, group.Wait())
	}
}

// create creates contacts with consecutive numbers, which all members of the organization can read.
func (u *contactOwner) create(ctx context.Context, first, count int) error {
	call := &op.Call{}
	for n := first; n < first+count; n++ {
		const input = `{"type":"contact","scope_id":%q,"level":"read","data":{"n":%d,"phone":"%s%[2]d","balance":"%[2]d.10"}}`
		item := op.Item{Op: objects.Create.Name, Input: fmt.Appendf(nil, input, u.org, n, hiddenNumber)}
		call.Items = append(call.Items, item)
	}

	reply, err := u.Run(ctx, call)
	if err != nil {
		return err
	}

	var out struct{ Results []struct{ ID urn.ID } }
	err = json.Unmarshal(reply.Output, &out)
	for _, created := range out.Results {
		u.contacts = append(u.contacts, created.ID)
	}

	return err
}

// work lets random users add a field to a contact and read one of a colleague, until done is closed.
func (m *migration) work(worker int, done <-chan struct{}) error {
	ctx := m.t.Context()
	random := rand.New(rand.NewPCG(uint64(worker), 0))
	contactOf := func(u *contactOwner) urn.ID { return u.contacts[random.IntN(len(u.contacts))] }

	for n := 0; ; n++ {
		select {
		case <-done:
			return nil
		default:
		}

		org := (frozenOrg + 1 + random.IntN(migrationOrgs-1)) % migrationOrgs
		u := &m.users[org*membersPerOrg+random.IntN(suspendedMember)]
		id := contactOf(u)
		field := fmt.Sprintf("w%d-%d", worker, n)
		in := objects.PatchInput{ID: id, Patch: fmt.Appendf(nil, `{%q:1}`, field)}
		if _, err := objects.Patch.Call(ctx, u, in); err != nil {
			return fmt.Errorf("patch: %w", err)
		}

		m.mu.Lock()
		m.written[id] = append(m.written[id], field)
		m.mu.Unlock()

		o, err := objects.Get.Call(ctx, u, objects.GetInput{ID: contactOf(&m.users[org*membersPerOrg+suspendedMember])})
		if err != nil {
			return fmt.Errorf("get: %w", err)
		}
		if bytes.Contains(o.Data, []byte(hiddenNumber)) {
			return fmt.Errorf("a colleague has read %s", o.Data)
		}
	}
}

type rewriteSummary struct {
	Changed, Unchanged int
	ByCause            map[string]int `json:"skipped_by_cause"`
}

// rewrite runs the command, kills the leader after its first changes, and logs the cost.
func (m *migration) rewrite() (s rewriteSummary) {
	t := m.t
	t.Helper()
	const expression = `.mobile = .phone | del(.phone) | .balance |= tonumber | .runs += 1`
	c := m.Command(t.Context(), "object", "rewrite", "contact", "--all-data", "--jq", expression,
		"--timeout", "2m", "-o", "json")
	var stdout bytes.Buffer
	c.Stdout = &stdout
	pipe, err := c.StderrPipe()
	noError(t, err)

	leader := m.leader(t)
	pids := m.PIDs()
	cpuOf := func(pids ...int) time.Duration {
		used, _ := cost.CPUTime(pids...) // 0 on systems without /proc
		return used
	}
	nodes := -cpuOf(pids...)
	begin := time.Now()
	noError(t, c.Start())

	stderr := bufio.NewReader(pipe)
	if line, _ := stderr.ReadString('\n'); !strings.HasPrefix(line, "request ") {
		t.Fatalf("weir object rewrite began with %q, want its request ID", line)
	}
	m.await(t, func() bool {
		o, err := objects.Get.Call(t.Context(), m.users[0], objects.GetInput{ID: m.users[0].contacts[0]})
		return err == nil && bytes.Contains(o.Data, []byte("mobile"))
	}, func() string { return "the first contact is not rewritten" })

	nodes += cpuOf(pids[leader])
	noError(t, m.Kill(leader))

	messages, _ := io.ReadAll(stderr)
	_ = c.Wait() // its status is checked below
	elapsed := time.Since(begin)
	nodes += cpuOf(pids[(leader+1)%3], pids[(leader+2)%3])
	if err := json.Unmarshal(stdout.Bytes(), &s); err != nil || c.ProcessState.ExitCode() != 1 {
		t.Fatalf("weir object rewrite: status %d, want 1:\n%.1000s\n%s", c.ProcessState.ExitCode(), &stdout, messages)
	}

	t.Logf("%d objects in %v with an election: %.0f a second; CPU time of the nodes %v, of the client %v",
		*migrationObjects, elapsed.Round(time.Millisecond), float64(*migrationObjects)/elapsed.Seconds(), nodes,
		(c.ProcessState.UserTime() + c.ProcessState.SystemTime()).Round(time.Millisecond))
	noError(t, m.Restart(t.Context(), leader))

	return s
}

// checkContacts compares each contact with the changes that it should have.
func (m *migration) checkContacts() {
	t := m.t
	t.Helper()
	in := objects.ListInput{Type: "contact", AllData: true, Paging: op.Paging{Limit: op.MaxLimit}}

	count := 0
	for o, err := range client.Pages(t.Context(), m.admin, objects.List, in) {
		noError(t, err)
		var numbered struct{ N int }
		noError(t, json.Unmarshal(o.Data, &numbered))
		n := numbered.N

		balance := fmt.Sprint(n, ".10")
		want := map[string]any{"n": n, "mobile": fmt.Sprint(hiddenNumber, n), "balance": json.Number(balance), "runs": 1}
		version := 2 + len(m.written[o.ID])
		if o.OrgID == m.users[frozenOrg*membersPerOrg].org {
			want = map[string]any{"n": n, "phone": fmt.Sprint(hiddenNumber, n), "balance": balance}
			version = 1
		}
		for _, field := range m.written[o.ID] {
			want[field] = 1
		}

		if data, _ := json.Marshal(want); !bytes.Equal(o.Data, data) || o.Version != uint64(version) {
			t.Fatalf("%s has %s in version %d, want %s in version %d", o.ID, o.Data, o.Version, data, version)
		}
		count++
	}

	if count != *migrationObjects {
		t.Errorf("the list has %d contacts, want %d", count, *migrationObjects)
	}
}

// checkGuards lets the owner of each organization read all versions, and repeat a number under its new name.
func (m *migration) checkGuards() {
	t := m.t
	t.Helper()
	in := portable.ExportInput{Type: "contact", Versions: true, Paging: op.Paging{Limit: op.MaxLimit}}

	for org := range migrationOrgs {
		reader := m.users[org*membersPerOrg]
		foreign := 0
		for x, err := range client.Pages(t.Context(), reader, portable.Export, in) {
			noError(t, err)
			if x.OwnerID == reader.id {
				continue
			}
			if bytes.Contains(x.Data, []byte(hiddenNumber)) {
				t.Fatalf("a colleague reads %s in version %d of %s", x.Data, x.Version, x.ID)
			}
			foreign++
		}
		if foreign == 0 {
			t.Errorf("the owner of organization %d reads no version of a colleague", org)
		}
	}

	repeated := objects.CreateInput{Type: "contact", Data: fmt.Appendf(nil, `{"mobile":"%s0"}`, hiddenNumber)}
	_ = testkit.Fails(t, fault.AlreadyExists, m.users[1], objects.Create.Call, repeated)
}

// A redacted, unique field is renamed and another changes its kind, while users write and the leader is killed.
func TestMigration(t *testing.T) {
	startsNodes(t)
	m := newMigration(t)
	m.call(m.admin, "contract.set", `{"type":"contact","schema":{"type":"object"},"renamed":{"data.phone":"data.mobile"}}`)

	var users errgroup.Group
	done := make(chan struct{})
	stop := sync.OnceValue(func() error {
		close(done)
		return users.Wait()
	})
	defer func() { _ = stop() }() // after a failure
	for worker := range 2 {
		users.Go(func() error { return m.work(worker, done) })
	}

	s := m.rewrite()
	noError(t, stop())
	t.Logf("users have written to %d objects meanwhile", len(m.written))

	frozen := *migrationObjects / migrationOrgs
	want := rewriteSummary{Changed: *migrationObjects - frozen, ByCause: map[string]int{string(fault.ScopeFrozen): frozen}}
	testkit.EqualText(t, fmt.Sprintf("%+v", s), fmt.Sprintf("%+v", want))

	m.checkContacts()
	m.checkGuards()
}

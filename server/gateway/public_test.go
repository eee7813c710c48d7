package gateway_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/tests/testkit"
)

// publicStore has a self-registered owner with a scope, a note and a file. It records the queue of each operation in the log.
type publicStore struct {
	*testkit.Solo
	t           *testing.T
	owner       urn.ID
	token       string
	scope, note string
	queues      map[string]string
	// names counts the names that were made up for files and targets.
	names int
}

func newPublicStore(t *testing.T, level uint64) *publicStore {
	t.Helper()
	t.Parallel()
	s := &publicStore{Solo: testkit.At(t, level), t: t, queues: map[string]string{}}
	s.Configure(func(c *gateway.Config) { c.Log = s })
	s.owner, s.token = s.Register("ann@example.com")
	s.scope = s.must(s.call(s.token, "scope.create", `{"name":"shop"}`))["id"].(string)
	s.note = s.must(s.create(s.token))["id"].(string)
	s.must(s.put(s.token, "plan.txt", 10))
	return s
}

// Propose implements gateway.Log.
func (s *publicStore) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	c, err := entry.DecodeCommand(command)
	if err != nil {
		return nil, err
	}
	s.queues[c.Operation()] = c.Queue
	return s.Solo.Propose(ctx, command)
}

func (s *publicStore) call(token, name, format string, args ...any) *op.Call {
	return &op.Call{Op: name, Token: token, Input: op.JSON(fmt.Sprintf(format, args...)), Address: "192.0.2.1:9"}
}

func (s *publicStore) try(call *op.Call) (out map[string]any, err error) {
	reply, err := s.Run(s.t.Context(), call)
	switch {
	case err != nil:
		return nil, err
	case reply.Stream != nil:
		return nil, reply.Stream.Close()
	}
	err = op.Unmarshal(reply.Output, &out)
	return out, err
}

func (s *publicStore) must(call *op.Call) map[string]any {
	s.t.Helper()
	out, err := s.try(call)
	if err != nil {
		s.t.Fatalf("%s: %v", call.Op, err)
	}
	return out
}

func (s *publicStore) refused(code fault.Code, call *op.Call) {
	s.t.Helper()
	_, err := s.try(call)
	testkit.ExpectCode(s.t, call.Op, err, code)
}

// exhaust makes calls until one is rate-limited. Replacing the gateway commits the audit records that wait.
func (s *publicStore) exhaust(calls []*op.Call) {
	s.t.Helper()
	for i, call := range calls {
		if _, err := s.try(call); fault.Is(err, fault.RateLimited) && i > 0 {
			return
		}
		s.Configure(func(*gateway.Config) {})
	}
	s.t.Fatalf("%s is not limited", calls[0].Op)
}

func (s *publicStore) newID(prefix string) string {
	s.names++
	return fmt.Sprintf("%s_01890a5d0c1e7000a%015d", prefix, s.names)
}

func (s *publicStore) create(token string) *op.Call {
	return s.call(token, "object.create", `{"type":"note","data":{}}`)
}

func (s *publicStore) put(token, key string, size int) *op.Call {
	call := s.call(token, "file.put", `{"id":%q,"key":%q}`, s.note, key)
	call.Body, call.BodySize = strings.NewReader(strings.Repeat("x", size)), int64(size)
	return call
}

func (s *publicStore) get(token, key string) *op.Call {
	return s.call(token, "file.get", `{"id":%q,"key":%q}`, s.note, key)
}

func (s *publicStore) evaluate(token, scope string) *op.Call {
	return s.call(token, "flag.evaluate", `{"id":%q}`, scope)
}

func (s *publicStore) flagKey() string {
	return s.must(s.call(s.token, "key.create", `{"id":%q,"name":"browser","scopes":["flag.evaluate"]}`, s.owner))["token"].(string)
}

// link returns the token of a new link to a file.
func (s *publicStore) link(key, members string) string {
	url := s.must(s.call(s.token, "file.link", `{"id":%q,"key":%q%s}`, s.note, key, members))["url"].(string)
	_, token, _ := strings.Cut(url, "?link=")
	return token
}

const uploadMembers = `,"method":"PUT","max_bytes":1000000`

func byLink(link string, call *op.Call) *op.Call {
	call.Link = link
	return call
}

// upload returns an upload by a new link.
func (s *publicStore) upload(size int) *op.Call {
	key := s.newID("scan")
	return byLink(s.link(key, uploadMembers), s.put("", key, size))
}

func (s *publicStore) recordReadsStrictly() {
	s.must(s.call(s.Root, "read.set_policy", `{"mode":"strict"}`))
}

// checkOwner fails unless the owner can write, upload and read.
func (s *publicStore) checkOwner() {
	s.t.Helper()
	s.must(s.create(s.token))
	s.must(s.put(s.token, "own.txt", 10))
	s.must(s.get(s.token, "plan.txt"))
}

func TestBearersUseUpOnlyTheirOwnBudgets(t *testing.T) {
	// Each bearer gets a new credential for each call, so more of them must give no larger budget.
	for _, row := range []struct {
		name, setting string
		kind          op.Public
		bearer        func(s *publicStore) *op.Call
	}{
		{"denied commands", "max_write_bytes_per_hour", op.FlagKeys, func(s *publicStore) *op.Call { return s.create(s.flagKey()) }},
		{"denied revocations", "max_write_bytes_per_hour", op.FlagKeys, func(s *publicStore) *op.Call {
			return s.call(s.flagKey(), "key.revoke", `{"id":%q}`, s.newID("pat"))
		}},
		{"denied queries", "max_read_audit_bytes_per_hour", op.FlagKeys, func(s *publicStore) *op.Call { return s.call(s.flagKey(), "key.mine", `{}`) }},
		{"denied evaluations", "max_read_audit_bytes_per_hour", op.FlagKeys, func(s *publicStore) *op.Call { return s.evaluate(s.flagKey(), s.newID("scp")) }},
		{"acting for a user", "max_read_audit_bytes_per_hour", op.FlagKeys, func(s *publicStore) *op.Call {
			call := s.evaluate(s.flagKey(), s.scope)
			call.ActAs = urn.ID(s.newID("usr"))
			return call
		}},
		{"rows of uploads", "max_write_bytes_per_hour", op.Links, func(s *publicStore) *op.Call { return s.upload(10) }},
		{"bytes of uploads", "max_upload_bytes_per_hour", op.Links, func(s *publicStore) *op.Call { return s.upload(20_000) }},
		{"downloads", "max_read_audit_bytes_per_hour", op.Links, func(s *publicStore) *op.Call { return byLink(s.link("plan.txt", ""), s.get("", "plan.txt")) }},
		{"strictly recorded downloads", "max_read_audit_bytes_per_hour", op.Links, func(s *publicStore) *op.Call {
			s.recordReadsStrictly()
			return byLink(s.link("plan.txt", ""), s.get("", "plan.txt"))
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := newPublicStore(t, feature.WorkBudget.Level())
			key := s.flagKey()
			calls := make([]*op.Call, 50)
			for i := range calls {
				calls[i] = row.bearer(s)
			}

			s.Clock.Advance(30 * time.Minute) // the owner's budgets are whole again
			limit := map[string]int{"max_write_bytes_per_hour": 80_000, "max_read_audit_bytes_per_hour": 20_000, "max_upload_bytes_per_hour": 80_000}[row.setting]
			s.must(s.call(s.Root, "cluster.configure", `{%q:%d}`, row.setting, limit))
			s.exhaust(calls)
			s.checkOwner()
			s.must(s.evaluate(key, s.scope))
			uses, err := growth.List.Call(t.Context(), s.Admin(), growth.ListInput{Setting: row.setting})
			shown := func(u growth.Use) bool {
				return u.OwnerID == s.owner && u.Public == string(row.kind) && u.LimitedUntil != 0
			}
			if err != nil || !slices.ContainsFunc(uses.Items, shown) {
				t.Errorf("growth: %+v, %v", uses, err)
			}
		})
	}
}

func TestBearersUseUpOnlyTheirOwnRateLimits(t *testing.T) {
	s := newPublicStore(t, feature.WorkBudget.Level()-1) // the nodes count these in memory, at every level
	keys, links := []string{s.flagKey(), s.flagKey()}, []string{s.link("plan.txt", ""), s.link("plan.txt", "")}
	for _, principal := range []urn.ID{"", s.owner} {
		setLimit(t, s.Solo, ratelimit.SetInput{Name: "test", PrincipalID: principal}, 3)
		for range 3 {
			s.must(s.evaluate(keys[0], s.scope))
			s.must(byLink(links[0], s.get("", "plan.txt")))
		}
		s.refused(fault.RateLimited, s.evaluate(keys[0], s.scope))
		s.refused(fault.RateLimited, byLink(links[1], s.get("", "plan.txt")))
		s.checkOwner()
	}
	s.refused(fault.RateLimited, s.evaluate(keys[1], s.scope))
}

// A link stores one file, so its bearer takes one of the actions that a rule allows, and the rule stays exact.
func TestAnUploadLinkCountsOnceForARule(t *testing.T) {
	s := newPublicStore(t, feature.WorkBudget.Level())
	rule := s.must(s.call(s.Root, "rule.create", `{"name":"two","rule_type":"rate_limit","effect":"deny",
		"conditions":{"action":"create","rate_limit":{"max_count":2,"window_seconds":3600}}}`))["id"]
	s.must(s.call(s.Root, "rule.bind", `{"id":%q,"target_type":"principal","target_id":%q}`, rule, s.owner))
	link := s.link("scan", uploadMembers)
	s.must(byLink(link, s.put("", "scan", 10)))
	s.refused(fault.VersionConflict, byLink(link, s.put("", "scan", 10)))
	s.must(s.create(s.token))
	s.refused(fault.RateLimited, s.upload(10))
}

func TestBearersUseUpOnlyTheirOwnDownloads(t *testing.T) {
	s := newPublicStore(t, feature.WorkBudget.Level())
	s.must(s.put(s.token, "large", blobfs.ChunkSize+1))
	for range 64 {
		reply, err := s.Run(t.Context(), byLink(s.link("large", ""), s.get("", "large")))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = reply.Stream.Close() })
	}
	s.refused(fault.RateLimited, byLink(s.link("large", ""), s.get("", "large")))
	s.must(s.get(s.token, "large"))
}

func TestDenialsOfBearersAreCountedApart(t *testing.T) {
	s := newPublicStore(t, feature.WorkBudget.Level())
	key, entries := s.flagKey(), s.Length()
	for range 20 {
		s.refused(fault.InsufficientScope, &op.Call{Token: key, Items: []op.Item{{Op: "scope.create", Input: op.JSON(`{"name":"x"}`)}}})
	}
	s.refused(fault.NotFound, s.call(s.token, "object.delete", `{"id":%q}`, s.newID("obj")))
	if n := s.Length() - entries; n != 11 {
		t.Errorf("%d denials entered the log, want 10 of the bearer and the one of the owner", n)
	}
}

func TestFlagKeysCountAsAnonymousInOpenCalls(t *testing.T) {
	s := newPublicStore(t, feature.WorkBudget.Level())
	key := s.must(s.call(s.Root, "key.create", `{"id":"root","name":"browser","scopes":["flag.evaluate"]}`))["token"].(string)
	call := s.call(key, "auth.login", `{"identifier":"ann@example.com","password":"wrong"}`)
	s.refused(fault.InsufficientScope, call)
	if len(call.Budgets) != 1 {
		t.Errorf("budgets: %v", call.Budgets)
	}
}

// Below the level of the budgets, the log must have no member that an earlier release does not know.
func TestPublicCredentialsHaveQueuesOfTheirOwn(t *testing.T) {
	for _, level := range []uint64{feature.WorkBudget.Level() - 1, feature.WorkBudget.Level()} {
		t.Run(fmt.Sprint(level), func(t *testing.T) {
			s := newPublicStore(t, level)
			share := s.must(s.call(s.token, "share.create", `{"object_type":"obj","object_id":%q,"relation":"viewer","expires_in":3600}`, s.note))["token"]
			link := s.link("plan.txt", "")
			s.must(byLink(link, s.get("", "plan.txt")))
			s.recordReadsStrictly()
			flagKeys, links := string(s.owner)+"/flag_keys", string(s.owner)+"/links"
			for _, row := range []struct {
				call          *op.Call
				logged, queue string
			}{
				{s.create(s.flagKey()), "object.create", flagKeys},
				{s.upload(10), "file.put", links},
				{byLink(link, s.get("", "plan.txt")), "audit.trace", links},
				{s.call("", "share.read", `{"token":%q}`, share), "audit.trace", links},
				{s.call("", "share.verify", `{"token":%q}`, share), "share.verify", links},
			} {
				clear(s.queues)
				_, err := s.try(row.call)
				if s.queues[row.logged] != row.queue {
					t.Errorf("%s: queues %v, %v", row.call.Op, s.queues, err)
				}
			}

			s.Close()
			var members []string
			for _, data := range s.Entries {
				e, err := entry.Decode(data)
				if err != nil {
					t.Fatal(err)
				}
				if c := e.Commands[0]; c.ByFileLink || strings.Contains(string(c.Items[0].Input), `"public":`) || strings.Contains(string(c.Items[0].Input), `"by_link":`) {
					members = append(members, c.Operation())
				}
			}

			if (len(members) > 0) != (level == feature.WorkBudget.Level()) {
				t.Errorf("commands with new members: %v", members)
			}
		})
	}
}

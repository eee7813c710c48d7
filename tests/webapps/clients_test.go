//go:build e2e

package webapps_test

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/transport/wire"
)

var (
	me     = call{Op: "principal.me"}
	create = call{Op: "object.create", Input: object{"type": "note", "data": object{}}}
)

func get(id urn.ID) call { return call{Op: "object.get", Input: object{"id": id}} }

func wrongPassword(name string) call {
	return call{Op: "auth.login", Input: object{"identifier": name + "@example.com", "password": "wrong"}}
}

// callsWithReservedIDs returns the calls whose ID would give the path of another operation, such as /v1/objects/count.
func callsWithReservedIDs() (calls []call) {
	for _, o := range catalog.Operations() {
		id, ok := o.Input.Field("id")
		if !ok || len(id.Prefixes) == 0 || !strings.HasSuffix(o.Path, "/{id}") {
			continue
		}
		for _, other := range catalog.Operations() {
			word, beside := strings.CutPrefix(other.Path, strings.TrimSuffix(o.Path, "{id}"))
			if beside && other.Method == o.Method && !strings.ContainsAny(word, "/{") {
				calls = append(calls, call{Op: o.Name, Input: object{"id": word}})
			}
		}
	}
	return calls
}

// clientCases run against each client.
var clientCases = map[string]func(c *trial){
	"each input with a version sends the incarnation": func(c *trial) {
		const before = "7"
		for name, in := range callsWithVersions(c) {
			c.config.ID = string(c.user.id) + name
			c.next(inIncarnation(before))
			c.succeeds(me)
			out := c.try(c.Context(), in)
			c.equal(name, c.received(wire.HeaderIncarnation), []string{"", before})
			if out.Problem == nil || out.Problem.Status != 412 || !strings.Contains(out.Problem.Detail, "restored") {
				c.Errorf("%s: %s, want a refusal because of the restore", name, encode(out))
			}
		}
	},
	"other calls send no incarnation": func(c *trial) {
		c.succeeds(me)
		for name, in := range callsWithoutVersions(c) {
			c.next(refuse(failure(fault.NotFound)))
			out := c.try(c.Context(), in)
			c.equal(name+": "+out.Error, c.received(wire.HeaderIncarnation), []string{""})
		}
	},
	"only a refusal changes the incarnation": func(c *trial) {
		id := c.note("{}")
		update := call{Op: "object.update", Input: object{"id": id, "data": object{}, "version": 1}}
		c.next(inIncarnation("7"))
		c.succeeds(get(id))
		c.succeeds(get(id))
		c.fails(update, 412, fault.VersionConflict)
		c.succeeds(update)
		c.equal("incarnations", c.received(wire.HeaderIncarnation), []string{"", "", "7", "1"})
	},
	"all calls that are in flight at a restore are refused": func(c *trial) {
		update := call{Op: "object.update", Input: object{"id": c.note("{}"), "data": object{}, "version": 1}}
		c.next(inIncarnation("7"))
		c.succeeds(me)
		arrived, refused, late := make(chan struct{}), make(chan struct{}), make(chan outcome, 1)
		c.next(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
			close(arrived)
			<-refused
			refuse(failure(fault.NoLeader))(w, r, node)
		})
		go func() { late <- c.try(c.Context(), update) }()
		<-arrived
		first := c.try(c.Context(), update)
		close(refused)
		for _, out := range []outcome{first, <-late} {
			c.equal(string(encode(out))+" is a refusal", out.Problem != nil && out.Problem.Status == 412, true)
		}
	},
	"the refusal of one caller does not hide a restore from another": func(c *trial) {
		c.needs(derivation)
		c.config.Token = c.project.Root
		token, user, org := [2]string{"with_token", c.user.token}, [2]string{"acting_as", string(c.user.id)}, [2]string{"in_org", "none"}
		update := func(derive ...[2]string) call {
			return call{Op: "object.update", Input: object{"id": c.note("{}"), "data": object{}, "version": 1}, Derive: derive}
		}
		callers := [][][2]string{{token}, nil, {user}, {user, token}}
		for _, derive := range callers {
			c.next(inIncarnation("7"))
			c.succeeds(call{Op: "principal.me", Derive: derive})
		}
		for _, derive := range callers {
			c.fails(update(derive...), 412, fault.VersionConflict)
		}
		c.succeeds(update(token))
		c.succeeds(update(user, org))    // the same caller
		c.succeeds(update(token, token)) // a new one, as for the next request of an adapter
	},

	"a locked login is not retried": func(c *trial) {
		c.config.Token = ""
		for range 5 {
			c.fails(wrongPassword(string(c.user.id)), 401, fault.Unauthenticated)
		}
		if locked := c.fails(wrongPassword(string(c.user.id)), 429, fault.AccountLocked); locked.RetryAfter < 1 {
			c.Error("the problem has no time to wait")
		}
		c.sent(6)
	},
	"a locked login is not retried with a node of an earlier release": func(c *trial) {
		c.next(lockOfReleasedNode)
		c.fails(wrongPassword(string(c.user.id)), 429, fault.AccountLocked)
		c.sent(1)
	},
	"a login from a network with too many wrong passwords is not retried": func(c *trial) {
		c.next(refuse(failure(fault.RateLimited).With("retry_after", int64(1)).With("policy", fault.PolicyWrongPasswords)))
		c.fails(wrongPassword(string(c.user.id)), 429, fault.RateLimited)
		c.sent(1)
	},
	"a login from such a network is not retried with a node of an earlier release": func(c *trial) {
		c.next(refuse(fault.New(fault.RateLimited, "too many wrong passwords came from your network; try again in 1 s").With("retry_after", int64(1))))
		c.fails(wrongPassword(string(c.user.id)), 429, fault.RateLimited)
		c.sent(1)
	},
	"a login that a busy node has not checked is retried": func(c *trial) {
		c.config.Token = ""
		c.next(refuse(fault.New(fault.RateLimited, "too many passwords are being checked; try again shortly").With("retry_after", int64(1))))
		c.fails(wrongPassword(string(c.user.id)), 401, fault.Unauthenticated)
		c.sent(2)
	},

	"an unknown option of a client is an error": func(c *trial) {
		c.needs(looseOptions)
		c.config.Options = object{"atempts": 3}
		c.rejects(me, "atempts")
	},
	"an unknown option of a call is an error": func(c *trial) {
		c.needs(looseOptions)
		c.rejects(call{Op: "object.list", Input: object{"scopeId": "scp_1"}}, "scopeId")
		c.rejects(call{Op: "object.create", Input: object{"type": "note", "data": object{}, "scope": "scp_1"}}, "scope")
		c.rejects(call{Op: "object.patch", Input: object{"id": c.note("{}"), "patch": object{}, "ifMatch": `"v1"`}}, "ifMatch")
		c.rejects(call{Op: "principal.me", Input: object{"actAs": "bob"}}, "actAs")
	},

	"a problem has its status, code and members, and is not retried": func(c *trial) {
		c.fails(get("abc"), 400, fault.InvalidID)
		c.next()
		invalid := c.fails(call{Op: "object.create", Input: object{"type": "", "data": object{}}}, 422, fault.ValidationFailed)
		c.equal("invalid members", invalid.Pointers, []string{"/type"})
		c.sent(1)
	},
	"an ID does not select another operation": func(c *trial) {
		calls := callsWithReservedIDs()
		c.equal("object.get is among the calls", slices.ContainsFunc(calls, func(in call) bool { return in.Op == "object.get" }), true)
		for _, in := range calls {
			c.fails(in, 400, fault.InvalidID)
		}
	},
	"an ID or key that a path cannot contain is not sent": func(c *trial) {
		for _, segment := range []string{"", ".", ".."} {
			c.fails(get(urn.ID(segment)), 422, fault.ValidationFailed)
			c.fails(call{Op: "file.delete", Input: object{"id": segment, "key": "a"}}, 422, fault.ValidationFailed)
			c.fails(call{Op: "file.delete", Input: object{"id": unknownNote, "key": segment}}, 422, fault.ValidationFailed)
		}
		c.sent(0)
	},
	"a temporary failure is retried with the same idempotency key": func(c *trial) {
		c.next(refuse(failure(fault.OutcomeUnknown)))
		c.succeeds(create)
		c.succeeds(create)
		if keys := c.received(wire.HeaderIdempotencyKey); len(keys) != 3 || len(keys[0]) < 32 || keys[1] != keys[0] || keys[2] == keys[0] {
			c.Errorf("idempotency keys: %q", keys)
		}
	},
	"a command whose response is lost has one effect": func(c *trial) {
		c.needs(failover)
		c.next(slices.Repeat([]action{loseResponse}, 2)...)
		c.succeeds(create)
		c.equal("objects", c.count(), 1)
	},
	"the key of the caller repeats a command with an unknown outcome": func(c *trial) {
		keyed := create
		keyed.IdempotencyKey = string(c.user.id)
		c.config.Options = object{"attempts": 1}
		c.next(loseResponse)
		c.isUnknown(keyed)
		c.succeeds(keyed)
		c.equal("objects", c.count(), 1)
	},
	"a later refusal does not hide an attempt that may have taken effect": func(c *trial) {
		c.needs(failover)
		c.config.Options = object{"attempts": 2}
		c.next(loseResponse, refuse(failure(fault.NoLeader)))
		c.isUnknown(create)
		c.config.ID += " with new connections"
		c.next(loseResponse, refuse(failure(fault.AlreadyExists)))
		c.equal("earlier attempt", c.fails(create, 409, fault.AlreadyExists).EarlierAttempt, "unknown")
	},
	"a client tries the next server, and stays with the one that responds": func(c *trial) {
		c.needs(failover)
		broken, draining := newProxy(c.project), newProxy(c.project)
		broken.next(hangUp)
		draining.next(refuse(failure(fault.Draining)))
		c.config.Server = strings.Join([]string{broken.url, draining.url, c.url}, ",")
		c.succeeds(create)
		c.succeeds(me)
		c.sent(2)
		c.equal("idempotency keys", draining.received(wire.HeaderIdempotencyKey), c.received(wire.HeaderIdempotencyKey)[:1])
	},

	"a client waits for a rate limit": func(c *trial) {
		c.next(rateLimit(1))
		c.succeeds(create)
		c.sent(2)
	},
	"a client can return a rate limit at once": func(c *trial) {
		c.config.Options = object{"wait_for_limits": false}
		c.next(rateLimit(1))
		c.equal("seconds to wait", c.fails(create, 429, fault.RateLimited).RetryAfter, 1)
		c.next(refuse(failure(fault.NoLeader)))
		c.succeeds(create)
	},
	"a client does not wait for a long rate limit, or for a quota": func(c *trial) {
		_, err := ratelimit.Set.Call(c.Context(), c.root, ratelimit.SetInput{Name: string(c.user.id), PrincipalID: c.user.id, Units: new(int64(1)), Window: 86400})
		check(c, err)
		c.succeeds(me)
		c.fails(me, 429, fault.RateLimited)
		c.sent(2)
		c.next(refuse(failure(fault.QuotaExceeded).With("retry_after", int64(1)).With("window", "day")))
		c.fails(create, 429, fault.QuotaExceeded)
		c.sent(1)
	},
	"calls that wait for a rate limit do not stall another": func(c *trial) {
		const waiting = 80 // more than the threads of AsyncClient
		c.succeeds(me)
		var refused, ended sync.WaitGroup
		refused.Add(waiting)
		c.next(slices.Repeat([]action{func(w http.ResponseWriter, r *http.Request, node http.Handler) {
			defer refused.Done()
			rateLimit(30)(w, r, node)
		}}, waiting)...)
		ctx, cancel := context.WithCancel(c.Context())
		for range waiting {
			ended.Go(func() { c.try(ctx, me) })
		}
		refused.Wait()
		c.succeeds(me)
		c.sent(waiting + 1) // no call has waited to its end
		cancel()
		ended.Wait()
	},

	"numbers keep their digits in a get and an update": func(c *trial) {
		const data = `{"count":9007199254740993,"list":[0.1234567890123456789012,-18446744073709551617],"net":12345678901234567890.10,"plain":1.5}`
		id := c.note(data)
		c.succeeds(call{Op: "rewrite", Input: object{"id": id}})
		c.equal("data", c.stored(id), data)
	},

	"a client names the visitor for whom it calls": func(c *trial) {
		c.config.Options = object{"forwarded_for": "2001:db8::7"}
		c.succeeds(me)
		c.equal("addresses", c.received("X-Forwarded-For"), []string{"2001:db8::7"})
	},
	"derived clients leave their origin unchanged": func(c *trial) {
		c.needs(derivation)
		other := c.stranger()
		c.config.Token = c.project.Root
		as := func(derive ...[2]string) any { return c.succeeds(call{Op: "principal.me", Derive: derive})["id"] }
		c.equal("acting as", as([2]string{"acting_as", other}), other)
		c.equal("with a token", as([2]string{"acting_as", other}, [2]string{"with_token", c.user.token}), c.user.id)
		c.equal("origin", as(), "root")
	},
	"derived clients read the past, and one organization": func(c *trial) {
		c.needs(derivation)
		id := c.note(`{"v":1}`)
		read := get(id)
		read.Derive = [][2]string{{"at", strconv.FormatUint(c.direct.Revision(), 10)}}
		_, err := objects.Update.Call(c.Context(), c.direct, objects.UpdateInput{ID: id, Data: op.JSON(`{"v":2}`)})
		check(c, err)
		c.equal("earlier data", c.succeeds(read)["data"], object{"v": 1})
		org := c.succeeds(call{Op: "org.create", Input: object{"name": "Acme", "slug": strings.ReplaceAll(string(c.user.id), "_", "-")}})["org"]
		read.Derive = [][2]string{{"in_org", org.(object)["id"].(string)}}
		c.fails(read, 404, fault.NotFound)
		c.equal("current data", c.succeeds(get(id))["data"], object{"v": 2})
	},
	"derived clients keep the options and the incarnation": func(c *trial) {
		c.needs(derivation)
		c.config.Options = object{"wait_for_limits": false, "forwarded_for": "192.0.2.7"}
		update := call{Op: "object.update", Input: object{"id": c.note("{}"), "data": object{}, "version": 1}, Derive: [][2]string{{"with_token", c.user.token}}}
		c.next(inIncarnation("7"), rateLimit(1))
		c.succeeds(me)
		c.fails(update, 429, fault.RateLimited)
		c.equal("addresses", c.received("X-Forwarded-For"), []string{"192.0.2.7", "192.0.2.7"})
		c.equal("incarnations", c.received(wire.HeaderIncarnation), []string{"", "7"})
	},
}

func TestClients(t *testing.T) {
	t.Parallel()
	p := newProject(t, 1)
	drivers := startDrivers(t, p)
	cases := maps.Clone(clientCases)
	maps.Copy(cases, branchCases)
	for name, run := range cases {
		t.Run(name, func(t *testing.T) {
			for _, d := range drivers {
				t.Run(d.name, func(t *testing.T) {
					t.Parallel()
					run(newTrial(t, p, d))
				})
			}
		})
	}
	t.Run("the command line does not retry a locked login", func(t *testing.T) { lockedCommandLine(t, p) })
	t.Run("a patch from before a restore does not overwrite newer data", func(t *testing.T) { patchAfterRestore(t, p, drivers) })
}

func lockedCommandLine(t *testing.T, p *project) {
	t.Helper()
	store := newProxy(p)
	p.write(t, "password", "wrong")
	for _, command := range []string{"login --password-file password --email", "auth login --password @password --identifier"} {
		store.next(lockOfReleasedNode)
		c := p.command(t, slices.Concat([]string{p.binary}, strings.Fields(command), []string{"ann@example.com", "--server", store.url})...)
		c.Env = []string{"HOME=" + t.TempDir()}
		if out, _ := c.CombinedOutput(); !strings.Contains(string(out), "account-locked") || len(store.received("")) != 1 {
			t.Errorf("weir %s has sent %d requests:\n%s", command, len(store.received("")), out)
		}
	}
}

// patchAfterRestore lets each client read a version that a restore loses, and that then gets other content.
func patchAfterRestore(t *testing.T, p *project, drivers []driver) {
	t.Helper()
	notes := map[*trial]urn.ID{}
	for _, d := range drivers {
		c := newTrial(t, p, d)
		notes[c] = c.note(`{"state":"saved"}`)
	}
	update := func(c *trial, data string) {
		_, err := objects.Update.Call(t.Context(), c.direct, objects.UpdateInput{ID: notes[c], Data: op.JSON(data)})
		check(t, err)
	}
	backups := t.TempDir()
	check(t, p.Backup(t.Context(), backups))
	for c, id := range notes {
		update(c, `{"state":"lost"}`)
		c.equal("version", c.succeeds(get(id))["version"], 2)
	}
	check(t, p.Restore(t.Context(), backups))
	_, err := p.Run(t.Context(), "cluster", "resume")
	check(t, err)
	for c, id := range notes {
		update(c, `{"state":"newer"}`)
		c.fails(call{Op: "object.patch", Input: object{"id": id, "patch": object{"state": "stale"}, "version": 2}}, 412, fault.VersionConflict)
		c.equal(c.driver.name, c.stored(id), `{"state":"newer"}`)
	}
}

package gateway_test

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	blogger  = "usr_01890a5d0c1e7000a0000000000000e1"
	stranger = "usr_01890a5d0c1e7000a0000000000000e2"
)

// blog is an organization with a scope for anyone. That has an article in its second version, with a file, and a comment on it. The
// article refers to a profile in another public scope, and to a private draft.
type blog struct {
	*publicStore
	org, posts, people               string
	article, comment, profile, draft string
	// stranger is the token of a user without any grant.
	stranger string
}

func newBlog(t *testing.T) *blog {
	t.Helper()
	t.Parallel()
	b := &blog{publicStore: &publicStore{Solo: testkit.New(t), t: t}}
	b.token, b.stranger = b.Host(blogger), b.Token(stranger)
	b.org = b.owners("org.create", `{"owns_objects":true}`)["org"].(map[string]any)["id"].(string)
	b.posts, b.people = b.publicScope("anyone"), b.publicScope("anyone")
	b.profile = b.publish(b.people, "profile", `{"name":"Ann"}`)
	b.draft = b.owners("object.create", `{"type":"article","data":{"title":"hello draft"}}`)["id"].(string)
	b.article = b.publish(b.posts, "article", `{"title":"first"}`)
	b.owners("object.update", `{"id":%q,"data":{"title":"hello","fee":7,"author":%q,"next":%q}}`, b.article, b.profile, b.draft)
	b.comment = b.publish(b.posts, "comment", fmt.Sprintf(`{"article":%q}`, b.article))
	b.note = b.article
	b.must(b.put(b.token, "cover", 10))
	b.must(b.put(b.token, "cover", 20))
	return b
}

// owners runs an operation as the owner of the blog.
func (b *blog) owners(name, format string, args ...any) map[string]any {
	b.t.Helper()
	return b.must(b.call(b.token, name, format, args...))
}

func (b *blog) publicScope(readers string) string {
	id := b.owners("scope.create", `{"name":"public","parent_id":%q}`, b.org)["id"].(string)
	b.owners("scope.update", `{"id":%q,"public":{"read":%q}}`, id, readers)
	return id
}

func (b *blog) publish(scope, typ, data string) string {
	id := b.owners("object.create", `{"type":%q,"data":%s}`, typ, data)["id"].(string)
	b.owners("scope.project", `{"id":%q,"object_id":%q}`, scope, id)
	return id
}

// bind binds a new rule, and returns a function that archives it.
func (b *blog) bind(typ, conditions, targetType, target string) (archive func()) {
	rule := b.must(b.call(b.Root, "rule.create", `{"name":"r","rule_type":%q,"effect":"deny","conditions":%s}`, typ, conditions))["id"]
	b.must(b.call(b.Root, "rule.bind", `{"id":%q,"target_type":%q,"target_id":%q}`, rule, targetType, target))
	return func() { b.must(b.call(b.Root, "rule.archive", `{"id":%q}`, rule)) }
}

// reach describes what a token reads of the article: by a get, a list, a search, a list of its files, a download and a check.
func (b *blog) reach(token string) string {
	b.t.Helper()
	var all []string
	for _, call := range []*op.Call{
		b.call(token, "object.get", `{"id":%q}`, b.article),
		b.call(token, "object.list", `{"scope_id":%q}`, b.posts),
		b.call(token, "object.list", `{"scope_id":%q,"type":"article","search":"hello"}`, b.posts),
		b.call(token, "file.list", `{"id":%q}`, b.article),
		b.get(token, "cover"),
		b.call(token, "access.check", `{"action":"read","object_id":%q}`, b.article),
	} {
		out, err := b.try(call)
		switch items, isList := out["items"].([]any); {
		case err != nil:
			f, _ := fault.Of(err)
			all = append(all, strconv.Itoa(f.Status()))
		case isList:
			all = append(all, strconv.Itoa(len(items)))
		case out["allowed"] == false:
			all = append(all, "no")
		default:
			all = append(all, "ok")
		}
	}
	return strings.Join(all, " ")
}

// The results of blog.reach.
const (
	everything      = "ok 2 1 1 ok ok"
	nothing         = "404 0 0 404 404 no"
	onlyComment     = "404 1 0 404 404 no"
	unauthenticated = "401 401 401 401 401 401"
	// visitorsComment is onlyComment for a visitor, if the list of articles is not admitted.
	visitorsComment = "401 1 401 401 401 401"
)

func (b *blog) trailSize() (size uint64) {
	b.Configure(func(*gateway.Config) {}) // commits the records that wait
	if err := b.Look(func(v state.View) error { size = audit.SizeAt(v, v.Revision()); return nil }); err != nil {
		b.t.Fatal(err)
	}
	return size
}

func TestPublicAccessFollowsEachChange(t *testing.T) {
	policy := func(format string, arg func(b *blog) string) func(*blog) {
		return func(b *blog) { b.must(b.call(b.Root, "read.set_policy", `{"mode":"strict",`+format+`}`, arg(b))) }
	}
	for name, c := range map[string]struct {
		change            func(b *blog)
		stranger, visitor string
	}{
		"ended":                  {func(b *blog) { b.owners("scope.update", `{"id":%q,"public":null}`, b.posts) }, nothing, unauthenticated},
		"narrowed":               {func(b *blog) { b.owners("scope.update", `{"id":%q,"public":{"read":"users"}}`, b.posts) }, everything, unauthenticated},
		"frozen":                 {func(b *blog) { b.owners("scope.freeze", `{"id":%q}`, b.posts) }, everything, everything},
		"archived":               {func(b *blog) { b.owners("scope.archive", `{"id":%q}`, b.posts) }, nothing, unauthenticated},
		"suspended organization": {func(b *blog) { b.owners("org.suspend", `{"id":%q}`, b.org) }, nothing, unauthenticated},
		"unshared": {
			func(b *blog) { b.owners("scope.unproject", `{"id":%q,"object_id":%q}`, b.posts, b.article) }, onlyComment, "401 1 0 401 401 401",
		},
		"deleted":          {func(b *blog) { b.owners("object.delete", `{"id":%q}`, b.article) }, onlyComment, "401 1 0 401 401 401"},
		"deleted file":     {func(b *blog) { b.owners("file.delete", `{"id":%q,"key":"cover"}`, b.article) }, "ok 2 1 0 404 ok", "ok 2 1 0 401 ok"},
		"rule for viewers": {func(b *blog) { b.bind("access", `{"action":"read","role":"viewer"}`, "scope", b.posts) }, nothing, unauthenticated},
		"rule for editors": {func(b *blog) { b.bind("access", `{"action":"read","role":"editor"}`, "scope", b.posts) }, everything, everything},
		"rule for users": {
			func(b *blog) { b.bind("access", `{"action":"read","principal_kind":"user"}`, "object_type", "article") }, onlyComment, visitorsComment,
		},
		"rule of the object":    {func(b *blog) { b.bind("access", `{"action":"read"}`, "object", b.article) }, onlyComment, "401 1 0 401 401 401"},
		"rule of the principal": {func(b *blog) { b.bind("access", `{"action":"read"}`, "principal", stranger) }, nothing, everything},
		"strict scope":          {policy(`"scope_id":%q`, func(b *blog) string { return b.posts }), everything, unauthenticated},
		"strict organization":   {policy(`"scope_id":%q`, func(b *blog) string { return b.org }), everything, unauthenticated},
		"strict type":           {policy(`"type":%q`, func(*blog) string { return "article" }), everything, visitorsComment},
		"strict files":          {policy(`"type":%q`, func(*blog) string { return "weir.file" }), everything, "ok 2 1 0 401 ok"},
		"strict cluster":        {func(b *blog) { b.recordReadsStrictly() }, everything, unauthenticated},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBlog(t)
			for range 3 { // fills the caches
				testkit.EqualText(t, []string{b.reach(b.stranger), b.reach("")}, []string{everything, everything})
			}
			c.change(b)
			testkit.EqualText(t, []string{b.reach(b.stranger), b.reach("")}, []string{c.stranger, c.visitor})
		})
	}
}

func TestReadersOfPublicScopes(t *testing.T) {
	b := newBlog(t)
	service := b.Token("svc_01890a5d0c1e7000a000000000000001")
	agent := b.must(b.call(b.stranger, "agent.create", `{"name":"assistant"}`))["token"].(string)
	other := b.must(b.call(b.stranger, "org.create", `{}`))["org"].(map[string]any)["id"]
	orgKey := b.must(b.call(b.stranger, "key.create", `{"id":%q,"name":"k","org_id":%q}`, stranger, other))["token"].(string)
	narrow := b.must(b.call(b.stranger, "key.create", `{"id":%q,"name":"k","scopes":["object.get"]}`, stranger))["token"].(string)
	testkit.EqualText(t, b.reach(service), everything)
	testkit.EqualText(t, b.reach(orgKey), nothing)
	testkit.EqualText(t, b.reach(narrow), "ok 403 403 403 403 403")
	testkit.EqualText(t, b.reach(b.stranger+"x"), unauthenticated)

	archive := b.bind("access", `{"action":"read","principal_kind":"user"}`, "scope", b.posts)
	testkit.EqualText(t, b.reach(service), nothing)
	archive()
	b.owners("scope.update", `{"id":%q,"public":{"read":"users"}}`, b.posts)
	testkit.EqualText(t, b.reach(service), nothing)
	b.must(b.call(agent, "object.get", `{"id":%q}`, b.article))
	testkit.EqualText(t, len(b.must(b.call(agent, "object.list", `{"scope_id":%q}`, b.posts))["items"].([]any)), 2)
}

func TestThePublicReadsRelatedObjects(t *testing.T) {
	b := newBlog(t)
	for _, token := range []string{b.stranger, ""} {
		related := fmt.Sprintf(`"scope_id":%q,"expand":"data.author,data.next","referrers":"comment:data.article"`, b.posts)
		got := b.must(b.call(token, "object.get", `{"id":%q,%s}`, b.article, related))
		page := b.must(b.call(token, "object.list", `{"type":"article","filter":"id IN (SELECT data.article FROM comment)",%s}`, related))
		for _, answer := range [][2]any{{got, got["included"]}, {page["items"].([]any)[0], page["included"]}} {
			included := answer[1].(map[string]any)
			testkit.EqualText(t, []any{len(included), included[b.profile] != nil}, []any{1, true})
			testkit.EqualText(t, answer[0].(map[string]any)["referrers"], "map[comment:data.article:map[count:1]]")
		}
		got = b.must(b.call(token, "object.get", `{"id":%q,"referrers":"comment:data.article"}`, b.article))
		testkit.EqualText(t, got["referrers"], "map[comment:data.article:map[count:0]]")
		testkit.EqualText(t, b.must(b.call(token, "object.count", `{"scope_id":%q,"sum":"data.fee"}`, b.posts))["sum"], "map[data.fee:7]")
		verdict := b.must(b.call(token, "access.check", `{"action":"update","object_id":%q}`, b.article))
		testkit.EqualText(t, []any{verdict["allowed"], verdict["level"], verdict["why"].([]any)[0].(map[string]any)["via"]}, []any{false, "read", "public"})
		testkit.EqualText(t, b.must(b.call(token, "access.check", `{"action":"file_link","object_id":%q}`, b.article))["allowed"], false)
	}
	b.must(b.call(b.stranger, "object.create", `{"type":"bookmark","data":{"article":%q}}`, b.article))
	page := b.must(b.call(b.stranger, "object.list", `{"filter":"type = 'bookmark' OR id = '%s'","expand":"data.article"}`, b.article))
	testkit.EqualText(t, []any{len(page["items"].([]any)), page["included"]}, []any{1, "map[]"})
	page = b.must(b.call(b.stranger, "object.list", `{"scope_id":%q,"filter":"id IN (SELECT data.article FROM bookmark OWNED)"}`, b.posts))
	testkit.EqualText(t, len(page["items"].([]any)), 1)
}

func TestThePublicReadsOnlyTheNewestVersion(t *testing.T) {
	b := newBlog(t)
	b.must(b.call(b.Root, "principal.permit", `{"id":%q,"permission":%q}`, stranger, op.ReadStale))
	now := strconv.FormatUint(b.Engine.Published(), 10)
	for token, code := range map[string]fault.Code{b.stranger: fault.NotFound, "": fault.Unauthenticated} {
		b.refused(code, b.call(token, "object.get", `{"id":%q,"version":1}`, b.article))
		b.refused(code, b.call(token, "file.get", `{"id":%q,"key":"cover","version":1}`, b.article))
		b.must(b.call(token, "file.get", `{"id":%q,"key":"cover","version":2}`, b.article)) // as a client does to continue a download
		past, stale := b.call(token, "object.get", `{"id":%q}`, b.article), b.call(token, "object.get", `{"id":%q}`, b.article)
		past.At, stale.Stale = now, true
		b.refused(code, past)
		b.refused(code, stale)
	}
	past := b.call(b.stranger, "object.list", `{"scope_id":%q}`, b.posts)
	past.At = now
	testkit.EqualText(t, b.must(past)["items"], "[]")
}

func TestAMemberGetsTheBetterOfBothMasks(t *testing.T) {
	b := newBlog(t)
	const ed = "usr_01890a5d0c1e7000a0000000000000e3"
	editor := b.Token(ed)
	b.owners("org.add_member", `{"id":%q,"usr_id":%q,"role":"guest"}`, b.org, ed)
	b.owners("scope.add_member", `{"id":%q,"principal_id":%q,"role":"editor"}`, b.posts, ed)
	readsFee := func(token string) bool {
		t.Helper()
		_, shown := b.must(b.call(token, "object.get", `{"id":%q}`, b.article))["data"].(map[string]any)["fee"]
		found := b.must(b.call(token, "object.count", `{"scope_id":%q,"filter":"data.fee = 7"}`, b.posts))["count"]
		if shown != (fmt.Sprint(found) == "1") {
			t.Errorf("a get shows the path: %t, but a filter finds %v objects", shown, found)
		}
		return shown
	}
	hideFrom := func(role string) func() {
		return b.bind("redaction", `{"role":"`+role+`","redactions":{"fee":{"strategy":"omit"}}}`, "scope", b.posts)
	}
	readers := func() []bool { return []bool{readsFee(""), readsFee(b.stranger), readsFee(editor)} }
	show := hideFrom("viewer")
	testkit.EqualText(t, readers(), []bool{false, false, true})
	hideFrom("editor")
	testkit.EqualText(t, readers(), []bool{false, false, false})
	show()
	testkit.EqualText(t, readers(), []bool{true, true, true})
}

func TestOnlyUsersLeaveAuditEntries(t *testing.T) {
	b := newBlog(t)
	size := b.trailSize()
	b.reach("")
	b.refused(fault.Unauthenticated, b.call("", "object.get", `{"id":%q}`, b.draft))
	b.refused(fault.Unauthenticated, b.call("", "access.check", `{"action":"read","object_id":%q,"principal_id":%q}`, b.article, blogger))
	testkit.EqualText(t, b.trailSize(), size)

	for _, scope := range []string{b.posts, b.org} {
		b.must(b.call(b.Root, "read.set_policy", `{"scope_id":%q,"mode":"strict"}`, scope))
		for _, call := range []*op.Call{
			b.call(b.stranger, "object.get", `{"id":%q}`, b.article),
			b.call(b.stranger, "object.list", `{"scope_id":%q}`, b.posts),
			b.call(b.stranger, "object.count", `{"scope_id":%q,"sum":"data.fee"}`, b.posts),
			b.call(b.stranger, "file.list", `{"id":%q}`, b.article),
		} {
			before := b.Length()
			b.must(call)
			if b.Length() == before {
				t.Errorf("%s is not recorded before its reply under the policy of %s", call.Op, scope)
			}
		}
		b.must(b.call(b.Root, "read.set_policy", `{"scope_id":%q,"mode":"default"}`, scope))
	}
}

func TestOnlyAdmittedVisitorsLearnAboutTheirInput(t *testing.T) {
	b := newBlog(t)
	for _, mistake := range []string{`"limit":0`, `"filter":"("`} {
		b.refused(fault.ValidationFailed, b.call("", "object.list", `{"scope_id":%q,%s}`, b.posts, mistake))
		b.refused(fault.Unauthenticated, b.call("", "object.list", `{"scope_id":%q,%s}`, b.org, mistake))
		b.refused(fault.Unauthenticated, b.call("", "object.list", `{%s}`, mistake))
	}
	acting := b.call("", "object.get", `{"id":%q}`, b.article)
	acting.ActAs = blogger
	b.refused(fault.Unauthenticated, acting)
}

func TestVisitorsAreLimitedByNetwork(t *testing.T) {
	b := newBlog(t)
	get := func(token, address string) *op.Call {
		call := b.call(token, "object.get", `{"id":%q}`, b.article)
		call.Address, call.Free = address, true
		return call
	}
	first := get("", "192.0.2.1:1")
	b.must(first)
	testkit.EqualText(t, []any{first.Budgets[0].Name, first.Budgets[0].Left, first.Queue}, []any{"visitors", 2999, "visitors of " + b.posts})

	setLimit(t, b.Solo, ratelimit.SetInput{Name: "visitors", Class: op.ClassVisitor}, 2)
	b.must(get("", "[2001:db8::1]:1"))
	b.must(get("", "[2001:db8::2]:1"))
	b.refused(fault.RateLimited, get("", "[2001:db8::3]:1"))
	b.must(get("", "192.0.2.1:1"))
	testkit.EqualText(t, b.reach(b.stranger), everything)
}

func TestTheClassVisitorNeedsItsFeatureLevel(t *testing.T) {
	s := testkit.At(t, 11)
	before := s.Length()
	s.Refused(fault.ValidationFailed, s.Admin(), "limit.set", `{"name":"visitors","class":"visitor","limit":1}`)
	testkit.EqualText(t, s.Length(), before)
}

func TestPublicDownloadsEndWithTheAccess(t *testing.T) {
	b := newBlog(t)
	b.must(b.put(b.token, "large", blobfs.ChunkSize+1))
	open := func(token string) *op.Reply {
		reply, err := b.Run(t.Context(), b.get(token, "large"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = reply.Stream.Close() })
		return reply
	}
	running := map[fault.Code]*op.Reply{fault.NotFound: open(b.stranger)}
	for range 64 {
		running[fault.Unauthenticated] = open("")
	}
	b.refused(fault.RateLimited, b.get("", "large"))
	elsewhere := b.get("", "large")
	elsewhere.Address = "192.0.2.2:9"
	b.must(elsewhere)

	b.owners("scope.update", `{"id":%q,"public":null}`, b.posts)
	for code, reply := range running {
		<-reply.Download.Ended.Done()
		_, err := io.ReadAll(reply.Stream)
		testkit.ExpectCode(t, "the download", err, code)
	}
}

func TestNoPrincipalCanBeTheVisitor(t *testing.T) {
	if _, f := urn.ParsePrincipal(string(op.Visitor)); f == nil {
		t.Errorf("%s is a valid ID of a principal", op.Visitor)
	}
}

package catalog_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/tests/testkit"
)

// newBlog returns a store with a public scope of root, and a post that is not shared yet. Zoe is a public reader.
func newBlog(t *testing.T) *scenarioStore {
	t.Helper()

	p := newBlogIn(t, testkit.New(t), `,"model_key":"app/blog"`)
	p.do(`root principal.permit {"id":"root","permission":"data.read"}`)

	return p
}

// newBlogIn is newBlog for a given store. key has further members of the scope's input.
func newBlogIn(t *testing.T, s *testkit.Solo, key string) *scenarioStore {
	t.Helper()

	p := play(t, s, nil, scenario{})
	p.do(`root principal.create {"id":"zoe","kind":"user"}`)
	p.do(`root scope.create {"name":"blog"%s} blog=id`, key)
	p.do(`root scope.update {"id":"$blog","public":{"read":"users"}}`)
	p.do(`root object.create {"type":"post","data":{"pin":"s3cret","live":true}} post=id`)
	p.runner("zoe")

	return p
}

const (
	sharePost   = `root scope.project {"id":"$blog","object_id":"$post"}`
	unsharePost = `root scope.unproject {"id":"$blog","object_id":"$post"}`
	deletePost  = `root object.delete {"id":"$post"}`
	grantPosts  = `root contract.set {"type":"post","schema":{},` +
		`"grants":{"live":{"to_scope":"$blog","when":"data.live = true"}}}`
	createMask = `root rule.create {"name":"mask","rule_type":"redaction","effect":"deny",` +
		`"conditions":{"role":"viewer","redactions":{"title":{}}}} rule=id`
	maskPin    = `root rule.update {"id":"$rule","conditions":{"role":"viewer","redactions":{"title":{},"pin":{}}}}`
	bindToBlog = `root rule.bind {"id":"$rule","target_type":"scope","target_id":"$blog"}`
	bindToPost = `root rule.bind {"id":"$rule","target_type":"object","target_id":"$post"}`
	createLive = `root object.create {"type":"post","data":{"pin":"s3cret","live":true}} post=id`
)

// publicReads checks whether the public reads the field pin of the post.
func (p *scenarioStore) publicReads(want bool) {
	p.t.Helper()
	p.answers(`zoe object.get {"id":"$post"}`, "s3cret", want)
}

func TestNoUndoWidensPublicAccess(t *testing.T) {
	const denyReads = `root rule.create {"name":"closed","rule_type":"access","effect":"deny",` +
		`"conditions":{"action":"read","role":"viewer"}} rule=id`

	for name, c := range map[string]struct {
		before          []string
		narrow, command string
	}{
		"share": {[]string{sharePost}, unsharePost, "scope.project"},
		"data": {
			[]string{grantPosts, createLive}, `root object.patch {"id":"$post","patch":{"live":false}}`, "object.patch",
		},
		"grant": {
			[]string{grantPosts, createLive},
			`root contract.set {"type":"post","schema":{},"grants":{}}`, "contract.set",
		},
		"mask of a scope":   {[]string{sharePost, createMask, maskPin}, bindToBlog, "rule.unbind"},
		"mask of an object": {[]string{sharePost, createMask, maskPin}, bindToPost, "rule.unbind"},
		"masked field":      {[]string{sharePost, createMask, bindToBlog}, maskPin, "rule.update"},
		"denied reads":      {[]string{sharePost, denyReads}, bindToBlog, "rule.unbind"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newBlog(t)
			for _, line := range c.before {
				p.must(parse(line))
			}

			p.publicReads(true)
			p.change("narrow", c.narrow)
			p.refusesUndo("root", "narrow", fault.RollbackConflict, c.command)

			preview, err := p.undoRequest("root", "narrow", `,"dry_run":true`)
			if err != nil || len(preview.WouldDeny) == 0 || !strings.Contains(fmt.Sprint(preview.Reasons), c.command) {
				t.Errorf("the dry run: got %+v and %v, want a denied entry that names %s", preview, err, c.command)
			}

			p.publicReads(false)
			p.answers(`root rollback.create {"request_id":"narrow"}`, "gives the public more to read", true)
		})
	}
}

func TestPartialUndoListsThePublicShare(t *testing.T) {
	p := newBlog(t)
	p.do(sharePost + " share=id")
	p.change("both", unsharePost)
	p.change("both", `root scope.update {"id":"$blog","name":"news"}`)

	out := p.mustUndo("root", "both", `,"partial":true`)
	if len(out.Reasons) != 1 || string(out.Reasons[0].TargetID) != p.names["share"] {
		t.Errorf("got the reasons %+v, want one for the share", out.Reasons)
	}

	p.answers(`root scope.get {"id":"$blog"}`, `"name":"blog"`, true)
	p.publicReads(false)
}

func TestUndoThatGivesThePublicNothingSucceeds(t *testing.T) {
	const (
		asAdmin   = `root scope.project {"id":"$blog","object_id":"$post","level":"admin"}`
		unmaskPin = `root rule.update {"id":"$rule","conditions":{"role":"viewer","redactions":{"title":{}}}}`
		denyEdits = `root rule.create {"name":"fixed","rule_type":"access","effect":"deny",` +
			`"conditions":{"action":"update"}} rule=id`
	)

	for name, c := range map[string]struct {
		before, changes []string
		isPublic        bool
	}{
		"level of a share":   {[]string{asAdmin}, []string{sharePost}, true},
		"content":            {[]string{sharePost}, []string{`root object.patch {"id":"$post","patch":{"n":1}}`}, true},
		"shared and deleted": {nil, []string{sharePost, deletePost}, false},
		"lifted mask":        {[]string{sharePost, createMask, maskPin, bindToBlog}, []string{unmaskPin}, false},
		"rule on writes":     {[]string{sharePost, denyEdits}, []string{bindToBlog}, true},
		"private object":     {[]string{createMask}, []string{bindToPost}, false},
	} {
		t.Run(name, func(t *testing.T) {
			p := newBlog(t)
			for _, line := range c.before {
				p.must(parse(line))
			}

			before := p.observe(scenario{})
			for _, line := range c.changes {
				p.change("change", line)
			}

			p.mustUndo("root", "change", "")
			p.wantState("after the undo", scenario{}, before, temporal.Outcome{})
			p.publicReads(c.isPublic)
			p.answers(`zoe object.patch {"id":"$post","patch":{"n":2}}`, "not-found", true)
		})
	}
}

func TestUndoLiftsNoRuleFromAPublicFile(t *testing.T) {
	p := newBlog(t)
	p.do(sharePost)
	p.do(`root file.put {"id":"$post","key":"a"} file=id`)
	p.do(`root rule.create {"name":"closed","rule_type":"access","effect":"deny",` +
		`"conditions":{"action":"read","role":"viewer"}} rule=id`)

	p.change("narrow", `root rule.bind {"id":"$rule","target_type":"object","target_id":"$file"}`)
	p.refusesUndo("root", "narrow", fault.RollbackConflict, "rule.unbind")
}

func TestUndoWarnsOfIndirectPublicAccess(t *testing.T) {
	const setReference = `root contract.set {"type":"comment","schema":{},` +
		`"references":[{"path":"data.post","type":"post","inherit":%t}]}`

	for name, c := range map[string]struct {
		before          []string
		narrow, warning string
	}{
		"suspension": {
			[]string{
				`root principal.create {"kind":"user"} una=id`,
				`una org.create {"name":"Acme","slug":"acme"} org=org.id`,
			},
			`root org.suspend {"id":"$org"}`, "if it has public scopes",
		},
		"read policy": {nil, `root read.set_policy {"type":"post","mode":"strict"}`, "ends a strict read policy"},
		"read policy of the cluster": {
			[]string{`root read.set_policy {"mode":"strict"}`, `root read.set_policy {"type":"post","mode":"off"}`},
			`root read.set_policy {"type":"post","mode":"default"}`, "ends a strict read policy",
		},
		"rule for a type": {
			[]string{createMask},
			`root rule.bind {"id":"$rule","target_type":"object_type","target_id":"post"}`,
			"if the rule covered public objects",
		},
		"inherit": {
			[]string{fmt.Sprintf(setReference, true)}, fmt.Sprintf(setReference, false), "a reference with inherit",
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newBlog(t)
			for _, line := range c.before {
				p.must(parse(line))
			}

			p.change("narrow", c.narrow)
			p.answers(`root rollback.create {"request_id":"narrow","dry_run":true}`, c.warning, true)
			wantWarning(t, p.mustUndo("root", "narrow", ""), c.warning)

			redo := p.mustUndo("root", "undo-narrow", "")
			if strings.Contains(fmt.Sprint(redo.Warnings), c.warning) {
				t.Errorf("the undo of the undo narrows public access, but has the warnings %q", redo.Warnings)
			}
		})
	}
}

func TestUndoRestoresADeletedPublicObjectWithAWarning(t *testing.T) {
	p := newBlog(t)
	p.do(sharePost)
	p.change("delete", deletePost)
	p.publicReads(false)

	wantWarning(t, p.mustUndo("root", "delete", ""), "the public reads it again")
	p.publicReads(true)
}

func TestUndoRestoresNoShareLink(t *testing.T) {
	seed, all := scenarios(t)
	p := play(t, testkit.New(t), seed, all["share.revoke"])
	call := all["share.revoke"].call
	if _, err := p.inRequest("revoke", call); err != nil {
		t.Fatal(err)
	}

	revoked := p.observe(scenario{})
	for _, mode := range []string{temporal.Strict, temporal.Overwrite, temporal.Fields} {
		p.answers(call.as+` rollback.create {"request_id":"revoke","mode":"`+mode+`"}`, "cannot be rolled back", true)
		p.wantState("after the mode "+mode, scenario{}, revoked, temporal.Outcome{})
	}
}

func TestRollbackRestoresAPublicShareSilentlyAtLevel12(t *testing.T) {
	p := newBlogIn(t, testkit.At(t, 12), "")
	p.do(sharePost)
	p.change("narrow", unsharePost)

	p.answers(`root rollback.create {"request_id":"narrow"}`, "warnings", false)
	p.publicReads(true)
}

package catalog_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

func TestUndoKeepsLaterChangesOfOtherSettings(t *testing.T) {
	for name, c := range map[string]struct{ first, second, third, show, undone, kept string }{
		"scope": {
			first:  `ida scope.update {"id":"$crew","name":"mistake"}`,
			second: `una scope.update {"id":"$crew","description":"later"}`,
			third:  `una scope.update {"id":"$crew","name":"third"}`,
			show:   `una scope.get {"id":"$crew"}`, undone: "mistake", kept: "later",
		},
		"metadata": {
			first:  `ida scope.update {"id":"$crew","metadata":{"a":"mistake"}}`,
			second: `una scope.update {"id":"$crew","metadata":{"b":"later"}}`,
			third:  `una scope.update {"id":"$crew","metadata":{"a":"third"}}`,
			show:   `una scope.get {"id":"$crew"}`, undone: "mistake", kept: "later",
		},
		"organization": {
			first:  `ida org.update {"id":"$org","name":"mistake"}`,
			second: `una org.update {"id":"$org","slug":"later"}`,
			third:  `una org.update {"id":"$org","name":"third"}`,
			show:   `una org.get {"id":"$org"}`, undone: "mistake", kept: "later",
		},
		"principal": {
			first:  `ida principal.update {"id":"$ida","display_name":"mistake"}`,
			second: `root principal.permit {"id":"$ida","permission":"ops.read"}`,
			third:  `root principal.update {"id":"$ida","display_name":"third"}`,
			show:   `root principal.get {"id":"$ida"}`, undone: "mistake", kept: "ops.read",
		},
		"pipeline": {
			first:  `ida pipeline.update {"id":"$flow","name":"mistake"}`,
			second: `una pipeline.update {"id":"$flow","description":"later"}`,
			third:  `una pipeline.update {"id":"$flow","name":"third"}`,
			show:   `una pipeline.get {"id":"$flow"}`, undone: "mistake", kept: "later",
		},
		"queue": {
			first:  `ida queue.pause {"queue":"mail","scope_id":"$crew"}`,
			second: `alice queue.pause {"queue":"mail","scope_id":"$team"}`,
			show:   `root queue.get {"queue":"mail"}`, undone: `"$crew"`, kept: `"$team"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newAcme(t)
			p.do(`una scope.create {"name":"crew","parent_id":"$org"} crew=id`)
			p.do(`una scope.add_member {"id":"$crew","principal_id":"$ida","role":"admin"}`)
			p.do(`una pipeline.create {"name":"review","scope_id":"$crew","stages":[{"name":"draft"}]} flow=id`)
			p.change("first", c.first)
			p.change("second", c.second)
			check := func(hasFirst, hasSecond bool) {
				t.Helper()
				p.answers(c.show, c.undone, hasFirst)
				p.answers(c.show, c.kept, hasSecond)
			}

			p.mustUndo("ida", "first", "")
			check(false, true)
			p.mustUndo("ida", "undo-first", "")
			check(true, true)

			colleague, _, _ := strings.Cut(c.second, " ")
			p.mustUndo(colleague, "second", "")
			check(true, false)
			if c.third != "" {
				p.must(parse(c.third))
				p.refusesUndo("ida", "first", fault.RollbackConflict, "changed again later")
			}

			p.Verify()
		})
	}
}

func TestUndoByFieldKnowsEverySettingOfAScope(t *testing.T) {
	p := newAcme(t)
	p.look(func(v state.View) {
		scopes, _ := p.Catalog.Entity(op.EntityScope)
		k, _ := scopes.Load(v, urn.ID(p.names["org"]))
		if got, want := reflect.TypeOf(k.Content).NumField(), 12; got != want {
			t.Errorf("a scope has %d settings, want %d; add the new one to revertScopeFields and orgSettings", got, want)
		}
	})
}

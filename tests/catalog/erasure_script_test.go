package catalog_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/transport/wire"
)

// companySeed replaces the steps of the seed before Una. Only users with such IDs can be members of an organization.
const companySeed = `root cluster.configure {"trust_all_users":true}
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000a1","kind":"user"} alice=id
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000a2","kind":"user"} bob=id
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000a3","kind":"user"} zoe=id
alice org.create {"name":"Company","owns_objects":true} company=org.id
alice org.add_member {"id":"$company","usr_id":"$bob","role":"member"}
alice org.add_member {"id":"$company","usr_id":"$zoe","role":"member"}
alice object.create {"type":"note","data":{"title":"draft","n":1}} note=id
alice scope.create {"name":"team","parent_id":"$company"} team=id
alice scope.add_member {"id":"$team","principal_id":"$bob","role":"viewer"}`

var companyNames = strings.NewReplacer(`"alice"`, `"$alice"`, `"bob"`, `"$bob"`, `"zoe"`, `"$zoe"`)

// play runs a script. The officer is the administrator of the store afterwards.
func (s *erasureStore) play(seed, script []step) {
	s.t.Helper()
	token := s.Token(officer)
	for _, permission := range []op.Permission{op.Administer, op.ReadAudit, op.ActAsHost} {
		s.Call(s.Admin(), "principal.permit", `{"id":%q,"permission":%q}`, officer, permission)
	}

	if s.inOrg {
		seed = slices.Clone(seed[slices.IndexFunc(seed, func(x step) bool { return x.name == "una" }):])
		for line := range strings.Lines(companySeed) {
			seed = append(seed, parse(strings.TrimSpace(line)))
		}
	}

	p := play(s.t, s.Solo, seed, scenario{})
	for _, x := range script {
		if s.inOrg {
			x.input = companyNames.Replace(x.input)
		}
		if err := s.playStep(p, x); err != nil {
			s.t.Fatalf("%s as %s: %v", x.op, x.as, err)
		}
	}

	s.Root = token
	s.Call(s.Admin(), "cluster.maintain", `{"mode":"off"}`)
}

var longTexts = strings.NewReplacer("$1KiB", strings.Repeat("x", 1<<10), "$300KiB", strings.Repeat("x", 300<<10))

// playStep runs a step of a scenario, or one of those that testdata/erasure.txt describes.
func (s *erasureStore) playStep(p *scenarioStore, x step) error {
	s.t.Helper()
	switch x.as {
	case "wait":
		d, err := time.ParseDuration(x.op)
		s.Clock.Advance(d)
		s.RunDeadlines("")
		return err
	case "lead":
		p.retain()
		p.cascade()
		return nil
	}

	if x.op == op.Batch && x.as != "partner" {
		items, f := wire.DecodeBatch([]byte(x.input))
		if f != nil {
			return f
		}

		_, err := p.runner(x.as).Run(s.t.Context(), &op.Call{Items: items})

		return err
	}

	x.input = longTexts.Replace(x.input)
	if strings.Contains(x.input, `"$progress"`) {
		x.input = strings.ReplaceAll(x.input, `"$progress"`, strconv.FormatUint(s.progress(p.names), 10))
	}
	_, err := p.run(x, fmt.Sprintf("call-%032d", s.Length()))
	return err
}

// progress returns the revision on which the leader bases its next command for a webhook or a schedule.
func (s *erasureStore) progress(names map[string]string) (revision uint64) {
	s.view(func(v *op.View) {
		if hook := urn.ID(names["hook"]); hook != "" {
			revision = state.OrZero(webhook.ProgressOf(v.Now, hook)).Reported
		} else {
			revision = scheduling.ProgressOf(v.Now, urn.ID(names["plan"])).Revision
		}
	})
	return revision
}

// raiseTo upgrades the store, one feature level at a time.
func (s *erasureStore) raiseTo(level uint64) {
	s.t.Helper()
	for s.level < level {
		s.level++
		s.Call(s.Admin(), system.RaiseLevel.Name, `{"level":%d}`, s.level)
		if s.level == feature.EpochKeys.Level() {
			s.FirstEpoch()
		}
	}
}

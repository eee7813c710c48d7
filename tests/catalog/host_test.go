package catalog_test

import (
	"context"
	"encoding/json"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// A call that a host application makes for a user has the same result as a call of the user,
// and the same audit entries except for the caller. The host has all permissions, which must
// have no effect. Its grants are accepted, unless it asks for an offer.
func TestAHostIsTheUser(t *testing.T) {
	size.Long(t)
	t.Parallel()
	users := map[string]bool{"alice": true, "bob": true, "zoe": true, "una": true, "otto": true, "ida": true}
	findNoJobs := []string{"job.finish_many", "queue.reserve", "queue.purge", "queue.redrive", "queue.discard"} // of a stranger
	eachOf(t, size.Sample(4, catalog.Operations()), func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		kept := slices.Contains([]string{"key.create", "key.issue", "key.rotate", "agent.create", "oauth.approve", "file.link"}, o.Name) // the key contains the host
		for _, as := range []string{sc.call.as, "zoe"} {
			if !users[as] || o.Internal || o.Signed || kept {
				continue
			}
			ask := func(hosted bool) (output string, trail []line) {
				t.Helper()
				p := play(t, testkit.New(t), seed, sc)
				host := p.Host("front")
				for _, permission := range op.Permissions() {
					p.must(step{as: "root", op: "principal.permit", input: `{"id":"front","permission":"` + string(permission) + `"}`})
				}
				if p.tokens[as] == "" {
					p.tokens[as] = p.key(as)
				}
				call := &op.Call{Op: o.Name, Input: op.JSON(p.expand(sc.call.input)), Token: p.tokens[as], IdempotencyKey: "0123456789abcdef0123456789abcdef"}
				if _, grants := o.Input.Field("offer"); grants {
					call.Input = append(op.JSON(`{"offer":true,`), call.Input[1:]...)
				}
				if hosted {
					call.Token, call.ActAs = host, urn.ID(p.principal(as))
				}
				reply, err := p.Run(context.Background(), withBody(call))
				if f, ok := fault.Of(err); ok {
					raw, err := json.Marshal(f)
					if err != nil {
						t.Fatal(err)
					}
					output = string(raw)
				} else {
					output = string(bodyOf(t, reply))
				}
				unrecorded := o.Name == "job.extend" || as == "zoe" && slices.Contains(findNoJobs, o.Name)
				return output, p.lines(as, hosted, !unrecorded && err == nil && o.Kind == op.KindCommand)
			}
			own, ownTrail := ask(false)
			hosted, hostedTrail := ask(true)
			if own != hosted {
				t.Errorf("%s gets\n%s, by a host\n%s", as, own, hosted)
			}
			if diff := cmp.Diff(ownTrail, hostedTrail); diff != "" {
				t.Errorf("the trail of %s:\n%s", as, diff)
			}
		}
	})
}

// line contains the data of an audit entry, without the caller and what depends on it.
type line struct {
	ID, Operation, Action, Outcome, Entity, TargetType, Target, Scope, Before, After, Metadata string
	Count, Items                                                                               uint64
}

// lines returns the audit entries and read records of a caller. Changes by a host application
// also contain the host's id.
func (p *scenarioStore) lines(as string, hosted, changed bool) (all []line) {
	p.t.Helper()
	p.Close() // writes pending read records
	id := urn.ID(p.principal(as))
	of := 0
	for in := (audit.EntriesInput{Filter: audit.Filter{ActorID: id}}); ; {
		page, err := audit.Entries.Call(context.Background(), p.Admin(), in)
		if err != nil {
			p.t.Fatal(err)
		}
		for _, e := range page.Items {
			all = append(all, line{
				ID: string(e.ID), Operation: e.Operation, Action: e.Action, Outcome: e.Outcome, Entity: e.Entity, TargetType: e.TargetType,
				Target: string(e.TargetID), Scope: string(e.ScopeID), Before: e.BeforeDigest, After: e.AfterDigest, Metadata: string(e.Metadata),
			})
			if e.ImpersonatorID == "front" {
				of++
			}
		}
		if in.Cursor = string(page.NextCursor); in.Cursor == "" {
			break
		}
	}
	page, err := audit.ReadsQuery.Call(context.Background(), p.Admin(), audit.ReadsInput{ActorID: id})
	if err != nil {
		p.t.Fatal(err)
	}
	for _, r := range page.Items {
		all = append(all, line{Operation: r.Operation, Entity: r.Entity, TargetType: r.TargetType, Target: string(r.TargetID), Count: r.Count, Items: r.Items})
		if r.ImpersonatorID == "front" {
			of++
		}
	}
	if !hosted && of > 0 || hosted && changed && of == 0 {
		p.t.Errorf("%d entries name a host", of)
	}
	return all
}

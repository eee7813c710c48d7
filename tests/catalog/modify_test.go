package catalog_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// plainAndSealed runs a test on a seeded store of each kind.
func plainAndSealed(t *testing.T, test func(t *testing.T, p *scenarioStore)) {
	t.Helper()
	t.Parallel()
	seed, _ := scenarios(t)
	for _, kind := range []string{"plain", "sealed"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			p := play(t, testkit.At(t, system.Level), seed, scenario{})
			if kind == "sealed" {
				p.Seal()
			}
			test(t, p)
			p.comply()
		})
	}
}

func TestModify(t *testing.T) {
	text, err := os.ReadFile("testdata/modify.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, story := range strings.Split(string(text), "\n== ")[1:] {
		title, body, _ := strings.Cut(story, "\n")
		t.Run(title, func(t *testing.T) {
			plainAndSealed(t, func(_ *testing.T, p *scenarioStore) {
				for line := range strings.SplitSeq(strings.TrimSpace(body), "\n") {
					p.expect(line)
				}
			})
		})
	}
}

func TestModifyRefusesWrongInputBeforeTheLog(t *testing.T) {
	plainAndSealed(t, func(t *testing.T, p *scenarioStore) {
		before := p.Length()
		for members, pointer := range map[string]string{
			`"reason":"nothing"`: "/set",
			`"if":""`:            "/if",
			`"if":"data.n =="`:   "/if",
			`"if":"data.n IN (SELECT data.n FROM note)"`: "/if",
			`"add":{"data.n":1e999999999}`:               "/add/data.n",
			`"add":{"n":1}`:                              "/add/n",
			`"add":[1]`:                                  "/add",
			`"set":{"n":1},"insert":{"data.n":[1]}`:      "/insert/data.n",
		} {
			f := p.faultOfLine(fault.ValidationFailed, `alice object.modify {"id":"$note",`+members+`}`)
			if len(f.Items) != 1 || f.Items[0].Pointer != pointer {
				t.Errorf("%s: got %+v, want the pointer %q", members, f.Items, pointer)
			}
		}
		p.failsWith(fault.PreconditionFailed, `alice object.modify {"id":"$note","if":"data.title = 'other'"}`)
		if n := p.Length() - before; n != 0 {
			t.Errorf("the refusals took %d log entries", n)
		}
	})
}

func TestModifyInBatches(t *testing.T) {
	plainAndSealed(t, func(t *testing.T, p *scenarioStore) {
		const take = `object.modify {"id":%s,"if":"data.stock >= 1 AND updated_at > '2020'","add":{"data.stock":-1}}`
		const create = `object.create {"type":"item","data":{"stock":3}}`
		ofNew, before := fmt.Sprintf(take, `{"$result":[0,"id"]}`), p.Length()
		reply, err := p.batchOf("alice", create, ofNew, ofNew)
		if err != nil || valueAt(t, reply.Output, "results.2.data.stock") != "1" || p.Length() != before+1 {
			t.Fatalf("got %+v, %v in %d log entries", reply, err, p.Length()-before)
		}
		p.names["item"] = valueAt(t, reply.Output, "results.0.id")
		ofStored := p.expand(fmt.Sprintf(take, `"$item"`))
		_, err = p.batchOf("alice", ofStored, ofStored)
		if !fault.Is(err, fault.PreconditionFailed) || testkit.Member(err, "index") != int64(1) {
			t.Errorf("got %v, want a refusal of the second item", err)
		}
		p.expect(`alice object.get {"id":"$item"} -> data.stock=1`)
	})
}

// directLeader connects the gateways of one store. lose, unless nil, replaces the result of the next forwarded call.
type directLeader struct {
	term   uint64
	leader *gateway.Gateway
	lose   func(serve func()) error
}

func (l *directLeader) LeadingTerm() uint64 { return l.term }

func (l *directLeader) CallLeader(ctx context.Context, request []byte) (reply []byte, err error) {
	serve := func() { reply, err = l.leader.ServeForwarded(ctx, request) }
	if lose := l.lose; lose != nil {
		l.lose = nil
		return nil, lose(serve)
	}
	serve()
	return reply, err
}

// node returns a further gateway of the store.
func (p *scenarioStore) node(l *directLeader) *gateway.Gateway {
	c := p.Config
	c.Leader = l
	g := gateway.New(c)
	p.t.Cleanup(g.Close)
	return g
}

// sale returns a call that takes one from the stock of the object item.
func (p *scenarioStore) sale(key string) *op.Call {
	input := p.expand(`{"id":"$item","if":"data.stock >= 1","add":{"data.stock":-1}}`)
	return &op.Call{Op: "object.modify", Input: op.JSON(input), Token: p.tokens["alice"], IdempotencyKey: key}
}

func TestModifyTakesOneLogEntryThroughAnyNode(t *testing.T) {
	const clients, each = 12, 5
	plainAndSealed(t, func(t *testing.T, p *scenarioStore) {
		p.script(`alice object.create {"type":"item","data":{"stock":100}} item=id
alice object.create {"type":"item","data":{"stock":100}} other=id`)
		leader := p.node(&directLeader{term: 1})
		nodes := []*gateway.Gateway{leader, p.node(&directLeader{leader: leader}), p.node(&directLeader{leader: leader})}
		one := op.Item{Op: "object.modify", Input: p.sale("").Input}
		other := op.Item{Op: "object.modify", Input: op.JSON(p.expand(`{"id":"$other","add":{"data.stock":1}}`))}
		before := p.Length()
		var group sync.WaitGroup
		for client := range clients {
			group.Go(func() {
				for range each {
					items := [][]op.Item{{one, other}, {other, one}}[client%2]
					if _, err := nodes[client%3].Run(t.Context(), &op.Call{Items: items, Token: p.tokens["alice"]}); err != nil {
						t.Error(err)
					}
				}
			})
		}
		group.Wait()
		if n := p.Length() - before; n != clients*each {
			t.Errorf("%d transfers took %d log entries", clients*each, n)
		}
		p.expect(`alice object.get {"id":"$item"} -> data.stock=40`)
		p.expect(`alice object.get {"id":"$other"} -> data.stock=160`)
	})
}

// An upsert does not name its object, so it takes turns from its second attempt.
func TestConcurrentUpsertsTakeAtMostTwoLogEntries(t *testing.T) {
	const clients = 12
	plainAndSealed(t, func(t *testing.T, p *scenarioStore) {
		p.script(`root unique.create {"type":"seat","name":"number","paths":["data.number"],"per":"creator"}
alice object.create {"type":"seat","data":{"number":1}} seat=id`)
		p.buildConstraints()
		leader := p.node(&directLeader{term: 1})
		nodes := []*gateway.Gateway{leader, p.node(&directLeader{leader: leader})}
		before := p.Length()
		var group sync.WaitGroup
		for client := range clients {
			group.Go(func() {
				for n := range 5 {
					input := fmt.Appendf(nil, `{"type":"seat","key":"number","data":{"number":1,"c%d":%d}}`, client, n)
					if _, err := nodes[client%2].Run(t.Context(), &op.Call{Op: "object.upsert", Input: input, Token: p.tokens["alice"]}); err != nil {
						t.Error(err)
					}
				}
			})
		}
		group.Wait()
		// A first attempt either fails itself, or can outdate the call that has the turn.
		if n := p.Length() - before; n > 2*5*clients {
			t.Errorf("%d upserts took %d log entries", 5*clients, n)
		}
		p.expect(`alice object.get {"id":"$seat"} -> version=61`)
	})
}

func TestForwardedModifyAppliesOnce(t *testing.T) {
	plainAndSealed(t, func(t *testing.T, p *scenarioStore) {
		p.script(`alice object.create {"type":"item","data":{"stock":4}} item=id`)
		link := &directLeader{leader: p.node(&directLeader{term: 1})}
		follower := p.node(link)
		answerIsLost := func(serve func()) error {
			serve()
			return fault.New(fault.OutcomeUnknown, "the leader did not answer")
		}
		leaderIsGone := func(serve func()) error {
			link.lose = func(func()) error { return fault.New(fault.NoLeader, "nothing happened") }
			return answerIsLost(serve)
		}
		for _, row := range []struct {
			name, key string
			lose      func(serve func()) error
			want      string
		}{
			{"the leader cannot rehearse", "", func(func()) error { return gateway.NotForwardable() }, "3"},
			{"the answer is lost without a key", "", answerIsLost, string(fault.OutcomeUnknown)},
			{"the repeat finds no leader", "first", leaderIsGone, string(fault.OutcomeUnknown)},
			{"the answer for the last item is lost", "last", answerIsLost, "0"},
			{"a repeat although the condition is false now", "first", nil, "1"},
			{"sold out", "another", nil, string(fault.PreconditionFailed)},
		} {
			link.lose = row.lose
			var got string
			if reply, err := follower.Run(t.Context(), p.sale(row.key)); err != nil {
				got = string(codeOf(t, err))
			} else {
				got = valueAt(t, reply.Output, "data.stock")
			}
			if got != row.want {
				t.Errorf("%s: got %s, want %s", row.name, got, row.want)
			}
		}
		p.expect(`alice object.get {"id":"$item"} -> data.stock=0 version=5`)
	})
}

func TestTheLeaderSurvivesAPanicOfAForwardedCommand(t *testing.T) {
	plainAndSealed(t, func(t *testing.T, p *scenarioStore) {
		p.script(`alice object.create {"type":"item","data":{"stock":4}} item=id`)
		p.intercept().propose = func() { panic("a defect") }
		follower := p.node(&directLeader{leader: p.node(&directLeader{term: 1})})
		if _, err := follower.Run(t.Context(), p.sale("")); err == nil {
			t.Error("the call has succeeded")
		}
		if _, err := follower.Run(t.Context(), p.sale("")); err != nil { // it needs the turn of the object
			t.Error(err)
		}
	})
}

func TestConditionIsAnsweredAgainAfterAnotherChange(t *testing.T) {
	plainAndSealed(t, func(_ *testing.T, p *scenarioStore) {
		other := p.node(&directLeader{term: 1})
		p.script(`alice object.create {"type":"item","data":{"stock":1}} item=id`)
		p.intercept().propose = func() {
			if _, err := other.Run(p.t.Context(), p.sale("")); err != nil {
				p.t.Error(err)
			}
		}
		p.failsWith(fault.PreconditionFailed, `alice object.modify {"id":"$item","if":"data.stock >= 1","add":{"data.stock":-1}}`)
		p.expect(`alice object.get {"id":"$item"} -> data.stock=0`)
	})
}

package model_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

func TestUsage(t *testing.T) {
	t.Parallel()
	type (
		in   = model.UsageInput
		out  = model.UsageOutput
		call = history.Operation[in, out]
	)
	const one, two, three model.Keys = 1, 2, 4 // by their amounts
	ok := func(from, to int64, i in, o out) call {
		return call{Call: from, Return: to, Outcome: history.OK, Input: i, Output: o}
	}
	send := func(keys model.Keys) in { return in{Keys: keys, Limit: 4} }
	recorded := func(from, to int64, keys model.Keys) call { return ok(from, to, send(keys), out{Recorded: keys}) }
	read := func(at, used int64) call { return ok(at, at+1, in{Read: true}, out{Used: used}) }
	ended := func(to int64, o history.Outcome) call { return call{Call: 1, Return: to, Outcome: o, Input: send(two)} }
	lost, exceeded, create := ended(history.Never, history.Unknown), out{Exceeded: true}, in{Metric: model.StoredObjects, Limit: 1}
	for valid, histories := range map[bool]map[string][]call{
		true: {
			"concurrent repeats":          {recorded(1, 4, two), ok(2, 3, send(one|two), out{Recorded: one, Duplicate: two}), read(5, 3)},
			"a repeat of a lost response": {lost, ok(2, 3, send(two), out{Duplicate: two}), read(4, 2)},
			"a repeat of a lost request":  {lost, recorded(2, 3, two), read(4, 2)},
			"a duplicate at the limit":    {recorded(1, 2, one|three), ok(3, 4, send(one), out{Duplicate: one}), ok(5, 6, send(two), exceeded)},
			"objects up to the limit":     {ok(1, 4, create, out{}), ok(2, 3, create, exceeded)},
		},
		false: {
			"recorded twice":                  {recorded(1, 4, one), recorded(2, 3, one)},
			"a duplicate that counts":         {recorded(1, 2, one), ok(3, 4, send(one), out{Duplicate: one}), read(5, 2)},
			"a lost response that counts too": {lost, recorded(2, 3, two), read(4, 4)},
			"a duplicate of no event":         {ok(1, 2, send(one), out{Duplicate: one})},
			"an event without a status":       {ok(1, 2, send(one|two), out{Recorded: one})},
			"an invisible event":              {recorded(1, 2, one), read(3, 0)},
			"an event that disappears":        {lost, read(2, 2), read(4, 0)},
			"an error with an effect":         {ended(2, history.Nothing), read(3, 2)},
			"another rejection":               {ended(2, history.Refused)},
			"a race beyond the limit":         {recorded(1, 4, two), recorded(2, 3, three)},
			"a refusal below the limit":       {recorded(1, 2, one), ok(3, 4, send(three), exceeded)},
			"a part of a refused call":        {ok(1, 2, send(two|three), exceeded), read(3, 2)},
			"objects beyond the limit":        {ok(1, 4, create, out{}), ok(2, 3, create, out{})},
		},
	} {
		for name, calls := range histories {
			if holds := model.Check(model.Usage(), calls, time.Minute).Holds(); holds != valid {
				t.Errorf("%s: linearizable %v", name, holds)
			}
		}
	}
}

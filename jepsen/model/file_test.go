package model_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

func TestFile(t *testing.T) {
	type call = history.Operation[model.FileInput, string]
	put := func(digest string, o history.Outcome) call {
		return call{Input: model.FileInput{Write: digest}, Outcome: o}
	}
	get := func(digest string) call { return call{Outcome: history.OK, Output: digest} }
	first, remove := put("a", history.OK), call{Input: model.FileInput{Delete: true}, Outcome: history.OK}
	absent := call{Outcome: history.Refused, Code: fault.NotFound}
	for name, row := range map[string]struct {
		valid bool
		calls []call
	}{
		"a life":                          {true, []call{absent, first, get("a"), put("b", history.OK), get("b"), remove, remove, absent}},
		"an unknown upload that happened": {true, []call{first, put("b", history.Unknown), get("a"), get("b")}},
		"a download that broke off":       {true, []call{first, {Outcome: history.Unknown}}},
		"a node that is down":             {true, []call{first, {Outcome: history.Nothing, Code: fault.DependencyUnavailable}}},
		"a lost file":                     {false, []call{first, absent}},
		"a lost version":                  {false, []call{first, put("b", history.OK), get("a")}},
		"lost chunks":                     {false, []call{first, {Outcome: history.Nothing, Code: fault.DataDamaged}}},
		"wrong bytes":                     {false, []call{first, get(model.WrongBytes)}},
		"a failed upload is visible":      {false, []call{put("a", history.Nothing), get("a")}},
		"a deleted file is visible":       {false, []call{first, remove, get("a")}},
		"a refused upload":                {false, []call{put("a", history.Refused)}},
	} {
		for i := range row.calls {
			c := &row.calls[i]
			c.Client, c.Call, c.Return = i, int64(2*i), int64(2*i+1)
			if c.Outcome == history.Unknown {
				c.Return = history.Never
			}
		}
		if got := model.Check(model.File(), row.calls, time.Minute); got.Holds() != row.valid {
			t.Errorf("%s: the verdict is %s", name, got.Result)
		}
	}
}

package model_test

import (
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

func TestPlugins(t *testing.T) {
	t.Parallel()
	type (
		out  = model.PluginOutput
		call = history.Operation[model.PluginInput, out]
	)
	ended := func(from, to int64, c model.PluginCall, o history.Outcome) call {
		return call{Call: from, Return: to, Outcome: o, Input: model.PluginInput{Call: c}}
	}
	ok := func(at int64, c model.PluginCall, o out) call {
		return call{Call: at, Return: at + 1, Outcome: history.OK, Input: model.PluginInput{Call: c}, Output: o}
	}
	stored := func(at int64) call { return ok(at, model.CreateInvoice, out{}) }
	refused := func(at int64) call { return ok(at, model.CreateInvoice, out{Refused: true}) }
	last := func(receipts, waiting int) call {
		return ok(9, model.CountLast, out{Receipts: receipts, Waiting: waiting})
	}
	activate, order := ok(1, model.ActivatePlugin, out{}), ok(1, model.CreateOrder, out{})
	for want, histories := range map[porcupine.CheckResult]map[string][]call{
		porcupine.Ok: {
			"invoices during an activation":  {ended(1, 9, model.ActivatePlugin, history.OK), stored(2), refused(4)},
			"an invoice after a suspension":  {activate, refused(3), ok(5, model.SuspendPlugin, out{}), stored(7)},
			"a lost activation":              {ended(1, history.Never, model.ActivatePlugin, history.Unknown), stored(2), refused(4)},
			"a late receipt":                 {order, ok(3, model.CountReceipts, out{}), last(1, 0)},
			"a run that will be repeated":    {order, last(0, 1)},
			"a receipt for an unknown order": {ended(1, history.Never, model.CreateOrder, history.Unknown), last(1, 0)},
		},
		porcupine.Illegal: {
			"an invoice after the activation": {activate, stored(3)},
			"an invoice after a refusal":      {ended(1, 9, model.ActivatePlugin, history.OK), refused(2), stored(4)},
			"a refusal after a suspension":    {activate, ok(3, model.SuspendPlugin, out{}), refused(5)},
			"another error":                   {ended(1, 2, model.CreateInvoice, history.Refused)},
			"two receipts":                    {order, ok(3, model.CountReceipts, out{Receipts: 2})},
			"two receipts and a waiting run":  {order, last(2, 1)},
			"no receipt":                      {order, last(0, 0)},
			"a receipt for a failed order":    {ended(1, 2, model.CreateOrder, history.Nothing), last(1, 0)},
		},
	} {
		for name, ops := range histories {
			if got := model.Check(model.Plugins(), ops, time.Minute).Result; got != want {
				t.Errorf("%s: got %s, want %s", name, got, want)
			}
		}
	}
}

func TestSomeRunSucceeds(t *testing.T) {
	t.Parallel()
	for last, want := range map[model.PluginOutput]int{{}: 0, {Receipts: 1, Waiting: 2}: 0, {Waiting: 2}: 1} {
		ops := []history.Operation[model.PluginInput, model.PluginOutput]{{Input: model.PluginInput{Call: model.CountLast}, Output: last}}
		if got := model.SomeRunSucceeds(ops); len(got) != want {
			t.Errorf("%+v: got %q", last, got)
		}
	}
}

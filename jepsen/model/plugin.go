package model

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
)

// PluginCall is a kind of call in an organization with two plugins. One refuses all invoices while it is active, and the other
// creates a receipt for each order.
type PluginCall string

// The calls. CountLast is a count after the plugin has had the time for all orders.
const (
	ActivatePlugin PluginCall = "activate"
	SuspendPlugin  PluginCall = "suspend"
	CreateInvoice  PluginCall = "invoice"
	CreateOrder    PluginCall = "order"
	CountReceipts  PluginCall = "count"
	CountLast      PluginCall = "last count"
)

// The types of the objects that cause a run of the after-hook, and that the run creates.
const (
	OrderType   = "order"
	ReceiptType = "receipt"
)

// PluginInput is a call in an organization.
type PluginInput struct {
	Org  string     `json:"org"`
	Call PluginCall `json:"call"`
}

// PluginOutput is the response to a PluginInput.
type PluginOutput struct {
	// Refused reports that the plugin has refused an invoice.
	Refused  bool `json:"refused,omitempty"`
	Receipts int  `json:"receipts,omitempty"`
	// Waiting is the number of orders whose run has failed and will be repeated. They may have a receipt.
	Waiting int `json:"waiting,omitempty"`
}

type plugins struct {
	Active bool
	Orders int
}

// Plugins is the model of an organization: an invoice is refused exactly while the plugin is active, and there are never more
// receipts than orders, and finally as many.
func Plugins() porcupine.Model {
	return machine(plugins{}, func(in PluginInput) string { return in.Org }, unlessNothing(stepPlugins),
		func(in PluginInput, r result[PluginOutput]) string {
			return fmt.Sprintf("%s: %s %+v", in.Call, r.Outcome, r.Out)
		})
}

// SomeRunSucceeds reports a history in which runs wait at the end and none has made a receipt. The model accepts any number of waiting runs.
func SomeRunSucceeds(ops []history.Operation[PluginInput, PluginOutput]) []string {
	var last PluginOutput
	for _, o := range ops {
		if o.Input.Call == CountLast {
			last.Receipts += o.Output.Receipts
			last.Waiting += o.Output.Waiting
		}
	}
	if last.Receipts == 0 && last.Waiting > 0 {
		return []string{fmt.Sprintf("all %d runs of after-hooks have failed", last.Waiting)}
	}
	return nil
}

// OneReceiptPerOrder returns the orders with several receipts, and the receipts without an order. The model compares only totals, in
// which a missing receipt hides a duplicate. In the audit trail, the parent of a receipt's entry is the entry of its order.
func OneReceiptPerOrder(trail *history.Trail) (wrong []string) {
	orders := map[urn.ID]urn.ID{}     // by their entry
	receipts := map[urn.ID][]urn.ID{} // by the parent of their entry
	for _, entries := range trail.ByRequest {
		for _, e := range entries {
			if e.Outcome != chain.OK || e.Entity != op.EntityObject || e.Action != "create" {
				continue
			}
			switch e.TargetType {
			case OrderType:
				orders[e.ID] = e.TargetID
			case ReceiptType:
				receipts[e.ParentTraceID] = append(receipts[e.ParentTraceID], e.TargetID)
			}
		}
	}
	for parent, ids := range receipts {
		slices.Sort(ids)
		order, ok := orders[parent]
		if !ok {
			wrong = append(wrong, fmt.Sprintf("no order has caused the receipts %v", ids))
		} else if len(ids) > 1 {
			wrong = append(wrong, fmt.Sprintf("the order %s has %d receipts: %v", order, len(ids), ids))
		}
	}
	slices.Sort(wrong)
	return wrong
}

func stepPlugins(s plugins, in PluginInput, r result[PluginOutput]) (bool, plugins) {
	valid := true
	switch in.Call {
	case ActivatePlugin, SuspendPlugin:
		s.Active = in.Call == ActivatePlugin
	case CreateInvoice:
		valid = r.Out.Refused == s.Active
	case CreateOrder:
		s.Orders++
	case CountReceipts, CountLast:
		valid = r.Out.Receipts <= s.Orders && (in.Call != CountLast || r.Out.Receipts+r.Out.Waiting >= s.Orders)
	}
	return r.Outcome == history.Unknown || r.Outcome == history.OK && valid, s
}

package catalog_test

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/plugin/archive"
)

// replacedProposals alternates between two proposals. Each call passes the versions that the same terms had before.
func replacedProposals(w *workStore) {
	for range size.Of(60, 200) {
		w.must(w.call)
		w.do(`una connector.set_terms {"id":"$con","receive":["order","offer"]}`)
	}
}

func shareBatch(side *testkit.Side, objectType string) (ids []urn.ID) {
	for range size.Of(64, wire.MaxItems) {
		ids = append(ids, side.Share(objectType, `{"n":1}`))
	}
	return ids
}

func fullBatchToSend(w *workStore) {
	w.measureInput(exchange.Commit.Operation, w.side.Changes(shareBatch(w.side, "invoice")...))
}

func fullBatchToReceive(w *workStore) {
	here, there := w.side, w.side.Other
	if err := there.SendBatch(); err != nil { // the one of the scenario
		w.t.Fatal(err)
	}
	there.Store.System(exchange.Commit.Operation, there.Changes(shareBatch(there, "order")...))
	in, err := here.Seal(there.Batch())
	if err != nil {
		w.t.Fatal(err)
	}
	w.measureInput(exchange.Receive.Operation, in)
}

func listingVersions(w *workStore) {
	for _, minor := range serials(size.Of(100, 199)) {
		manifest := strings.Replace(testkit.Manifest, "1.0.0", "1."+strconv.Itoa(minor)+".0", 1)
		members, end := archive.Service{}.Pack(integrations.Files{Manifest: []byte(manifest), Module: []byte("\x00asm\x01\x00\x00\x00")})
		body := slices.Concat(members, end)
		call := &op.Call{Op: marketplace.Publish.Name, Input: op.JSON(`{}`), Body: bytes.NewReader(body), BodySize: int64(len(body))}
		if _, err := w.runner("alice").Run(w.t.Context(), call); err != nil {
			w.t.Fatal(err)
		}
	}
}

func otherPlugins(w *workStore) { w.repeat(19, `root plugin.install {"name":"other#"}`) }

package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/bench/fatal"
)

// The parts of a call that sells one item.
const (
	inStock = "data.stock >= 1"
	takeOne = `{"data.stock":-1}`
)

func shop(ctx context.Context) {
	clients := countFlag("clients", 32, 1, "number of clients, which are spread over the nodes")
	items := countFlag("items", 300, 3, "number of items in the sale")
	d := secondsFlag("seconds", 5*time.Second, "length of each run of changes")
	parseFlags()
	c := startCluster()
	seller := c.newUser()
	rate := func(label, body string) {
		route := "POST /v1/objects/" + seller.newProduct(1e9) + "/modify"
		report(label, "%s", summary(seller.measure(*clients, *d, withKeys(request(route, body)))))
	}
	conditional := fmt.Sprintf(`{"if":%q,"add":%s}`, inStock, takeOne)
	rate("one object, plain, without if", `{"add":`+takeOne+`}`)
	rate("one object, plain", conditional)
	c.configure(sealContent)
	rate("one object, sealed", conditional)
	seller.sellOut(ctx, *clients, *items)
}

// newProduct creates an object with a stock, and returns its ID.
func (p principal) newProduct(stock int) string {
	return p.call(createObject, `{"type":"product","data":{"stock":%d}}`, stock).text("id")
}

// sellOut lets each client buy until the product is sold out, and kills the leader after a third of the items. The clients repeat
// a call without an answer under its idempotency key.
func (p principal) sellOut(ctx context.Context, clients, items int) {
	sale := objects.ModifyInput{ID: urn.ID(p.newProduct(items)), If: inStock, Add: op.JSON(takeOne)}
	leader := p.cluster.leader()
	var calls, sold atomic.Int64
	took := timed(func() {
		parallel(clients, clients, func(n int) {
			buyer, first := p, n%len(p.urls)
			buyer.urls = append(append([]string{}, p.urls[first:]...), p.urls[:first]...)
			for store := buyer.client(); ; {
				calls.Add(1)
				_, err := objects.Modify.Call(ctx, store, sale)
				if fault.Is(err, fault.PreconditionFailed) {
					return
				}
				fatal.Check(err)
				if sold.Add(1) == int64(items/3) {
					fatal.Check(p.cluster.Kill(leader))
				}
			}
		})
	})
	product := fatal.Must(objects.Get.Call(ctx, p.client(), objects.GetInput{ID: sale.ID}))
	left := string(canon.Peek(product.Data, "stock"))
	report("sale, sealed, with a killed leader", "%d items sold in %d calls and %.1f s; %s left", sold.Load(), calls.Load(), took/1000, left)
	fatal.Require(sold.Load() == int64(items) && left == "0" && product.Version == uint64(items)+1, "the sale of %d items has ended at version %d", items, product.Version)
}

package partner

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"
)

// Item is an element of a batch.
type Item struct {
	Commitment string `json:"commitment,omitempty"`
	Kind       string `json:"kind"`
	Number     int64  `json:"number"`
	ObjectID   string `json:"object_id"`
	ParentID   string `json:"parent_id,omitempty"`
	Purge      bool   `json:"purge,omitempty"`
	Redacted   bool   `json:"redacted,omitempty"`
	Type       string `json:"type,omitempty"`
	Version    int64  `json:"version,omitempty"`

	Content Content `json:"-"`
}

// Content opens the commitment of an item.
type Content struct {
	Number int64  `json:"number"`
	Salt   string `json:"salt,omitempty"`
	Data   string `json:"data,omitempty"`
	Absent bool   `json:"absent,omitempty"`
}

// NewID returns a random object ID.
func NewID() string { return "obj_" + hex.EncodeToString(random(16)) }

// Object returns the item for a version of an object. Each call uses a new salt, so two calls for one version contradict each other.
func Object(id, objectType string, version int64, data string) Item {
	salt := random(32)
	return Item{
		Commitment: mac(salt, data), Kind: "object", ObjectID: id, Type: objectType, Version: version,
		Content: Content{Salt: hex.EncodeToString(salt), Data: data},
	}
}

// Withdraw returns the item that withdraws an object.
func Withdraw(id string) Item { return Item{Kind: "withdraw", ObjectID: id} }

// Purge returns the item that asks for the destruction of a copy.
func Purge(id string) Item { return Item{Kind: "withdraw", ObjectID: id, Purge: true} }

// Batch is the body of connector_batch.
type Batch struct {
	Epoch int64  `json:"epoch"`
	Items []Item `json:"items"`

	record record
}

// Receipt is the body of connector_receipt.
type Receipt struct {
	Batch      string      `json:"batch"`
	Epoch      int64       `json:"epoch"`
	Exceptions []Exception `json:"exceptions,omitempty"`
	First      int64       `json:"first"`
	Last       int64       `json:"last"`
}

// Exception is the outcome of an item that was not applied or withdrawn, or that has a code.
type Exception struct {
	Code    string `json:"code,omitempty"`
	Number  int64  `json:"number"`
	Outcome string `json:"outcome"`
	Pointer string `json:"pointer,omitempty"`
}

// DataRequest is the request "data".
type DataRequest struct {
	Header
	Growth    Growth    `json:"growth"`
	Seen      int64     `json:"seen"`
	Statement Statement `json:"statement"`
	Contents  []Content `json:"contents"`
}

// DataAnswer contains the receipt.
type DataAnswer struct {
	Growth      Growth    `json:"growth"`
	Statement   Statement `json:"statement"`
	Cosignature string    `json:"cosignature,omitempty"`
}

// ErrLostHistory means that the receipt is for another batch with the same numbers.
var ErrLostHistory = errors.New("the receipt is for another batch")

func (c *connector) batch(at Position, items []Item) *Batch {
	b := &Batch{Epoch: at.Epoch}
	for i, item := range items {
		if item.Number == 0 {
			item.Number = at.Number + int64(i)
		}
		item.Content.Number = item.Number
		b.Items = append(b.Items, item)
	}
	b.record = c.log.append("connector_batch", c.link, b)
	return b
}

func (c *connector) dataRequest(b *Batch) DataRequest {
	r := DataRequest{c.header(), c.log.growth(c.shown), c.remote.Tree.N, c.log.statement(b.record), []Content{}}
	for _, item := range b.Items {
		if item.Kind == "object" {
			r.Contents = append(r.Contents, item.Content)
		}
	}
	return r
}

// Batch appends a batch that begins after the last receipt to the log.
func (p *Partner) Batch(items ...Item) *Batch {
	defer p.lock()()
	return p.c.batch(p.c.next, items)
}

// Send delivers the items as the next batch.
func (p *Partner) Send(ctx context.Context, items ...Item) (Receipt, error) {
	return p.Deliver(ctx, p.Batch(items...))
}

// Deliver sends a batch and verifies its receipt. It may be repeated. If the answer to the next batch shows that a side has lost
// history, Deliver returns the error, and later batches belong to a new epoch.
func (p *Partner) Deliver(ctx context.Context, b *Batch) (Receipt, error) {
	var answer DataAnswer
	var asked tlog.Tree
	var size int64
	c := &p.c
	err := p.call(ctx, "data", func() any {
		asked, size = c.remote.Tree, c.log.size
		return c.dataRequest(b)
	}, &answer)
	defer p.lock()()
	var receipt Receipt
	if err == nil {
		receipt, err = c.checkReceipt(b, asked, answer)
	}
	isNext := len(b.Items) > 0 && c.next == Position{b.Epoch, b.Items[0].Number}
	e, refused := errors.AsType[*Error](err)
	switch {
	case err == nil:
		c.shown = size
		c.countCosignature(answer.Cosignature, size)
		if isNext || b.Epoch > c.next.Epoch {
			c.next = Position{b.Epoch, receipt.Last + 1}
		}
	case isNext && errors.Is(err, ErrLostHistory):
		c.newEpoch(0)
	case isNext && refused && (e.Code == "gap" || e.Code == "stale-epoch"):
		c.newEpoch(e.Epoch)
	}
	return receipt, err
}

func (c *connector) checkReceipt(b *Batch, asked tlog.Tree, answer DataAnswer) (r Receipt, err error) {
	v, err := Verify(c.remote.LogKey, answer.Statement)
	if err == nil {
		err = errors.Join(v.Decode("connector_receipt", c.link, &r), c.advance(asked, answer.Growth, v.Tree))
	}
	switch {
	case err != nil:
		return r, errors.New("the receipt is invalid: " + err.Error())
	case r.Batch != Digest(Canonical(b.record.entry)):
		return r, ErrLostHistory
	case len(b.Items) == 0 || r.Epoch != b.Epoch || r.First != b.Items[0].Number || r.Last != b.Items[len(b.Items)-1].Number:
		return r, fmt.Errorf("the receipt %+v has other numbers than its batch", r)
	}
	return r, nil
}

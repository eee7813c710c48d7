package partner

import (
	"encoding/json"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Copy is the newest version of a received object.
type Copy struct {
	Item
	Epoch int64
	// Outdated reports that a newer version was not applied.
	Outdated bool
	// Key and Bytes are set for a file.
	Key, Bytes string
}

// listed returns the commitment for a comparison.
func (c Copy) listed() string {
	if c.Outdated {
		return strings.Repeat("0", 64)
	}

	return c.Commitment
}

// contradicts reports whether an item gives the version of the copy another content.
func (c Copy) contradicts(epoch int64, item Item) bool {
	isSameVersion := c.Epoch == epoch && c.Version == item.Version

	return isSameVersion && c.Commitment != item.Commitment && !c.Redacted && !item.Redacted
}

type storedReceipt struct {
	last   int64
	record record
}

// usage is the amount that counts against the rates.
type usage struct {
	objects, bytes float64
	at             time.Time
}

// add reports whether a batch is within the rates, and counts it if so.
func (u *usage) add(d Direction, objects, bytes int) bool {
	minutes := time.Since(u.at).Minutes()
	u.objects, u.bytes = max(0, u.objects-minutes*float64(d.ObjectsPerMinute)), max(0, u.bytes-minutes*float64(d.BytesPerMinute))
	u.at = time.Now()
	next := usage{u.objects + float64(objects), u.bytes + float64(bytes), u.at}
	if u.objects+u.bytes > 0 && (next.objects > float64(d.ObjectsPerMinute) || next.bytes > float64(d.BytesPerMinute)) {
		return false
	}
	*u = next
	return true
}

var objectID = regexp.MustCompile(`^obj_[0-9a-f]{32}$`)

// open checks the form of a batch, attaches the contents to its items, and returns their size.
func (b *Batch) open(contents []Content) (size int, err error) {
	if len(b.Items) < 1 || len(b.Items) > 256 || b.Epoch < 1 || b.Items[0].Number < 1 {
		return 0, invalid(4, "expected 1 to 256 items, and positive numbers")
	}
	for i := range b.Items {
		item := &b.Items[i]
		if item.Number != b.Items[0].Number+int64(i) {
			return 0, invalid(4, "the numbers are not consecutive")
		}
		if item.Kind == "withdraw" && !objectID.MatchString(item.ObjectID) || item.Kind == "object" && (!objectID.MatchString(item.ObjectID) || item.Version < 1) {
			return 0, invalid(4, "an item has no valid ID or version")
		}
		if item.Kind != "object" {
			continue
		}
		at := slices.IndexFunc(contents, func(c Content) bool { return c.Number == item.Number })
		if at < 0 || !contents[at].Absent && (len(contents[at].Salt) != 64 || !opens(item.Commitment, contents[at].Salt, contents[at].Data)) {
			return 0, invalid(6, "the content of an item is missing or does not match its commitment")
		}
		item.Content = contents[at]
		size += len(item.Content.Data)
	}
	if size > 512<<10 {
		return 0, &Error{Status: http.StatusRequestEntityTooLarge, Code: "payload-too-large"}
	}
	return size, nil
}

func (c *connector) incoming() Direction {
	if c.inviter {
		return c.versions.terms().AcceptorSends
	}
	return c.versions.terms().InviterSends
}

func rejected(code string) Exception { return Exception{Outcome: "rejected", Code: code} }

func unchanged(code string) Exception { return Exception{Outcome: "unchanged", Code: code} }

// applyItem returns the exception for an item without its number; an empty one if it needs none.
func (c *connector) applyItem(epoch int64, item Item) Exception {
	if item.Kind == "withdraw" {
		return c.withdraw(item)
	}

	if item.Kind != "object" {
		return Exception{Outcome: "unsupported"}
	}

	e := c.store(epoch, item)
	if held, holds := c.copies[item.ObjectID]; holds && held.Version < item.Version {
		held.Outdated = true
		c.copies[item.ObjectID] = held
	}

	return e
}

// withdraw removes a copy with its files and transfers. Nothing else has their content, so that is also a purge.
func (c *connector) withdraw(item Item) Exception {
	gone := item.ObjectID
	maps.DeleteFunc(c.copies, func(id string, file Copy) bool { return id == gone || file.ParentID == gone })
	maps.DeleteFunc(c.transfers, func(id string, t Transfer) bool { return id == gone || t.ParentID == gone })

	if !item.Purge || !c.supports(Purges) {
		return Exception{}
	}

	c.purged[gone] = true

	return Exception{Outcome: "withdrawn", Code: "purged"}
}

// allows reports whether the terms include a type.
func (c *connector) allows(name string) bool {
	if name == FileType {
		return c.terms().Files
	}

	return slices.ContainsFunc(c.incoming().Types, func(t Type) bool { return t.Type == name })
}

// store applies a version of an object or a file.
func (c *connector) store(epoch int64, item Item) Exception {
	held, holds := c.copies[item.ObjectID]
	data := item.Content.Data

	var members map[string]json.RawMessage
	switch {
	case c.purged[item.ObjectID]:
		return rejected("purged")
	case item.Content.Absent:
		return unchanged("absent")
	case (holds && held.Type != item.Type) || !c.allows(item.Type):
		return rejected("type-not-allowed")
	case len(data) > 256<<10 || json.Unmarshal([]byte(data), &members) != nil || members == nil:
		return rejected("contract-violation")
	case held.listed() == item.Commitment && held.Version == item.Version:
		return unchanged("")
	case held.Epoch == epoch && held.Version > item.Version:
		return unchanged("")
	case held.contradicts(epoch, item):
		c.contradict("two commitments for one version of " + item.ObjectID)
		return unchanged("")
	case item.Type == FileType:
		return c.storeFile(epoch, item)
	case c.violation != nil && c.violation(data) != "":
		return Exception{Outcome: "rejected", Code: "contract-violation", Pointer: c.violation(data)}
	}

	c.copies[item.ObjectID] = Copy{Item: item, Epoch: epoch}
	if !holds && c.terms().Files {
		return Exception{Outcome: "applied", Code: "new"}
	}

	return Exception{}
}

// receipt returns the stored receipt of a repeated batch, or else applies the batch.
func (c *connector) receipt(b *Batch, entry string, size int) (record, error) {
	first, last := b.Items[0].Number, b.Items[len(b.Items)-1].Number
	expected := c.received.Number + 1
	if b.Epoch > c.received.Epoch {
		expected = 1
	}
	switch {
	case b.Epoch < c.received.Epoch:
		return record{}, &Error{Status: http.StatusConflict, Code: "stale-epoch", Epoch: c.received.Epoch}
	case first > expected:
		return record{}, &Error{Status: http.StatusConflict, Code: "gap", Epoch: b.Epoch, Expected: expected}
	case first < expected:
		return c.receipts[slices.IndexFunc(c.receipts, func(r storedReceipt) bool { return r.last >= first })].record, nil
	case !c.used.add(c.incoming(), len(b.Items), size):
		return record{}, &Error{Status: http.StatusTooManyRequests, Code: "rate-limited", RetryAfter: "1"}
	case expected == 1:
		c.receipts = nil
	}

	receipt := Receipt{Batch: Digest(entry), Epoch: b.Epoch, First: first, Last: last}
	for _, item := range b.Items {
		if e := c.applyItem(b.Epoch, item); e.Outcome != "" {
			e.Number = item.Number
			receipt.Exceptions = append(receipt.Exceptions, e)
		}
	}

	r := c.log.append("connector_receipt", c.link, receipt)
	c.received, c.receipts = Position{b.Epoch, last}, append(c.receipts, storedReceipt{last, r})
	return r, nil
}

func (c *connector) serveData(r DataRequest) (DataAnswer, error) {
	if err := c.active(); err != nil {
		return DataAnswer{}, err
	}
	v, err := Verify(c.remote.LogKey, r.Statement)
	if err != nil {
		return DataAnswer{}, err
	}
	var b Batch
	if err := v.Decode("connector_batch", c.link, &b); err != nil {
		return DataAnswer{}, err
	}
	if err := c.grown(c.remote.Tree, r.Growth, v.Tree); err != nil {
		return DataAnswer{}, err
	}
	size, err := b.open(r.Contents)
	if err != nil {
		return DataAnswer{}, err
	}
	receipt, err := c.receipt(&b, r.Statement.Entry, size)
	if err != nil {
		return DataAnswer{}, err
	}
	c.remote.Tree = v.Tree
	return DataAnswer{c.log.growth(r.Seen), c.log.statement(receipt), c.cosign()}, nil
}

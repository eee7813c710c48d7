package testkit

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
)

// Script runs functions of a test as commands of a Solo, whose log then cannot be replayed.
type Script struct {
	solo    *Solo
	tb      testing.TB
	command *op.Operation
	next    func(tx *op.Tx)
}

// NewScripted creates a store over an engine in memory, and its Script.
func NewScripted(tb testing.TB) (*Solo, *Script) {
	tb.Helper()
	s, set := &Script{tb: tb}, &op.Set{Noun: "script", Doc: "Functions of a test."}
	s.command = op.NewCommand(set, op.Spec[op.Nothing, op.Nothing]{
		Name: "run", Summary: "Run a function of the test.", Access: op.Internal("update"), Undo: op.Final("it is part of a test"),
	}, func(tx *op.Tx, _ op.Nothing) (op.Nothing, error) {
		s.next(tx)
		return op.Nothing{}, nil
	}).Operation
	s.solo = empty(tb, memdb.New(), core.NewCatalog(set))
	s.solo.Bootstrap(system.Level)
	return s.solo, s
}

// Change runs a function as a command of the cluster itself.
func (s *Script) Change(fn func(tx *op.Tx)) {
	s.tb.Helper()
	s.next = fn
	s.solo.System(s.command, op.Nothing{})
}

// View calls fn with the newest state and the keys of the cluster.
func (s *Script) View(fn func(v *op.View)) {
	s.tb.Helper()
	if err := s.solo.Confirmed(context.Background(), func(v *op.View) error { fn(v); return nil }); err != nil {
		s.tb.Fatal(err)
	}
}

// Importer has the principal, the scopes and the content key of a connector, but no partner. It is for
// tests of the layers below core/connector.
type Importer struct {
	ID, OrgID, PrincipalID, Outgoing, Incoming urn.ID
	*Script
}

// Partner is the display name of an Importer's principal.
const Partner = "Beta AG"

// NewImporter creates an active Importer on behalf of a principal. It has no lease yet.
func (s *Script) NewImporter(org, by urn.ID) *Importer {
	s.tb.Helper()
	c := &Importer{OrgID: org, Script: s}
	var key op.Sealed
	s.View(func(v *op.View) {
		var err error
		if key, err = v.Sealer.Seal(strings.Repeat("5a", 32)); err != nil {
			s.tb.Fatal(err)
		}
	})
	s.Change(func(tx *op.Tx) {
		tx.Caller = op.Caller{ID: by}
		c.ID = tx.NewID(urn.PrefixConnector)
		c.PrincipalID, c.Outgoing = c.ID.WithPrefix(urn.PrefixService), c.ID.WithPrefix(urn.PrefixScope)
		f := identity.AddConnector(tx, c.PrincipalID, "")
		if f == nil {
			c.Incoming, f = tenancy.CreateConnectorScopes(tx, tenancy.ConnectorScopes{OrgID: org, PrincipalID: c.PrincipalID, OutgoingID: c.Outgoing, Name: "Beta"})
		}
		if f != nil {
			s.tb.Errorf("create a connector: %v", f)
		}
		identity.SetConnector(tx, c.PrincipalID, Partner, true)
		objects.PutContentKey(tx, string(c.ID), key)
	})
	return c
}

// Lease lets the lease end after a duration.
func (c *Importer) Lease(d time.Duration) {
	c.Change(func(tx *op.Tx) { tenancy.SetLease(tx, c.Incoming, tx.Time()+state.Time(d.Microseconds())) })
}

// Hide records that the lease was lost or regained.
func (c *Importer) Hide(hidden bool) {
	c.Change(func(tx *op.Tx) { tenancy.SetHidden(tx, c.Incoming, hidden) })
}

// Route records whether the terms allow routing.
func (c *Importer) Route(allowed bool) {
	c.Change(func(tx *op.Tx) { tenancy.SetRouting(tx, c.Incoming, allowed) })
}

// Set suspends, resumes or revokes the connector.
func (c *Importer) Set(suspended, revoked bool) {
	c.Change(func(tx *op.Tx) {
		tenancy.SetConnectorScope(tx, c.Outgoing, suspended, revoked)
		tenancy.SetConnectorScope(tx, c.Incoming, suspended, revoked)
		identity.SetConnector(tx, c.PrincipalID, Partner, !suspended && !revoked)
	})
}

// OriginID is the original of all imports of an Importer. It is not a valid UUID.
const OriginID urn.ID = "obj_ffffffffffffffffffffffffffffffff"

// Seal returns a version of an import, or of a new one if id is empty.
func (c *Importer) Seal(id urn.ID, typ string, version uint64, data string) objects.Import {
	salt := [32]byte{1}
	in := objects.Import{
		ID: id, Type: typ, OwnerID: c.PrincipalID, OrgID: c.OrgID, OriginID: OriginID, OriginVersion: version,
		Commitment: canon.Commit(salt, []byte(data)), Size: uint64(len(data)), KeyRef: string(c.ID),
	}
	c.View(func(v *op.View) {
		k, ok := objects.OpenContentKey(v, in.KeyRef)
		if !ok {
			c.tb.Fatal("the content key cannot be opened")
		}
		in.Sealed = k.Seal([12]byte{2}, salt, []byte(data))
	})
	return in
}

// Put stores a version of an import.
func (c *Importer) Put(in objects.Import) (id urn.ID, f *fault.Fault) {
	c.Change(func(tx *op.Tx) {
		var h *objects.Header
		if h, f = objects.PutImport(tx, in); f == nil {
			action := "update"
			id = h.ID
			if in.ID == "" {
				action = "create"
			}
			c.Record(tx, action, h)
		}
	})
	return id, f
}

// Receive is Seal and Put. It fails the test if the version is refused.
func (c *Importer) Receive(id urn.ID, typ string, version uint64, data string) urn.ID {
	c.tb.Helper()
	id, f := c.Put(c.Seal(id, typ, version, data))
	if f != nil {
		c.tb.Fatal(f)
	}
	return id
}

// ReceiveMany creates imports of a type in one batch.
func (c *Importer) ReceiveMany(typ string, n int) (ids []urn.ID) {
	in := c.Seal("", typ, 1, `{}`)
	c.Change(func(tx *op.Tx) {
		var created []*objects.Header
		for range n {
			h, f := objects.PutImport(tx, in)
			if f != nil {
				c.tb.Errorf("create an import: %v", f)
				return
			}
			created, ids = append(created, h), append(ids, h.ID)
		}
		c.Record(tx, "create", created...)
	})
	return ids
}

// Withdraw deletes an import.
func (c *Importer) Withdraw(id urn.ID) {
	c.Change(func(tx *op.Tx) { c.Record(tx, "delete", objects.WithdrawImport(tx, id)) })
}

// Record adds the audit entry that lists changed imports.
func (c *Importer) Record(tx *op.Tx, action string, changed ...*objects.Header) {
	body := &op.Body{Text: op.JSON(`{}`)}
	for i, h := range changed {
		body.Changes = append(body.Changes, op.ObjectChange{Number: uint64(i + 1), ID: h.ID, Type: h.Type, Action: action, Version: h.Version})
	}
	tx.Record(op.Record{
		Action: "connector_receipt", Entity: audit.EntityStatement, TargetID: c.ID, ScopeID: c.OrgID, Body: body,
		By: &op.Actor{Caller: op.Caller{ID: c.PrincipalID}},
	})
}

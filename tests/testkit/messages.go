package testkit

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The methods in this file make the calls of package federation/sync, one at a time.

// Row returns the stored connector.
func (s *Side) Row() (c *connector.Row) {
	s.View(func(v *op.View) { c, _ = connector.Find(v, s.ID) })
	return c
}

// Flow returns the progress of the connector.
func (s *Side) Flow() (f *connector.Flow) {
	s.View(func(v *op.View) { f = connector.FlowOf(v, s.ID) })
	return f
}

func (s *Side) prove(fn func(v *op.View, p *connector.Prover)) {
	s.tb.Helper()
	s.View(func(v *op.View) {
		p, err := s.Keys.Prover(v)
		s.check(err)
		fn(v, p)
	})
}

func (s *Side) statementOf(p *connector.Prover, sequence uint64) wire.Statement {
	s.tb.Helper()
	statement, ok := p.Statement(sequence)
	if !ok {
		s.tb.Fatalf("entry %d has no statement", sequence)
	}
	return *statement
}

// growthOf proves the growth from the size that the other side has stored.
func (s *Side) growthOf(p *connector.Prover) wire.Growth { return p.Growth(s.Other.Flow().Log.Size) }

// Head returns a signed checkpoint of the log.
func (s *Side) Head() (head wire.Head) {
	s.prove(func(_ *op.View, p *connector.Prover) { head = p.Head })
	return head
}

// Control returns the next control statements, at most limit, as a command for the other side, and the sequence of the last one.
func (s *Side) Control(limit int) (in connector.NoticeInput, last uint64) {
	s.tb.Helper()
	in.ID = s.Other.ID
	s.prove(func(v *op.View, p *connector.Prover) {
		f := s.Flow()
		sequences := connector.Undelivered(v, f)
		for _, last = range sequences[:min(limit, len(sequences))] {
			in.Statements = append(in.Statements, s.statementOf(p, last))
		}
		in.Growth, in.Restored = s.growthOf(p), f.Restored
		notes, err := s.Keys.Successions(v, s.Row(), f)
		s.check(err)
		if len(notes) > 0 {
			in.Succession = notes[0]
		}
	})
	return in, last
}

// SendControl delivers the next control statements, at most limit, and returns their number.
func (s *Side) SendControl(limit int) (int, error) {
	s.tb.Helper()
	in, last := s.Control(limit)
	if last == 0 {
		return 0, nil
	}
	_, err := connector.Notice.Call(s.tb.Context(), s.Other.Store.Gateway.System(), in)
	if f, _ := fault.Of(err); f != nil && f.Code == fault.GrowthMismatch {
		seen, _ := Member(err, "seen").(uint64)
		s.prove(func(_ *op.View, p *connector.Prover) { in.Growth = p.Growth(seen) })
		_, err = connector.Notice.Call(s.tb.Context(), s.Other.Store.Gateway.System(), in)
	}
	if err != nil {
		return 0, err
	}
	report := connector.ReportInput{ID: s.ID, Attempt: s.Flow().Attempt, Delivered: last}
	if in.Succession != "" {
		report.Lost = s.Other.Row().Lost.Remote
	}
	s.Store.System(connector.Report.Operation, report)
	return len(in.Statements), nil
}

// Member returns a member of a fault; nil if it has none with the name.
func Member(err error, name string) any {
	if f, ok := fault.Of(err); ok {
		if i := slices.IndexFunc(f.Members, func(m fault.Member) bool { return m.Name == name }); i >= 0 {
			return f.Members[i].Value
		}
	}
	return nil
}

// Settle delivers the control statements of both sides, first the statements of this one.
func (s *Side) Settle() {
	s.tb.Helper()
	for sent := 1; sent > 0; {
		sent = 0
		for _, side := range []*Side{s, s.Other} {
			n, err := side.SendControl(wire.MaxStatements)
			s.check(err)
			sent += n
		}
	}
}

// Grant returns the seconds of the lease that this side would grant now.
func (s *Side) Grant() (seconds uint64) {
	s.View(func(v *op.View) { seconds = s.Row().Grant(v, s.Flow()) })
	return seconds
}

// Heartbeat asks the other side for a lease, and returns the command that stores it.
func (s *Side) Heartbeat() connector.RenewInput {
	r := connector.Renewal{ID: s.ID, AskedAt: state.Time(s.Store.Now().UnixMicro())}
	if s.Other.Row().State == connector.Active {
		r.Seconds = s.Other.Grant()
	}
	s.Other.prove(func(_ *op.View, p *connector.Prover) { r.Checkpoint, r.Growth = p.Head.Note, s.Other.growthOf(p) })
	return connector.RenewInput{Renewals: []connector.Renewal{r}}
}

// Share creates an object in the outgoing scope.
func (s *Side) Share(typ, data string) urn.ID {
	s.tb.Helper()
	id := Must(s, objects.Create.Call, objects.CreateInput{Type: typ, Data: op.JSON(data)}).ID
	Must(s, tenancy.Project.Call, tenancy.ProjectInput{ID: s.Row().OutgoingScopeID(), ObjectID: id})
	return id
}

// Changes returns the command that commits these objects as the only changes.
func (s *Side) Changes(ids ...urn.ID) exchange.CommitInput {
	f := s.Flow()
	in := exchange.CommitInput{Step: exchange.StepOf(f)}
	s.View(func(v *op.View) { in.Position = audit.Size(v) })
	for _, id := range ids {
		in.Changes = append(in.Changes, exchange.Change{ObjectID: id, Sequence: f.Out.Position + 1})
	}
	s.View(func(v *op.View) { exchange.Select(v, s.Row()).Complete(&in) })
	return in
}

// Batch returns the request for the batch in flight.
func (s *Side) Batch() (r wire.DataRequest) {
	s.tb.Helper()
	s.prove(func(v *op.View, p *connector.Prover) {
		f := s.Flow()
		r = wire.DataRequest{Growth: s.growthOf(p), Seen: f.Log.Size, Statement: s.statementOf(p, f.Out.InFlight.Sequence)}
		batch, _ := exchange.BatchAt(v, f.Out.InFlight.Sequence)
		r.Contents = exchange.Select(v, s.Row()).Contents(batch)
	})
	return r
}

// Seal verifies a request of the other side, and returns the command that applies it.
func (s *Side) Seal(r wire.DataRequest) (exchange.ReceiveInput, error) {
	s.tb.Helper()
	c := s.Row()
	var in *exchange.ReceiveInput
	var err error

	s.View(func(v *op.View) {
		a, f := exchange.CheckBatch(v, c, s.Flow(), r.Growth, &r.Statement)
		if err = f.ErrorOrNil(); err == nil {
			in, err = a.Seal(v, c, &r)
		}
	})
	if err != nil {
		return exchange.ReceiveInput{}, err
	}

	return *in, nil
}

// Receive applies a request of the other side, and returns the command with which that side stores the receipt.
func (s *Side) Receive(r wire.DataRequest) (answer exchange.AcknowledgeInput, err error) {
	s.tb.Helper()
	in, err := s.Seal(r)
	if err != nil {
		return answer, err
	}
	out, err := exchange.Receive.Call(s.tb.Context(), s.Store.Gateway.System(), in)
	if err != nil {
		return answer, err
	}
	if out.Receipt == 0 {
		return answer, s.Row().CheckActive()
	}
	s.prove(func(_ *op.View, p *connector.Prover) {
		answer = exchange.AcknowledgeInput{ID: s.Other.ID, Growth: s.growthOf(p), Statement: s.statementOf(p, out.Receipt)}
	})
	return answer, nil
}

// SendBatch delivers the batch in flight, if there is one, and stores its receipt.
func (s *Side) SendBatch() error {
	s.tb.Helper()
	if s.Flow().Out.InFlight == nil {
		return nil
	}
	answer, err := s.Other.Receive(s.Batch())
	if err == nil {
		_, err = exchange.Acknowledge.Call(s.tb.Context(), s.Store.Gateway.System(), answer)
	}
	return err
}

// Send commits and delivers objects as one batch, and renews the lease of the other side.
func (s *Side) Send(ids ...urn.ID) {
	s.tb.Helper()
	s.Store.System(exchange.Commit.Operation, s.Changes(ids...))
	s.check(s.SendBatch())
	s.Other.Store.System(connector.Renew.Operation, s.Other.Heartbeat())
}

// Differences returns the objects in which the first interval of the other side differs from the outgoing scope.
func (s *Side) Differences() (ids []string) {
	s.tb.Helper()
	var own []wire.Held
	var answer wire.CompareAnswer
	s.View(func(v *op.View) { own = exchange.Select(v, s.Row()).Scan("", "", wire.IntervalSize).Objects })
	s.Other.View(func(v *op.View) { answer, _ = exchange.Compare(v, s.Other.Row(), &wire.CompareRequest{Items: true}) })
	for _, h := range slices.Concat(own, answer.Items) {
		if slices.Contains(own, h) != slices.Contains(answer.Items, h) && !slices.Contains(ids, h.ObjectID) {
			ids = append(ids, h.ObjectID)
		}
	}
	return ids
}

// Compare sends the differences as one batch, ends the comparison, and renews the lease of the other side.
func (s *Side) Compare() {
	s.tb.Helper()
	in := s.Changes()
	in.Comparison = &exchange.Comparison{Differences: s.Differences(), Done: true}
	s.View(func(v *op.View) { exchange.Select(v, s.Row()).Complete(&in) })
	s.Store.System(exchange.Commit.Operation, in)
	s.check(s.SendBatch())
	s.Other.Store.System(connector.Renew.Operation, s.Other.Heartbeat())
}

// Imports returns the copies that the owner of the organization can read, by the ID of their original.
func (s *Side) Imports() map[urn.ID]objects.Object {
	s.tb.Helper()
	all := map[urn.ID]objects.Object{}
	for in, more := (objects.ListInput{}), true; more; {
		page := Must(s, objects.List.Call, in)
		for _, o := range page.Items {
			if o.Origin != nil {
				all[urn.ID(o.Origin.ObjectID)] = Must(s, objects.Get.Call, objects.GetInput{ID: o.ID})
			}
		}
		in.Cursor, more = string(page.NextCursor), page.HasMore
	}
	return all
}

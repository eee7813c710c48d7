package inbox

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var _ = op.NewEntity(Ops, op.Entity{Name: Entity, Since: events.Since, Prefixes: []string{prefix}, Load: load, Rights: rights, Revert: revert})

// contentOf returns the settings that a rollback restores. It omits the secret, which may have been replaced because it leaked.
func contentOf(s *Source) [4]string {
	return [...]string{s.Name, s.SignatureHeader, s.IDHeader, s.Status}
}

func load(v state.View, id urn.ID) (op.EntityState, bool) {
	s, ok := find(v, id)
	if !ok {
		return op.EntityState{}, false
	}
	return op.EntityState{Type: Entity, ScopeID: s.ScopeID, OrgID: s.OrgID, Version: s.Version, Ended: s.Status == Archived, State: s, Content: contentOf(s)}, true
}

func rights(v state.View, id urn.ID) (see, revert []op.Right) {
	if s, ok := find(v, id); ok {
		see = append(owned.OrgRights(v, s.OrgID), op.Right{Target: op.Scope(s.ScopeID), Level: op.Admin})
	}
	return see, see
}

func revert(tx *op.Tx, id urn.ID, past state.View) error {
	s, ok := find(tx, id)
	if !ok {
		return op.NotFound()
	}
	next := *s
	next.Status = Archived
	if was, had := find(past, id); had {
		next = *was
	}
	if contentOf(&next) == contentOf(s) {
		return op.NothingToRevert("the source is unchanged")
	}
	if s.Status == Archived && next.Status == Active {
		if f := checkRoom(tx, s.ScopeID); f != nil {
			return fault.New(fault.PreconditionFailed, "%s", f.Detail)
		}
	}
	next.OwnerID, next.Sealed, next.Version = s.OwnerID, s.Sealed, s.Version+1
	sources.Put(tx.Tx, &next)
	return nil
}

package objects

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"iter"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/results"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Contents has the command by which the leader seals earlier content.
var Contents = &op.Set{Noun: "content", Doc: "The steps that seal the content from before sealing was switched on."}

// The limits of one step: the rows and bytes that it seals, and those that it reads.
const (
	rewriteRows  = 500
	rewriteBytes = 1 << 20
	scanRows     = 2000
	scanBytes    = 4 << 20
)

// RewriteInput has the sealed forms of the next rows with plain content, in their order.
type RewriteInput struct {
	Rows []RewrittenRow `json:"rows,omitempty" op:"max=500" doc:"the rows"`
	// The other members replace Rows for the imports of a connector, in any cluster.
	Imports   []SealedImport `json:"imports,omitempty" op:"max=500,schema=2,since=13" doc:"versions under the own keys of their imports"`
	SharedKey string         `json:"shared_key,omitempty" op:"max=64,schema=2,since=13" doc:"the key of a connector that no version needs any more"`
}

// RewrittenRow is the sealed form of a version, of a tombstone, or of the key of imports.
type RewrittenRow struct {
	Key    string `json:"key" op:"required,max=128" doc:"the key of the row, in hexadecimal"`
	Sealed string `json:"sealed" op:"required" doc:"its encrypted parts, in base64"`
}

// Rewrite walks the rows itself, and ends at the first plain one that the input does not fit. So it misses no row that was
// written after the leader read the state, and the input of a former leader does no harm.
var Rewrite = op.NewCommand(Contents, op.Spec[RewriteInput, op.Nothing]{
	Name:    "rewrite",
	Schema:  2,
	Since:   feature.ContentSealing,
	Summary: "Replace the next versions and tombstones by their sealed forms.",
	Access:  op.Internal("update"),
	Example: RewriteInput{},
	Undo:    op.Final(fault.Reason("content-sealed", "sealing is final")),
	Growth:  true,
}, func(tx *op.Tx, in RewriteInput) (none op.Nothing, _ error) {
	tx.Rewrites = true
	if len(in.Imports) > 0 || in.SharedKey != "" {
		in.rewriteImports(tx)
		return none, nil
	}

	s := SealingOf(tx)
	if !s.On || s.Complete {
		return none, nil
	}
	if !s.Swept {
		s.Result = results.Erase(tx.Tx, s.Result, func(at state.Time, outputs []byte) bool {
			return at <= s.Since && bytes.Contains(outputs, []byte(`"checksum":`))
		})
		s.Swept = s.Result == nil
	}
	rows, last, ended := nextPlain(tx, s)
	done := 0
	for ; done < min(len(rows), len(in.Rows)) && rows[done].replace(tx, in.Rows[done]); done++ {
		s.After = rows[done].key
	}
	if done == len(rows) {
		s.After, s.Complete = last, ended && s.Swept
	}
	if done > 0 || s.Complete {
		tx.Record(op.Record{
			Action: "update", Entity: system.Entity, TargetID: system.Entity,
			Metadata: []fault.Member{{Name: "sealed_rows", Value: int64(done)}, {Name: "complete", Value: s.Complete}},
		})
	}
	s.Rows += uint64(done)
	s.Put(tx)
	return none, nil
})

// rewriteImports moves versions to their own keys, or destroys the shared one. No command adds a version under that,
// so a search by the leader that has found none stays valid.
func (in *RewriteInput) rewriteImports(tx *op.Tx) {
	var done int64
	for i := range in.Imports {
		if in.Imports[i].replace(tx) {
			done++
		}
	}

	isComplete := urn.IsValid(urn.ID(in.SharedKey), urn.PrefixConnector) && HasContentKey(tx, in.SharedKey)
	if isComplete {
		DestroyContentKey(tx, in.SharedKey)
	}

	if done > 0 || isComplete {
		tx.Record(op.Record{
			Action: "update", Entity: system.Entity, TargetID: system.Entity,
			Metadata: []fault.Member{{Name: "sealed_imports", Value: done}, {Name: "complete", Value: isComplete}},
		})
	}
}

// contentRow is a version, a tombstone, or the key of imports.
type contentRow struct {
	key       key.Key
	object    urn.ID
	version   *Version
	tombstone *Tombstone
	importKey *storedKey
}

// contentRows returns the rows that may have plain content, after the position of the sealing.
func contentRows(v state.View, s Sealing) iter.Seq[contentRow] {
	return func(yield func(contentRow) bool) {
		if bytes.Compare(s.After, tombstones.Key()) < 0 {
			for x := range versions.Scan(v, state.Range{Prefix: versions.Key(), After: s.After}) {
				// This and all later objects were sealed from the start: a node chooses IDs for sealed content only after that.
				if x.Number == 1 && x.CreatedAt > s.Since {
					break
				}
				if !yield(contentRow{key: versions.Key(x.ObjectID, x.Number), object: x.ObjectID, version: x}) {
					return
				}
			}
			s.After = nil
		}

		if bytes.Compare(s.After, contentKeys.Key()) < 0 {
			for t := range tombstones.Scan(v, state.Range{Prefix: tombstones.Key(), After: s.After}) {
				if !yield(contentRow{key: tombstones.Key(t.ObjectID, t.ID), object: t.ObjectID, tombstone: t}) {
					return
				}
			}
			s.After = nil
		}
		for k := range importKeys(v, s.After) {
			if !yield(contentRow{key: contentKeys.Key(k.Ref), importKey: k}) {
				return
			}
		}
	}
}

// nextPlain returns the plain rows of the next step, the last row that it has read, and whether none follows. The rows of one
// object are adjacent in a step.
func nextPlain(v state.View, s Sealing) (rows []contentRow, last key.Key, ended bool) {
	last = s.After
	var read, readBytes, size int
	for r := range contentRows(v, s) {
		plain, n := r.importKey != nil && r.importKey.Wrapped == "", 0
		if x := r.version; x != nil {
			plain = !x.Sealed()
			n = len(x.Body.Bytes) + len(x.Reason) + len(x.Edit)
		} else if t := r.tombstone; t != nil {
			plain, n = t.Reason != "" && t.Reason != withdrawn, len(t.Reason)
		}
		if read == scanRows || readBytes > scanBytes || plain && len(rows) > 0 && (len(rows) == rewriteRows || size+n > rewriteBytes || r.object < rows[len(rows)-1].object) {
			return rows, last, false
		}

		state.Charge(v, state.RecordWork)
		read, readBytes, last = read+1, readBytes+n, r.key
		if plain {
			rows, size = append(rows, r), size+n
		}
	}
	return rows, last, true
}

// replace stores the sealed form of the row. It returns false if that was made for another row, or for another state of the keys.
func (r *contentRow) replace(tx *op.Tx, with RewrittenRow) bool {
	var s sealed
	raw, err := base64.StdEncoding.DecodeString(with.Sealed)
	if err != nil || with.Key != hex.EncodeToString(r.key) || state.Unmarshal(raw, &s) != nil {
		return false
	}
	if r.importKey != nil {
		return s.storeImportKey(tx, r.importKey.Ref) == nil
	}

	h, _ := Find(tx, r.object)
	if _, exists := WrappedKey(tx, string(r.object)); exists == (s.Key != "") || s.storeKey(tx, h) != nil {
		return false
	}
	if t := r.tombstone; t != nil {
		t.Reason, t.SealedReason = "", s.Reason
		ReplaceTombstone(tx, t)
		return true
	}

	x := r.version
	if s.File != nil {
		state.Wired[Wiring](tx).SealingFile(tx, x, s.File)
	}
	x.Body = s.body()
	x.Edit = s.Edit
	if s.Reason != nil {
		x.Reason, x.SealedReason = "", s.Reason
	}
	ReplaceVersion(tx, x)
	return true
}

// PlanRewrite returns the input for the next step. v must have the keyring.
func PlanRewrite(v *op.View) (in RewriteInput, err error) {
	rows, _, _ := nextPlain(v, SealingOf(v))
	var h *Header
	var k *ContentKey
	for _, r := range rows {
		var s sealed
		switch {
		case r.importKey != nil:
			err = s.moveKey(v, r.importKey)
		case h == nil || h.ID != r.object:
			h, _ = Find(v, r.object)
			k, err = s.keyOf(v, h)
		}
		if err == nil && r.importKey == nil {
			err = s.setRow(v, h, k, &r)
		}
		if err != nil {
			return in, err
		}
		raw, err := state.Marshal(&s)
		if err != nil {
			return in, err
		}
		in.Rows = append(in.Rows, RewrittenRow{Key: hex.EncodeToString(r.key), Sealed: base64.StdEncoding.EncodeToString(raw)})
	}
	return in, nil
}

// setRow adds the content of a version or of a tombstone to s.
func (s *sealed) setRow(v *op.View, h *Header, k *ContentKey, r *contentRow) (err error) {
	random := v.Sealer.(keys.Wrapping).Random(2 * nonceSize) // the sealer has opened or wrapped the key, so it is a Wrapping
	x := r.version
	if x == nil {
		s.setReason(k, random[:nonceSize], []byte(r.tombstone.Reason))
		return nil
	}
	s.setData(k, random[nonceSize:], x.Body.Salt, x.Body.Bytes)
	if x.Reason != "" && x.Reason != created {
		s.setReason(k, random[:nonceSize], []byte(x.Reason))
	}
	s.setEdit(k, v.Sealer.(keys.Wrapping).Random(nonceSize), x.Edit)
	s.File, err = h.fileFacts(v, k, x.Body.Bytes)
	return err
}

// keyOf returns the key of an object, and adds it to s if it is new.
func (s *sealed) keyOf(v *op.View, h *Header) (*ContentKey, error) {
	if wrapped, ok := WrappedKey(v, string(h.ID)); ok {
		return unwrapKey(v, wrapped)
	}
	return s.drawKey(v, keys.Owner{PrincipalID: h.OwnerID, OrgID: h.OrgID})
}

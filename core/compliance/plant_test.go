package compliance_test

import (
	"bytes"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

type principal = identity.Principal

// inParts runs all checks with the given budget per page.
func (s *store) inParts(budget int) []compliance.Result {
	s.t.Helper()
	var merged []compliance.Result
	var in compliance.RunInput
	for v := s.view(); ; {
		page, f := compliance.RunPage(v, in, budget)
		if f != nil {
			s.t.Fatal(f)
		}
		for _, r := range page.Items {
			merged = compliance.Append(merged, r)
		}
		if in.Cursor = string(page.NextCursor); in.Cursor == "" {
			return merged
		}
	}
}

func findPrincipal(v state.View, id urn.ID) (*principal, bool) { return identity.Find(v, id) }

func (s *store) header(id urn.ID) func(state.View) (*objects.Header, bool) {
	return func(v state.View) (*objects.Header, bool) { return objects.Find(v, id) }
}

func (s *store) version(id urn.ID, n uint64) func(state.View) (*objects.Version, bool) {
	return func(v state.View) (*objects.Version, bool) { return objects.FindVersion(v, id, n) }
}

// unlist removes an object from the index of its owner.
func (s *store) unlist(id urn.ID) {
	s.t.Helper()
	snapshot, err := s.Engine.Snapshot(s.Engine.Published())
	if err != nil {
		s.t.Fatal(err)
	}
	defer snapshot.Close()
	start, end := key.Prefix(key.New(key.ObjectOwner))
	rows := snapshot.Scan(start, end, false)
	defer rows.Close()
	for rows.Next() {
		if bytes.Equal(rows.Value(), objectKey(id)) {
			s.put(bytes.Clone(rows.Key()), nil)
			return
		}
	}
	s.t.Fatal("the object is not in the index")
}

// tamper changes the action in a stored audit entry.
func (s *store) tamper(sequence uint64) {
	s.t.Helper()
	snapshot, err := s.Engine.Snapshot(s.Engine.Published())
	if err != nil {
		s.t.Fatal(err)
	}
	defer snapshot.Close()
	k := state.Key(key.Audit, sequence)
	raw, err := snapshot.Get(k)
	if err != nil {
		s.t.Fatal(err)
	}
	changed := bytes.Replace(raw, []byte(`"action":"create"`), []byte(`"action":"delete"`), 1)
	if bytes.Equal(raw, changed) {
		s.t.Fatalf("entry %d creates nothing", sequence)
	}
	err = s.Engine.Apply(&storage.Batch{Commits: []storage.Commit{{
		Revision: s.Engine.Published() + 1, Writes: []storage.Write{{Key: k, Value: changed}},
	}}})
	if err != nil {
		s.t.Fatal(err)
	}
}

// forge replaces the data of a version together with its size and its commitment, so that version_integrity accepts it.
func (s *store) forge(id urn.ID, n uint64, data string) {
	edit(s, state.Key(key.ObjectVersion, id, n), s.version(id, n), func(x *objects.Version) {
		x.Body.Bytes, x.Size, x.Commitment = []byte(data), uint64(len(data)), canon.Commit(x.Body.Salt, []byte(data))
	})
}

// eachKey calls fn with the keys and values of a space until it returns false.
func (s *store) eachKey(space key.Space, fn func(k key.Key, value raw) bool) {
	s.t.Helper()
	snapshot, err := s.Engine.Snapshot(s.Engine.Published())
	if err != nil {
		s.t.Fatal(err)
	}
	defer snapshot.Close()
	start, end := key.Prefix(key.New(space))
	rows := snapshot.Scan(start, end, false)
	defer rows.Close()
	for rows.Next() {
		if !fn(bytes.Clone(rows.Key()), bytes.Clone(rows.Value())) {
			return
		}
	}
}

// firstKey returns the first key of a space and its value; nil if the space is empty.
func (s *store) firstKey(space key.Space) (first key.Key, value raw) {
	s.eachKey(space, func(k key.Key, v raw) bool {
		first, value = k, v
		return false
	})
	return first, value
}

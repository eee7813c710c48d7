package markers_test

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/key"
)

// markerPrefix begins each marker.
const markerPrefix = "zqplanted"

// findings has the places in which the marker of each member was found.
type findings map[member]map[string]bool

// encodings returns a text as it is, in upper case, in hex, and in base64 at each of the three offsets.
func encodings(text string) [][]byte {
	all := [][]byte{[]byte(text), []byte(strings.ToUpper(text)), hex.AppendEncode(nil, []byte(text))}
	for offset := range 3 {
		encoded := base64.RawStdEncoding.AppendEncode(nil, append(make([]byte, offset), text...))
		all = append(all, encoded[(offset*8+5)/6:(offset+len(text))*8/6]) // the characters that no neighbor changes
	}
	return all
}

var prefixEncodings = encodings(markerPrefix)

// search adds the markers in some content.
func (s *script) search(found findings, place string, content []byte) {
	for i, prefix := range prefixEncodings {
		if !bytes.Contains(content, prefix) {
			continue
		}
		for marker, m := range s.markers {
			if !bytes.Contains(content, encodings(marker)[i]) {
				continue
			}
			if found[m] == nil {
				found[m] = map[string]bool{}
			}
			found[m][place] = true
		}
	}
}

// searchBackup searches all versions in a backup. open returns further content of a value.
func (s *script) searchBackup(found findings, source backup.Source, open func(value []byte) []byte) {
	s.t.Helper()
	for {
		v, err := source.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		noError(s.t, err)
		space, _ := key.SpaceOf(v.Key)
		s.search(found, "rows of "+space.Name, slices.Concat(v.Key, v.Value, open(v.Value)))
	}
}

// searchRepeats repeats each call with its idempotency key.
func (s *script) searchRepeats(found findings) {
	for _, c := range s.calls {
		if reply, err := s.run(c.caller, c.call); err == nil {
			s.search(found, "the repeat of "+c.call.Op, reply.Output)
		}
	}
}

// searchAnswers runs each query without input, and with each ID of the script in each member that takes it. at may be empty.
func (s *script) searchAnswers(found findings, caller, at string) {
	s.t.Helper()
	ids := slices.Sorted(maps.Keys(s.ids))
	for _, o := range catalog.Operations() {
		if o.Kind != op.KindQuery || o.Internal || o.Intake != nil || o.Feed != nil || o.Noun == "compliance" || o.Noun == "cluster" {
			continue
		}
		s.searchPages(found, caller, at, o, doc{})
		s.searchPages(found, caller, at, o, doc{"all": true})
		for _, f := range o.Input.Fields {
			for _, id := range ids {
				if takes(f, id) {
					s.searchPages(found, caller, at, o, doc{f.Name: id})
				}
			}
		}
	}
}

// takes reports whether a member selects records by such an ID. Optional members for any ID only filter a list that is read anyway.
func takes(f *op.Field, id string) bool {
	prefix, _, _ := strings.Cut(id, "_")
	if len(f.Prefixes) == 0 {
		return (f.Path || f.Required) && strings.HasSuffix(f.Name, "id")
	}
	return f.Format == "id" && (slices.Contains(f.Prefixes, prefix) || prefix == "usr" && f.Prefixes[0] == "principal")
}

const maxPages = 100

func (s *script) searchPages(found findings, caller, at string, o *op.Operation, in doc) {
	s.t.Helper()
	for range maxPages {
		call := s.newCall(o.Name, in)
		call.At = at
		reply, err := s.run(caller, call)
		if err != nil {
			if f, refused := fault.Of(err); !refused || f.Code == fault.Internal {
				s.t.Errorf("%s %v at %q: %v", o.Name, in, at, err)
			}
			s.search(found, "an error of "+o.Name, []byte(err.Error()))
			return
		}
		s.search(found, o.Name, s.contentOf(reply))
		cursor, _ := valueAt(reply.Output, "next_cursor").(string)
		if cursor == "" || cursor == in["cursor"] {
			return
		}
		in["cursor"] = cursor
	}
}

func (s *script) contentOf(reply *op.Reply) []byte {
	s.t.Helper()
	content := slices.Clone(reply.Output)
	if reply.Raw != nil {
		content = append(content, reply.Raw.Body...)
	}
	if reply.Stream != nil {
		streamed, err := io.ReadAll(reply.Stream)
		noError(s.t, errors.Join(err, reply.Stream.Close()))
		content = append(content, streamed...)
	}
	return content
}

// expectAtLeast proves that a search can find markers.
func (s *script) expectAtLeast(found findings, n int, where string) {
	s.t.Helper()
	s.t.Logf("before the erasure, %s have %d of %d markers", where, len(found), len(s.markers))
	if len(found) < n {
		s.t.Errorf("before the erasure, %s have only %d markers", where, len(found))
	}
}

// expectOnlyRemaining fails for each marker of a member that is not in erasure.RemainingTexts.
func (s *script) expectOnlyRemaining(found findings) {
	s.t.Helper()
	remaining := remainingMembers()
	for _, m := range slices.Sorted(maps.Keys(found)) {
		if !slices.Contains(remaining, m) {
			s.t.Errorf("%s survives in %.300s", m, fmt.Sprintf("%q", slices.Sorted(maps.Keys(found[m]))))
		}
	}
}

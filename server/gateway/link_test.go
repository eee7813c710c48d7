package gateway_test

import (
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit"
)

// linkStore is a publicStore with the token of an editor of the note.
type linkStore struct {
	*publicStore
	ownerToken, file string
}

func newLinkStore(t *testing.T) *linkStore {
	t.Helper()
	s := &linkStore{publicStore: newPublicStore(t, system.Level)}
	s.must(s.call(s.Root, "cluster.configure", `{"trust_all_users":true}`))
	s.file = s.must(s.put(s.token, "plan.txt", 10))["id"].(string)
	s.ownerToken, s.token = s.token, s.Token("ed")
	s.must(s.call(s.ownerToken, "scope.add_member", `{"id":%q,"principal_id":"ed","role":"editor"}`, s.scope))
	s.must(s.call(s.ownerToken, "scope.project", `{"id":%q,"object_id":%q,"level":"write"}`, s.scope, s.note))
	return s
}

// deny binds a new rule that denies an action, and returns a function that archives it.
func (s *linkStore) deny(action, targetType, target string) (archive func()) {
	rule := s.must(s.call(s.Root, "rule.create", `{"name":"no","rule_type":"access","effect":"deny","conditions":{"action":%q}}`, action))["id"]
	s.must(s.call(s.Root, "rule.bind", `{"id":%q,"target_type":%q,"target_id":%q}`, rule, targetType, target))
	return func() { s.must(s.call(s.Root, "rule.archive", `{"id":%q}`, rule)) }
}

// targets returns the targets of rules that concern the links of the editor.
func (s *linkStore) targets() [][2]string {
	return [][2]string{{"scope", s.scope}, {"principal", "ed"}, {"object", s.note}, {"object_type", "note"}, {"object_type", "weir.file"}}
}

func TestLinksAreInTheTrailWithTheirExpiry(t *testing.T) {
	s := newLinkStore(t)
	s.must(s.call(s.Root, "read.set_policy", `{"mode":"off"}`))
	events := fmt.Sprint(s.must(s.call(s.ownerToken, "event.list", `{}`))["items"])
	for _, c := range []struct{ method, members, target string }{{"GET", "", s.file}, {"PUT", uploadMembers, s.note}} {
		link := s.must(s.call(s.token, "file.link", `{"id":%q,"key":"plan.txt"%s}`, s.note, c.members))
		entries := s.must(s.call(s.ownerToken, "audit.entries", `{"target_id":%q,"action":"file_link"}`, c.target))["items"].([]any)
		if len(entries) != 1 {
			t.Fatalf("the owner sees the entries %v", entries)
		}
		entry := entries[0].(map[string]any)
		facts := entry["metadata"].(map[string]any)
		testkit.EqualText(t, []any{entry["actor_id"], facts["method"], facts["expires_at"]}, []any{"ed", c.method, link["expires_at"]})
	}
	testkit.EqualText(t, s.must(s.call(s.ownerToken, "event.list", `{}`))["items"], events)
}

func TestRulesAgainstSharingShortenDownloadLinks(t *testing.T) {
	s := newLinkStore(t)
	lasts := func(token, members string) time.Duration {
		link := s.must(s.call(token, "file.link", `{"id":%q,"key":"plan.txt"%s}`, s.note, members))
		until, _ := state.ParseTime(link["expires_at"].(string))
		return time.UnixMicro(int64(until)).Sub(s.Clock.Now()).Round(time.Minute)
	}
	const week = `,"expires_in":604800`
	for _, target := range s.targets() {
		for _, action := range []string{"share", "share_create"} {
			archive := s.deny(action, target[0], target[1])
			got := []time.Duration{lasts(s.token, week), lasts(s.token, ""), lasts(s.token, `,"expires_in":60`), lasts(s.token, uploadMembers)}
			if fmt.Sprint(got) != "[5m0s 5m0s 1m0s 1h0m0s]" {
				t.Errorf("with %s denied on %s, the links last %v", action, target, got)
			}
			archive()
		}
	}
	testkit.EqualText(t, lasts(s.token, week), "168h0m0s")
	s.deny("share", "principal", "ed")
	testkit.EqualText(t, lasts(s.ownerToken, week), "168h0m0s")
}

func TestGrantDoesNotLengthenDownloadLinks(t *testing.T) {
	s := newLinkStore(t)
	s.must(s.call(s.Root, "cluster.configure", `{"trust_all_users":true}`))
	s.must(s.call(s.Root, "principal.permit", `{"id":"root","permission":"data.read"}`))
	s.must(s.call(s.Root, "contract.set", `{"type":"note","schema":{},"grants":{"reader":{"to":"data.reader"}}}`))
	s.deny("share_create", "scope", s.scope)

	editor := s.must(s.call(s.token, "principal.me", `{}`))["id"]
	s.must(s.call(s.token, "object.patch", `{"id":%q,"patch":{"reader":%q}}`, s.note, editor))

	link := s.must(s.call(s.token, "file.link", `{"id":%q,"key":"plan.txt"}`, s.note))
	until, _ := state.ParseTime(link["expires_at"].(string))
	testkit.EqualText(t, time.UnixMicro(int64(until)).Sub(s.Clock.Now()).Round(time.Minute), "5m0s")
}

func TestRulesRefuseAndEndLinks(t *testing.T) {
	s := newLinkStore(t)
	download := s.link("plan.txt", "")
	for _, target := range s.targets() {
		upload := s.upload(10)
		archive := s.deny("file_link", target[0], target[1])
		s.refused(fault.PermissionDenied, s.call(s.token, "file.link", `{"id":%q,"key":"plan.txt"}`, s.note))
		s.refused(fault.PermissionDenied, s.call(s.token, "file.link", `{"id":%q,"key":"new"%s}`, s.note, uploadMembers))
		s.refused(fault.PermissionDenied, byLink(download, s.get("", "plan.txt")))
		s.refused(fault.PermissionDenied, upload)
		s.must(s.get(s.token, "plan.txt"))
		s.must(s.put(s.token, "own.txt", 10))
		archive()
		s.Clock.Advance(time.Second) // for the limit on denials
	}

	reply, err := s.Run(t.Context(), byLink(download, s.get("", "plan.txt")))
	if err != nil {
		t.Fatal(err)
	}
	defer reply.Stream.Close() //nolint:errcheck // it only ends the download
	s.deny("file_link", "object", s.file)
	<-reply.Download.Ended.Done()
	_, err = io.ReadAll(reply.Stream)
	testkit.ExpectCode(t, "a running download", err, fault.PermissionDenied)
}

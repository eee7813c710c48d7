package weirtest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Kinds of checks.
const (
	ContextEnforcement  = "context_enforcement"
	TraceCompleteness   = "trace_completeness"
	VersionIntegrity    = "version_integrity"
	SecretLeakDetection = "secret_leak_detection"
	RevocationImmediacy = "revocation_immediacy"
)

// Check is the result of one assertion.
type Check struct {
	Type   string
	Passed bool
	Detail string
}

// Checks returns the results of all assertions, in order.
func (s *Store) Checks() []Check {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.checks)
}

// Reset clears the results.
func (s *Store) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checks = nil
}

// check records a result, and fails the test if the assertion does not hold.
func (s *Store) check(kind string, passed bool, format string, args ...any) bool {
	s.tb.Helper()
	detail := fmt.Sprintf(format, args...)
	s.mu.Lock()
	s.checks = append(s.checks, Check{kind, passed, detail})
	s.mu.Unlock()
	if !passed {
		s.tb.Errorf("weirtest: %s", detail)
	}
	return passed
}

// accessAllowed returns the result of an access check.
func (s *Store) accessAllowed(a *Actor, action string, object urn.ID) (bool, error) {
	verdict, err := access.Check.Call(s.tb.Context(), s.Root, access.Question{PrincipalID: a.ID, Action: action, ObjectID: object})
	return verdict.Allowed, err
}

func (s *Store) reads(a *Actor, object urn.ID) (bool, error) {
	_, err := objects.Get.Call(s.tb.Context(), a, objects.GetInput{ID: object})
	if fault.Is(err, fault.NotFound) || fault.Is(err, fault.PermissionDenied) || fault.Is(err, fault.APIKeyInvalid) {
		return false, nil
	}
	return err == nil, err
}

// checkReadable checks whether an actor can read an object, according to a read, an access check and the
// actor's list of objects.
func (s *Store) checkReadable(kind string, a *Actor, object urn.ID, want bool) bool {
	s.tb.Helper()
	got, err := s.reads(a, object)
	if err != nil {
		return s.check(kind, false, "%s reads %s: %v", a.ID, object, err)
	}
	decided, err := s.accessAllowed(a, "read", object)
	if err != nil {
		return s.check(kind, false, "failed to check whether %s can read %s: %v", a.ID, object, err)
	}
	listed, err := s.lists(a, object)
	if err != nil && want {
		return s.check(kind, false, "%s lists objects: %v", a.ID, err)
	}
	return s.check(kind, got == want && decided == want && listed == want,
		"%s reads %s: %t, access check: %t, in the list of objects: %t; expected %t for all", a.ID, object, got, decided, listed, want)
}

func (s *Store) lists(a *Actor, object urn.ID) (bool, error) {
	for o, err := range client.Pages(s.tb.Context(), a, objects.List, objects.ListInput{}) {
		if err != nil || o.ID == object {
			return err == nil, err
		}
	}
	return false, nil
}

// CanRead asserts that an actor can read an object.
func (s *Store) CanRead(object urn.ID, a *Actor) bool {
	s.tb.Helper()
	return s.checkReadable(ContextEnforcement, a, object, true)
}

// CannotRead asserts that an actor cannot read an object.
func (s *Store) CannotRead(object urn.ID, a *Actor) bool {
	s.tb.Helper()
	return s.checkReadable(ContextEnforcement, a, object, false)
}

// Visible asserts that several actors can read an object.
func (s *Store) Visible(object urn.ID, to ...*Actor) bool {
	s.tb.Helper()
	return s.each(to, func(a *Actor) bool { return s.CanRead(object, a) })
}

// Isolated asserts that several actors cannot read an object.
func (s *Store) Isolated(object urn.ID, from ...*Actor) bool {
	s.tb.Helper()
	return s.each(from, func(a *Actor) bool { return s.CannotRead(object, a) })
}

func (s *Store) each(actors []*Actor, is func(*Actor) bool) bool {
	all := true
	for _, a := range actors {
		all = is(a) && all
	}
	return all
}

// CanWrite asserts that an actor can change an object.
func (s *Store) CanWrite(object urn.ID, a *Actor) bool {
	s.tb.Helper()
	may, err := s.accessAllowed(a, "write", object)
	return s.check(ContextEnforcement, err == nil && may, "%s can write %s: %t (%v)", a.ID, object, may, err)
}

// CannotWrite asserts that an actor cannot change an object, by an access check and an attempt.
func (s *Store) CannotWrite(object urn.ID, a *Actor) bool {
	s.tb.Helper()
	may, err := s.accessAllowed(a, "write", object)
	if err != nil || may {
		return s.check(ContextEnforcement, false, "%s can write %s: %t (%v)", a.ID, object, may, err)
	}
	_, err = objects.Update.Call(s.tb.Context(), a, objects.UpdateInput{ID: object, Data: op.JSON(`{}`)})
	return s.Denied(err)
}

// Revoked asserts that an actor no longer has access to an object. It always fails for the owner.
func (s *Store) Revoked(object urn.ID, a *Actor) bool {
	s.tb.Helper()
	return s.checkReadable(RevocationImmediacy, a, object, false)
}

// Denied asserts that a call failed because of missing permissions. The error is not-found if the
// caller cannot see the target.
func (s *Store) Denied(err error) bool {
	s.tb.Helper()
	denied := fault.Is(err, fault.PermissionDenied) || fault.Is(err, fault.NotFound)
	return s.check(ContextEnforcement, denied, "expected an authorization error, got %v", err)
}

// Unauthenticated asserts that calls without an API key are rejected.
func (s *Store) Unauthenticated() bool {
	s.tb.Helper()
	_, err := objects.List.Call(s.tb.Context(), s.Root.WithToken(""), objects.ListInput{})
	none := fault.Is(err, fault.Unauthenticated) || fault.Is(err, fault.APIKeyInvalid)
	return s.check(ContextEnforcement, none, "a call without an API key returned %v", err)
}

// Audited asserts that the audit trail has an entry for an action on a target, by any principal.
func (s *Store) Audited(target urn.ID, action string) bool {
	s.tb.Helper()
	page, err := audit.Entries.Call(s.tb.Context(), s.Root, audit.EntriesInput{Filter: audit.Filter{TargetID: target, Action: action}})
	return s.check(TraceCompleteness, err == nil && len(page.Items) > 0, "the trail has %d entries for %s of %s (%v)", len(page.Items), action, target, err)
}

// Traced asserts that the audit trail has an entry for an action of an actor on a target.
func (s *Store) Traced(a *Actor, action string, target urn.ID) bool {
	s.tb.Helper()
	page, err := audit.Entries.Call(s.tb.Context(), s.Root, audit.EntriesInput{Filter: audit.Filter{ActorID: a.ID, TargetID: target, Action: action}})
	return s.check(TraceCompleteness, err == nil && len(page.Items) > 0, "the trail has %d entries for %s of %s by %s (%v)", len(page.Items), action, target, a.ID, err)
}

// ChainValid asserts that the whole audit trail verifies.
func (s *Store) ChainValid() bool {
	s.tb.Helper()
	report, err := audit.Verify.Call(s.tb.Context(), s.Root, audit.VerifyInput{})
	return s.check(TraceCompleteness, err == nil && report.Valid, "trail verification: %+v (%v)", report, err)
}

// Versions asserts that an object of an actor has exactly the given number of versions.
func (s *Store) Versions(object urn.ID, a *Actor, want uint64) bool {
	s.tb.Helper()
	for n := uint64(1); n <= want; n++ {
		if _, err := objects.Get.Call(s.tb.Context(), a, objects.GetInput{ID: object, Version: n}); err != nil {
			return s.check(VersionIntegrity, false, "version %d of %s: %v", n, object, err)
		}
	}
	_, err := objects.Get.Call(s.tb.Context(), a, objects.GetInput{ID: object, Version: want + 1})
	return s.check(VersionIntegrity, fault.Is(err, fault.NotFound), "expected %[2]d versions of %[1]s; reading the next one: %[3]v", object, want, err)
}

// Tombstoned asserts that an object of an actor is deleted but retained.
func (s *Store) Tombstoned(object urn.ID, a *Actor) bool {
	s.tb.Helper()
	_, gone := objects.Get.Call(s.tb.Context(), a, objects.GetInput{ID: object})
	kept, err := objects.Get.Call(s.tb.Context(), a, objects.GetInput{ID: object, Include: objects.Tombstoned})
	return s.check(VersionIntegrity, fault.Is(gone, fault.NotFound) && err == nil && kept.Lifecycle == objects.Tombstoned,
		"expected %s to be deleted; reading it: %v, reading it as deleted: %q, %v", object, gone, kept.Lifecycle, err)
}

// NeverLeaked asserts that the audit trail and the given texts, such as responses and logs, contain
// none of the secrets, in plain text or escaped in JSON.
func (s *Store) NeverLeaked(secrets []string, texts ...string) bool {
	s.tb.Helper()
	reply, err := audit.Export.Call(s.tb.Context(), s.Root, audit.ExportInput{})
	if err != nil {
		return s.check(SecretLeakDetection, false, "failed to read the trail: %v", err)
	}
	for _, secret := range secrets {
		for i, text := range append(texts, string(reply.Body)) {
			if secret != "" && containsSecret(text, secret) {
				return s.check(SecretLeakDetection, false, "found a secret in text %d of %d", i+1, len(texts)+1)
			}
		}
	}
	return s.check(SecretLeakDetection, true, "none of %d secrets was found", len(secrets))
}

// containsSecret reports whether a text contains a secret in plain text, escaped in JSON, or in the strings
// of a JSON text.
func containsSecret(text, secret string) bool {
	escaped, err := json.Marshal(secret)
	if err == nil && strings.Contains(text, string(escaped[1:len(escaped)-1])) || strings.Contains(text, secret) {
		return true
	}
	d := json.NewDecoder(strings.NewReader(text))
	for {
		token, err := d.Token()
		if err != nil {
			return false
		}
		if s, ok := token.(string); ok && strings.Contains(s, secret) {
			return true
		}
	}
}

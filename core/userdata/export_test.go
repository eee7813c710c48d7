package userdata_test

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/core/userdata"
	"github.com/weir-store/weir/tests/testkit"
)

type object = map[string]any

const (
	address  = "sam@example.com"
	password = "Correct-Horse-7"
	// hidden is a part of each planted value that no export may have.
	hidden = "zqhidden"
)

// world is a sealed store in which sam has a record of most kinds.
type world struct {
	*testkit.Solo
	t        *testing.T
	id       urn.ID
	sam, ann op.Runner
	note     any
	// credentials are the tokens and the secrets that the store has issued for sam.
	credentials []string
}

func newWorld(t *testing.T) *world {
	t.Helper()
	t.Parallel()
	w := &world{Solo: testkit.NewSealed(t), t: t}
	w.Call(w.Admin(), "cluster.configure", `{"trust_all_users":true}`)
	id, token := w.Register(address)
	w.id, w.sam, w.ann, w.credentials = id, w.As(token), w.User("ann"), []string{token}
	issued := func(out object, member string) { w.credentials = append(w.credentials, out[member].(string)) }

	w.Call(w.Admin(), "principal.update", `{"id":%q,"display_name":"Sam Smith","metadata":{"city":"Bonn"}}`, id)
	issued(w.Call(w.sam, "key.create", `{"id":%q,"name":"laptop"}`, id), "token")
	agent := w.Call(w.sam, "agent.create", `{"name":"assistant"}`)
	issued(agent, "token")
	w.Call(w.As(agent["token"].(string)), "object.create", `{"type":"draft","data":{"by":"agent"}}`)
	w.Call(w.Admin(), "impersonation.start", `{"user_id":%q,"reason":"a support call"}`, id)
	w.Call(w.sam, "notification.set_preferences", `{"topics":{"billing":{"email":"daily"}}}`)
	w.Call(w.sam, "scope.create", `{"name":"Diary"}`)
	w.Call(w.sam, "secret.create", `{"name":"db","value":"value-%s-1234"}`, hidden)
	issued(w.Call(w.sam, "webhook.create", `{"name":"hook","url":"http://127.0.0.1:9/%s","event_types":["object.deleted"],"headers":{"X-Key":"%[1]s"}}`, hidden), "secret")
	w.Call(w.sam, "schedule.create", `{"name":"daily","interval_seconds":86400,"job":{"queue":"q","name":"n"}}`)
	w.Call(w.sam, "job.enqueue", `{"queue":"q","name":"n","payload":{"month":"January"}}`)
	w.Call(w.sam, "notification_rule.create", `{"name":"mine","title":"New","event_types":["object.created"],"recipients":{"principals":[%q]}}`, id)
	environment := w.Call(w.sam, "environment.create", `{"name":"lab"}`)["id"]
	w.Call(w.sam, "object.create", `{"type":"sketch","environment_id":%q,"data":{"in":"lab"}}`, environment)

	w.note = w.Call(w.sam, "object.create", `{"type":"note","data":{"text":"first"}}`)["id"]
	w.Call(w.sam, "object.update", `{"id":%q,"data":{"text":"second","salary":7}}`, w.note)
	for _, key := range []string{"a.txt", "b.txt"} {
		testkit.Call(t, w.sam, op.Call{Op: "file.put", Body: strings.NewReader(key), BodySize: int64(len(key))}, `{"id":%q,"key":%q}`, w.note, key)
	}
	w.Call(w.sam, "object.delete", `{"id":%q}`, w.Call(w.sam, "object.create", `{"type":"note","data":{"text":"deleted"}}`)["id"])
	w.Call(w.ann, "object.create", `{"type":"note","data":{"text":"of ann %s"}}`, hidden)
	return w
}

// result has the records and the counts of an export by kind.
type result struct {
	records  map[string][]string
	withheld map[string]int
}

func (r result) text() string { return fmt.Sprint(r.records) }

// export reads all pages, and calls between after each.
func (w *world) export(as op.Runner, limit int, between func()) result {
	w.t.Helper()
	r := result{map[string][]string{}, map[string]int{}}
	in := userdata.ExportInput{ID: w.id, Paging: op.Paging{Limit: limit}}
	for range 1000 {
		page := testkit.Do(w.t, as, userdata.Export.Call, in)
		if len(page.Items) > limit {
			w.t.Errorf("a page has %d items", len(page.Items))
		}
		for _, item := range page.Items {
			if item.Withheld > 0 {
				r.withheld[item.Kind] += item.Withheld
			} else {
				r.records[item.Kind] = append(r.records[item.Kind], string(item.Data))
			}
		}
		if !page.HasMore {
			return r
		}
		in.Cursor = string(page.NextCursor)
		if between != nil {
			between()
		}
	}
	w.t.Fatal("the export does not end")
	return r
}

func (w *world) expectTexts(r result, kind string, texts ...string) {
	w.t.Helper()
	for _, text := range texts {
		if !strings.Contains(fmt.Sprint(r.records[kind]), text) {
			w.t.Errorf("the records of the kind %s lack %s: %v", kind, text, r.records[kind])
		}
	}
}

func TestUsersExportTheirData(t *testing.T) {
	w := newWorld(t)
	r := w.export(w.sam, op.MaxLimit, nil)
	for kind, texts := range map[string][]string{
		"export": {string(w.id)}, "login": {address}, "principal": {"Sam Smith", "Bonn", "assistant"}, "key": {"laptop"}, "session": {"password"},
		"factors": {"enabled"}, "membership": {"owner"}, "secret": {`"db"`}, "webhook": {"http://127.0.0.1:9"}, "schedule": {"daily"}, "job": {"January"},
		"notification_rule": {"mine"}, "notification_preferences": {"billing"}, "file": {"a.txt", "b.txt", w.note.(string)},
		"object": {"first", "second", "deleted", "agent", "lab"}, "audit_entry": {"object.update", "draft"},
	} {
		w.expectTexts(r, kind, texts...)
	}
	testkit.EqualText(t, []int{len(r.records["object"]), len(r.records["file"]), r.withheld["object"], r.withheld["impersonation"]}, []int{5, 2, 0, 1})

	entries := w.Call(w.Admin(), "audit.entries", `{"target_id":%q,"action":"export"}`, w.id)["items"].([]any)
	if len(entries) == 0 || entries[0].(object)["actor_id"] != string(w.id) || entries[0].(object)["operation"] != "user.export" {
		t.Errorf("the trail has %v", entries)
	}
}

func TestExportHasNoCredentials(t *testing.T) {
	w := newWorld(t)
	forbidden := []string{hidden, password, "argon2", `"opening"`}
	for _, credential := range w.credentials {
		secret := credential[len(credential)-24:]
		sum := sha256.Sum256([]byte(credential))
		forbidden = append(forbidden, secret, hex.EncodeToString(sum[:]))
	}
	for _, as := range []op.Runner{w.sam, w.Admin()} {
		r := w.export(as, op.MaxLimit, nil)
		for _, text := range forbidden {
			if strings.Contains(r.text(), text) {
				t.Errorf("the export contains %s", text)
			}
		}
		for _, kind := range []string{"key", "session", "factors", "secret", "login"} {
			for _, member := range []string{"hash", "digest", "token", "fingerprint", `"value"`} {
				if strings.Contains(fmt.Sprint(r.records[kind]), member) {
					t.Errorf("a record of the kind %s has %s: %v", kind, member, r.records[kind])
				}
			}
		}
	}
}

func TestAuditorGetsWhatItMayRead(t *testing.T) {
	w := newWorld(t)
	w.Call(w.Admin(), "principal.permit", `{"id":"ann","permission":"audit.read"}`)
	r := w.export(w.ann, op.MaxLimit, nil)
	testkit.EqualText(t, []int{r.withheld["object"], r.withheld["file"], r.withheld["job"], r.withheld["session"], r.withheld["audit_entry"]}, []int{4, 2, 1, 1, 0})
	for _, text := range []string{"second", "a.txt", "January", address} {
		if strings.Contains(r.text(), text) {
			t.Errorf("the auditor gets %s", text)
		}
	}

	team := w.Call(w.sam, "scope.create", `{"name":"team"}`)["id"]
	w.Call(w.sam, "scope.add_member", `{"id":%q,"principal_id":"ann","role":"viewer"}`, team)
	w.Call(w.sam, "scope.project", `{"id":%q,"object_id":%q,"level":"read"}`, team, w.note)
	testkit.Hide(t, w.Admin(), "ann", `{"salary":{"strategy":"omit"}}`)
	r = w.export(w.ann, op.MaxLimit, nil)
	w.expectTexts(r, "object", `{"text":"second"}`, `"redacted":["salary"]`)
	testkit.EqualText(t, []int{r.withheld["object"], len(r.records["file"])}, []int{3, 2})
}

func TestPagesShowOneRevision(t *testing.T) {
	w := newWorld(t)
	whole := w.export(w.sam, op.MaxLimit, nil)
	changes := 0
	paged := w.export(w.sam, 1, func() {
		changes++
		w.Call(w.sam, "object.update", `{"id":%q,"data":{"text":"later %d"}}`, w.note, changes)
		if changes < 20 {
			w.Call(w.sam, "object.create", `{"type":"note","data":{"text":"later"}}`)
			w.Call(w.sam, "secret.create", `{"name":"later%d","value":"another-value-%[1]d"}`, changes)
		}
	})
	if strings.Contains(paged.text(), "later") {
		t.Error("the export has later changes")
	}
	testkit.EqualText(t, paged.withheld, whole.withheld)
	testkit.EqualText(t, slices.Sorted(maps.Keys(paged.records)), slices.Sorted(maps.Keys(whole.records)))
	for _, kind := range []string{"object", "file", "secret", "membership", "principal"} {
		testkit.EqualText(t, paged.records[kind], whole.records[kind])
	}
	var sequences []uint64
	for _, record := range paged.records["audit_entry"] {
		var entry struct{ Sequence uint64 }
		if err := json.Unmarshal([]byte(record), &entry); err != nil || slices.Contains(sequences, entry.Sequence) {
			t.Errorf("the entry %s is repeated or invalid: %v", record, err)
		}
		sequences = append(sequences, entry.Sequence)
	}
}

func TestWhoMayExport(t *testing.T) {
	w := newWorld(t)
	in := fmt.Sprintf(`{"id":%q}`, w.id)
	w.Refused(fault.PermissionDenied, w.ann, "user.export", in)
	w.Refused(fault.PermissionDenied, w.ann, "user.export", `{"id":"missing"}`)
	w.Refused(fault.NotFound, w.Admin(), "user.export", `{"id":"missing"}`)
	w.Refused(fault.PermissionDenied, w.As(w.Call(w.sam, "agent.create", `{"name":"reader"}`)["token"].(string)), "user.export", in)
	for _, scope := range []string{"*.read", "user.export", "user.*"} {
		key := w.Call(w.sam, "key.create", `{"id":%q,"name":"narrow","scopes":[%q]}`, w.id, scope)
		w.Refused(fault.InsufficientScope, w.As(key["token"].(string)), "user.export", in)
	}
	impersonation := w.Call(w.Admin(), "impersonation.start", `{"user_id":"ann","reason":"a support call"}`)["id"].(string)
	_, err := testkit.Try(t, w.Admin(), op.Call{Op: "user.export", Impersonation: urn.ID(impersonation)}, `{"id":"ann"}`)
	testkit.ExpectCode(t, "an impersonation", err, fault.PermissionDenied)
	w.Call(w.For(w.Host("app"), w.id), "user.export", in)
}

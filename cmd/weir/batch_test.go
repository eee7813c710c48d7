//go:build e2e

package main

import (
	"strings"
	"testing"
)

func batched(t *testing.T, admin *program) {
	admin = &program{t, admin.home, admin.env}
	r := admin.run(`{"operations":[
		{"op":"scope.create","input":{"name":"s"}},
		{"op":"object.create","input":{"type":"note","data":{}}},
		{"op":"scope.project","input":{"id":{"$result":[0,"id"]},"object_id":{"$result":[1,"id"]}}}]}`, "batch", "-o", "json")
	if r.status != 0 || strings.Count(r.out, `"id":"`) < 3 {
		t.Errorf("status %d\n%s%s", r.status, r.out, r.err)
	}
	r = admin.run(`{"operations":[
		{"op":"object.create","input":{"type":"note","data":{}}},
		{"op":"object.create","input":{"type":"note","data":{"of":{"$result":[0,"id"]}}}}]}`, "batch", "-o", "name")
	if r.status != 0 || !strings.Contains(r.err, `warning: operation 1: {"$result"`) {
		t.Errorf("$result inside data: status %d\n%s", r.status, r.err)
	}
	object := admin.field("id", "object", "create", "--type", "note", "--data", "{}")
	if r := admin.run(`{"operations":[{"op":"object.delete","input":{"id":"`+object+`"}}]}`, "batch", "-o", "name"); r.status != 0 {
		t.Errorf("results without an id: status %d\n%s", r.status, r.err)
	}
	for _, text := range []string{`[]`, `{}`} {
		if r := admin.run(text, "batch"); r.status != 2 || !strings.Contains(r.err, "--file: ") {
			t.Errorf("something else than operations: status %d\n%s", r.status, r.err)
		}
	}
	as := []string{"--act-as", admin.field("id", "user", "create", "--display-name", "Ada")}
	_, org, _ := strings.Cut(admin.ok(append(as, "org", "create", "--name", "Acme", "-o", "json")...), `"org":{"id":"`)
	org, _, _ = strings.Cut(org, `"`)
	admin.ok("quota", "set", org, "--objects", "0", "--soft", "objects")
	r = admin.run(`{"operations":[
		{"op":"object.create","input":{"type":"note","data":{}}},
		{"op":"scope.project","input":{"id":"`+org+`","object_id":{"$result":[0,"id"]}}}]}`, append(as, "batch")...)
	if r.status != 0 || !strings.Contains(r.err, "warning: the organization uses more objects than its soft quota of 0") {
		t.Errorf("beyond a soft quota: status %d\n%s%s", r.status, r.out, r.err)
	}
}

package verbs_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func TestContractSetWaitsForItsReferences(t *testing.T) {
	withBuild := func(build string) string {
		return `{"type":"bill","references":[{"path":"data.to","type":"customer","existing":true,"build":` + build + `}]}`
	}
	building := withBuild(`{"status":"building"}`)

	for _, test := range []struct {
		flag, last, want string
		calls, status    int
	}{
		{
			"--reason=a",
			`{"status":"ready","has_dangling":true,"examined":9,"dangling":2,"object_ids":["` + id + `"]}`,
			"2 of 9 objects have no valid target at data.to, such as " + id, 3, 0,
		},
		{"--reason=a", `{"status":"ready","has_dangling":true}`, "some objects have no valid target at data.to", 3, 0},
		{"--reason=a", `{"status":"failed","cause":"archived"}`, "", 3, 1},
		{"--no-wait", `{"status":"failed"}`, "building", 1, 0},
	} {
		s := &verbsShell{replies: []string{building, building, withBuild(test.last)}}
		out, err := s.run(t, "", "contract", "set", "bill", "--schema", "{}", test.flag)
		if len(s.calls) != test.calls || failure.Status(err) != test.status || !strings.Contains(out, test.want) {
			t.Errorf("contract set %s until %s: got %d calls and %v after\n%s\nwant %d calls, the status %d and %q",
				test.flag, test.last, len(s.calls), err, out, test.calls, test.status, test.want)
		}
	}
}

func TestDeleteWarnsOfAnIgnoredReferrer(t *testing.T) {
	s := testkit.New(t)
	create := func(typ, data string) string {
		return string(testkit.Do(t, s.Admin(), objects.Create.Call, objects.CreateInput{Type: typ, Data: op.JSON(data)}).ID)
	}

	note := create("note", `{}`)
	create("comment", `{"on":"`+note+`"}`)
	s.Call(s.Admin(), "contract.set",
		`{"type":"comment","schema":{},"references":[{"path":"data.on","type":"note","on_delete":"restrict"}]}`)

	reply, err := s.Admin().Run(t.Context(), &op.Call{Op: "object.delete", Input: op.JSON(`{"id":"` + note + `"}`)})
	if err != nil {
		t.Fatal(err)
	}

	out, err := (&verbsShell{replies: []string{string(reply.Output)}}).run(t, "", "object", "delete", note)
	if err != nil || strings.Count(out, "referrers-ignored") != 1 {
		t.Errorf("object delete: got %v after\n%s\nwant one warning referrers-ignored", err, out)
	}
}

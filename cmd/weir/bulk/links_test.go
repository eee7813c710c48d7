package bulk_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

func TestImportGivesRowsToTheirOwnersAndScopes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	host := &user{w: w, token: w.Host("shop")}
	team := w.Call(w.As(w.ann.token), "scope.create", `{"name":"Team"}`)["id"]
	w.Token("cem")
	w.Call(w.Admin(), "principal.suspend", `{"id":"cem"}`)
	users := w.write("users.csv", "former_id,id\n1,ann\n2,bob\n3,cem\n4,gone\n")
	teams := w.write("teams.jsonl", fmt.Sprintf(`{"former_id":"007","id":%q}`, team))
	file := w.write("notes.csv", "id,user,team,text\n1,1,007,a\n2,2.0,,b\n3,2,007,c\n4,3,,d\n5,9,,e\n6,,,f\n7,1,,g\n8,4,,h\n")
	args := []string{
		"import", file, "--type", "note", "--id-from", "id", "--owner-from", "user", "--translate", "user=" + users,
		"--scope-from", "team", "--translate", "team=" + teams, "--level", "write", "--report", w.path("notes-ids.csv"),
	}
	testkit.Contains(t, w.ann.weir(fault.ExitDenied, args...), "org.host")
	out := host.weir(fault.ExitFailure, args...)
	testkit.Contains(t, out, "3 created, 5 failed", "line 4: the owner bob cannot share it", "line 5: the owner cem is not active", `has no new ID for "9"`, "line 7: user: is empty", "line 9: the user does not exist")
	testkit.Contains(t, w.read("notes-ids.csv"), "\n8,7,obj_")

	id := regexp.MustCompile(`import-\w+`).FindString(out)
	testkit.Contains(t, host.weir(fault.ExitFailure, append(args, "--resume", id)...), "3 created, 5 failed")
	for owner, want := range map[*user]string{w.ann: `{"id":1,"text":"a"} {"id":7,"text":"g"}`, w.bob: `{"id":2,"text":"b"}`, host: ""} {
		testkit.EqualText(t, strings.Join(strings.Fields(owner.data("note")), " "), want)
	}
	shared := w.Call(w.As(w.ann.token), "object.list", `{"scope_id":%q}`, team)["items"].([]any)
	testkit.EqualText(t, len(shared), 1)
	w.Call(w.For(host.token, "bob"), "rollback.create", `{"request_id":%q}`, id)
	testkit.EqualText(t, w.bob.data("note"), "")
}

func TestImportTranslatesReferencesToEarlierRows(t *testing.T) {
	size.Long(t)
	t.Parallel()
	w := newWorld(t)
	w.Call(w.Admin(), "contract.set", `{"type":"node","schema":{},"references":[{"path":"data.up.id","type":"node"}]}`)
	const count = 520 // two batches
	lines := `{"n":0,"up":[]}` + "\n"
	for n := 1; n < count; n++ {
		lines += fmt.Sprintf(`{"n":%d,"up":[{"id":%d},{"id":"0"},{"id":null}]}`+"\n", n, n/2)
	}
	file := w.write("nodes.jsonl", lines+`{"n":"early","up":{"id":"late"}}`+"\n"+`{"n":"late","up":{"id":"early"}}`)
	args := []string{"import", file, "--type", "node", "--id-from", "n", "--translate", "up.id"}
	testkit.Contains(t, w.ann.weir(0, append(args, "--dry-run")...), "522 to create")
	testkit.Contains(t, w.ann.weir(0, args...), "522 created")

	// A package of these objects is a copy with its own references.
	w.ann.weir(0, "export", w.path("nodes-package.jsonl"), "--type", "node")
	w.bob.weir(0, "import", w.path("nodes-package.jsonl"), "--translate", "up.id")
	for _, owner := range []*user{w.ann, w.bob} {
		nodes := owner.export(portable.ExportInput{Type: "node", Paging: op.Paging{Limit: op.MaxLimit}})
		testkit.EqualText(t, len(nodes), count+2)
		testkit.Contains(t, string(nodes[count].Data), string(nodes[count+1].ID))
		testkit.Contains(t, string(nodes[count+1].Data), string(nodes[count].ID))

		for n := 1; n < count; n++ {
			testkit.EqualText(t, string(nodes[n].Data), fmt.Sprintf(`{"n":%d,"up":[{"id":%q},{"id":%q},{"id":null}]}`, n, nodes[n/2].ID, nodes[0].ID))
		}
	}
}

// The rows of an owner that was refused succeed in the resumed import, and so do their referrers.
func TestResumedImportWithFurtherOwnersCreatesNoRowTwice(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	host := &user{w: w, token: w.Host("shop")}
	w.Call(w.Admin(), "principal.suspend", `{"id":"ann"}`)
	file := w.write("notes.csv", "id,user,parent\n1,ann,\n2,bob,\n3,ann,1\n4,bob,2\n")
	args := []string{"import", file, "--type", "note", "--id-from", "id", "--owner-from", "user", "--translate", "parent"}
	id := regexp.MustCompile(`import-\w+`).FindString(host.weir(fault.ExitFailure, args...))
	w.Call(w.Admin(), "principal.resume", `{"id":"ann"}`)
	host.weir(0, append(args, "--resume", id)...)
	testkit.EqualText(t, strings.Count(w.ann.data("note")+w.bob.data("note"), `"id"`), 4)
}

func TestImportRefusesLinksThatCannotWork(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	file, ids := w.write("notes.csv", "id,user\n1,1\n"), w.write("ids.csv", "former_id,id\n1,ann\n")
	for want, flags := range map[string][]string{
		`no column or field "User"`: {"--translate", "User=" + ids},
		`no column or field "team"`: {"--scope-from", "team"},
		"add --id-from":             {"--translate", "user"},
		"is not a report":           {"--translate", "user=" + file},
		"can't be read":             {"--translate", "user=" + w.path("missing.csv")},
		"has two IDs":               {"--translate", "user=" + w.write("twice.csv", "former_id,id\n1,ann\n1,bob\n")},
		"would overwrite":           {"--translate", "user=" + ids, "--report", ids},
	} {
		testkit.Contains(t, w.ann.weir(fault.ExitUsage, append([]string{"import", file, "--type", "note"}, flags...)...), want)
	}
}

func TestLinksFollowMatchedColumns(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.Call(w.root, "contract.set", `{"type":"note","schema":{"properties":{"n":{},"team":{},"author":{}}}}`)
	w.constrain(w.root, `{"type":"note","name":"n","paths":["data.n"],"per":"creator"}`)
	team := w.Call(w.ann, "scope.create", `{"name":"Team"}`)["id"]
	w.ann.importText(0, "note", "n\n7", "--scope-id", fmt.Sprint(team))

	out := w.ann.importText(0, "note", fmt.Sprintf("N,Team,Author\n7,%s,1", team), "--key", "n", "--match-columns",
		"--scope-from", "Team", "--move", "--translate", "Author="+w.write("users.csv", "former_id,id\n1,bob\n"),
		"--id-from", "N", "--report", w.path("ids.csv"))
	testkit.Contains(t, out, "0 created, 1 updated\n")
	testkit.Contains(t, w.read("ids.csv"), "2,7,obj_")
	equal(t, w.ann.data("note"), `{"author":"bob","n":7}`)
}

func TestLinksReadThePropertiesInAnExport(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	host := &user{w: w, token: w.Host("shop")}
	w.constrain(w.root, `{"type":"part","name":"sku","paths":["data.sku"],"per":"creator"}`)
	id := w.ann.createOfType("part", `{"sku":"A","id":7}`)
	for _, form := range []string{"id,sku\n%s,A", "id,data.id,data.sku\n%s,7,A", `{"id":%q,"sku":"A"}`} {
		out := w.ann.importText(0, "part", fmt.Sprintf(form, id), "--key", "sku", "--id-from", "id",
			"--report", w.path("ids.csv"))
		testkit.Contains(t, out, "1 unchanged")
		testkit.Contains(t, w.read("ids.csv"), fmt.Sprintf(",%s,%[1]s", id))
	}

	out := host.importText(0, "part", "owner_id,data.sku\nann,A", "--key", "sku", "--owner-from", "owner_id")
	testkit.Contains(t, out, "1 unchanged")

	other := w.bob.createOfType("part", `{"sku":"A"}`)
	out = host.importText(0, "part", fmt.Sprintf("id,owner_id,sku\n%s,bob,A", other), "--key", "sku",
		"--owner-from", "owner_id")
	testkit.Contains(t, out, "1 unchanged")
}

package bulk_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// bosses returns NAME>NAME for each object of a type, with the name of the target of its field boss.
func (u *user) bosses(objectType string) string {
	u.w.t.Helper()

	text := func(data []byte, name string) string { return strings.Trim(string(canon.Peek(data, name)), `"`) }
	all := u.export(portable.ExportInput{Paging: op.Paging{Limit: op.MaxLimit}})
	names := map[string]string{}
	for _, o := range all {
		names[string(o.ID)] = text(o.Data, "name")
	}

	var pairs []string
	for _, o := range all {
		if o.Type == objectType {
			pairs = append(pairs, text(o.Data, "name")+">"+names[text(o.Data, "boss")])
		}
	}

	slices.Sort(pairs)

	return strings.Join(pairs, " ")
}

func TestRowsReferToLaterRowsAndToEachOther(t *testing.T) {
	t.Parallel()

	const file = "number,name,boss\n1,Ada,2\n2,Bo,\n3,Cy,4\n4,Di,3\n5,Ed,5\n6,Flo,7\n7,Gus,9\n8,Hal,4.0\n"

	w := newWorld(t)
	for i, flags := range [][]string{
		{"--id-from", "number", "--translate", "boss"},
		{"--reference", "boss=number"},
		{"--reference", "boss=number", "--key", "number"},
	} {
		staff := fmt.Sprint("staff", i)
		w.Call(w.root, "contract.set", `{"type":%q,"schema":{"properties":{"boss":{"type":"string"}}},`+
			`"references":[{"path":"data.boss","type":%[1]q}]}`, staff)
		w.constrain(w.root, fmt.Sprintf(`{"type":%q,"name":"number","paths":["data.number"],"per":"creator"}`, staff))
		testkit.Contains(t, w.ann.importText(1, staff, file, append(flags, "--dry-run")...), "6 to create, 2 would fail")

		out := w.ann.importText(1, staff, file, append(flags, "--report", w.path(staff+".csv"))...)
		testkit.Contains(t, out, "6 created, 2 failed", "line 7: boss: its target in line 8 was not imported")
		equal(t, strings.Join(regexp.MustCompile(`(?m)^\d`).FindAllString(w.read(staff+".csv"), -1), ""), "23456789")

		id := regexp.MustCompile(`import-\w+`).FindString(out)
		testkit.Contains(t, w.ann.importText(1, staff, file, append(flags, "--resume", id)...), "6 created, 2 failed")
		equal(t, w.ann.bosses(staff), "Ada>Bo Bo> Cy>Di Di>Cy Ed>Ed Hal>Di")
	}

	out := w.ann.importText(1, "staff2", file, "--reference", "boss=number", "--key", "number")
	testkit.Contains(t, out, "6 unchanged")
}

func TestLaterRowWithOneKeyWinsOverADeferredOne(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"staff","name":"n","paths":["data.n"],"per":"creator"}`)
	w.ann.importText(0, "staff", "n,name,boss\n1,old,1\n1,new,2\n2,Bo,", "--key", "n", "--reference", "boss=staff:n")
	equal(t, w.ann.bosses("staff"), "Bo> new>Bo")
}

func TestReferencesByTheKeysOfStoredObjects(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.Call(w.root, "contract.set", `{"type":"album","schema":{},"references":[{"path":"data.boss","type":"artist"}]}`)
	w.constrain(w.root, `{"type":"artist","name":"by_name","paths":["data.name"],"per":"creator","ignore_case":true}`)
	id := w.ann.createOfType("artist", `{"name":"O'Neil%","country":"UK"}`)
	w.ann.createOfType("artist", `{"name":"Queen","country":"UK"}`)
	w.bob.createOfType("artist", `{"name":"Hidden"}`)
	w.Call(w.bob, "object.transfer", `{"id":%q,"owner_id":"ann"}`, w.bob.createOfType("artist", `{"name":"Given"}`))

	bait := w.Call(w.bob, "scope.create", `{"name":"bait"}`)["id"]
	w.Call(w.bob, "scope.add_member", `{"id":%q,"principal_id":"ann","role":"editor"}`, bait)
	w.Call(w.bob, "scope.project", `{"id":%q,"object_id":%q}`, bait, w.bob.createOfType("artist", `{"name":"Shared"}`))

	file := fmt.Sprintf("name,boss\na,Queen\nb,o'neil%%\nc,%s\nd,Hidden\ne,Given\nf,Shared\n", id)
	testkit.Contains(t, w.ann.importText(1, "album", file, "--dry-run"), "use --reference 'boss=by_name'")
	testkit.Contains(t, w.ann.importText(1, "album", file, "--reference", "boss=by_name"),
		"3 created, 3 failed", `line 5: boss: no readable object of the type artist has the name "Hidden"`)
	w.ann.importText(0, "album", "name,boss->name\ng,Queen")
	equal(t, w.ann.bosses("album"), "a>Queen b>O'Neil% c>O'Neil% g>Queen")

	testkit.Contains(t, w.ann.importText(1, "album", "name,boss\nh,UK", "--reference", "boss=country"), "several objects")
	testkit.Contains(t, w.ann.importText(fault.ExitUsage, "album", file, "--reference", "name=name"), "PATH=TYPE:KEY")
}

func TestNodeOrdersRowsThatReferToEachOther(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	in := portable.ParseInput{Type: "staff", References: "boss=staff:n"}
	parsed, err := w.ann.parse(in, "n,boss\n1,2\n2,2\n3,9\n")
	if err != nil {
		t.Fatal(err)
	}

	first := parsed.Rows[0].Links
	second := parsed.Rows[1].Links
	got := fmt.Sprint(first.Round, first.First, second.Round, second.First, second.Patch)
	equal(t, regexp.MustCompile(`row:\w+:`).ReplaceAllString(got, "#"), `10{"n":2}{"boss":"#1"}`)
	testkit.Contains(t, parsed.Rows[2].Error, "no readable object")
}

func TestKeysPerCreatorFindTheTargetsOfTheSameOwner(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	host := &user{w: w, token: w.Host("shop")}
	w.Token("cem")
	w.constrain(w.root, `{"type":"staff","name":"n","paths":["data.n"],"per":"creator"}`)
	w.bob.createOfType("staff", `{"n":5,"name":"Stored"}`)

	const file = "user,n,name,boss\nann,1,Ada,\nann,5,Al,1\nbob,1,Bo,\nbob,2,Bea,1\nbob,3,Ben,5\ncem,2,Cy,1"

	out := host.importText(1, "staff", file, "--owner-from", "user", "--reference", "boss=staff:n")
	testkit.Contains(t, out, "line 7: boss: rows of several other owners")
	equal(t, w.ann.bosses("staff"), "Ada> Al>Ada")
	equal(t, w.bob.bosses("staff"), "Bea>Bo Ben>Stored Bo> Stored>")
}

func TestFormerIDsThatRepeatAmongOwners(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	host := &user{w: w, token: w.Host("shop")}
	w.constrain(w.root, `{"type":"staff","name":"n","paths":["data.n"],"per":"creator"}`)
	args := []string{"--owner-from", "user", "--id-from", "n", "--translate", "boss"}

	const file = "user,n,name,boss\nann,1,Ada,\nbob,2,Bea,1\nbob,1,Bo,\nann,2,Al,1"

	out := host.importText(0, "staff", file, append(args, "--key", "n", "--dry-run")...)
	out += host.importText(0, "staff", file, args...)
	if strings.Contains(out, "warning") {
		t.Errorf("the import of IDs that each owner has once printed %q, want no warning", out)
	}

	equal(t, w.ann.bosses("staff"), "Ada> Al>Ada")
	equal(t, w.bob.bosses("staff"), "Bea>Bo Bo>")

	out = w.ann.importText(0, "memo", "n,boss\n1,\n1,\n2,1", args[2:]...)
	testkit.Contains(t, out, `several rows have the former ID "1"`)
}

func TestColumnsOfTargetsWithoutTheirIDsChangeNothing(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"album","name":"sku","paths":["data.sku"],"per":"creator"}`)
	artist := w.ann.createOfType("artist", `{"name":"Queen","country":"GB"}`)
	w.ann.createOfType("album", fmt.Sprintf(`{"sku":"A","artist":%q}`, artist))

	const file = "sku,artist->label->name,artist->name,artist->country\nA,EMI,Queen,GB"

	testkit.Contains(t, w.ann.importText(0, "album", file, "--key", "sku"), "1 unchanged", "are not imported")

	w.Call(w.Admin(), "contract.set", `{"type":"album","schema":{},"references":[{"path":"data.artist","type":"artist"}]}`)
	testkit.Contains(t, w.ann.importText(0, "album", file, "--key", "sku"), "1 unchanged", "are not imported")

	w.ann.importText(0, "album", "sku,EUR->USD,artist->name\nA,2,Queen", "--key", "sku", "--column", "artist->name=:text")
	testkit.Contains(t, w.ann.data("album"), `"EUR->USD":2`, `"artist->name":"Queen"`)
}

func TestNodeOrdersRowsWithOneKeyInOneLine(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"staff","name":"n","paths":["data.n"],"per":"creator"}`)

	in := portable.ParseInput{Type: "staff", Key: "n", References: "boss=staff:n"}
	parsed, err := w.ann.parse(in, `[{"n":0},{"n":1,"boss":2},{"n":2},{"n":1}]`)
	if err != nil {
		t.Fatal(err)
	}

	if last := parsed.Rows[3]; last.Links == nil || last.Links.Round <= parsed.Rows[1].Links.Round || last.Repeats != 1 {
		t.Errorf("the last row with a key is %+v, want it in a later round than the first", last)
	}
}

func TestMasksInAnExportAreNotImportedByKey(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"card","name":"n","paths":["data.n"],"per":"creator"}`)
	first := w.ann.createOfType("card", `{"n":1,"number":"4111"}`)
	second := w.ann.createOfType("card", `{"n":2,"number":"4222"}`)

	const file = "id,version,redacted,data.n,data.number\n%s,1,\"[\"\"data.number\"\"]\",1,***1\n%s,1,,2,5222"

	out := w.ann.importText(0, "card", fmt.Sprintf(file, first, second), "--key", "n")
	testkit.Contains(t, out, "1 updated, 1 unchanged", "cells-redacted")
	testkit.Contains(t, w.ann.data("card"), `"4111"`, `"5222"`)
}

func TestReferenceFollowsAMatchedColumn(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.Call(w.Admin(), "contract.set", `{"type":"staff","schema":{"properties":{"boss":{}}},`+
		`"references":[{"path":"data.boss","type":"staff"}]}`)

	w.ann.importText(0, "staff", "name,Boss\nAl,Bo\nBo,", "--match-columns", "--reference", "Boss=name")
	equal(t, w.ann.bosses("staff"), "Al>Bo Bo>")
}

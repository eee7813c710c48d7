package verbs_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestARepeatedFlagGetsAWarning(t *testing.T) {
	alice := newUser(t, testkit.New(t), "alice")
	for flags, warns := range map[string]bool{`--data {"a":1} --data {"b":1}`: true, `--data {} --data {}`: false} {
		out, err := runOn(t, alice, "", strings.Fields("object create --type item "+flags)...)
		if err != nil || strings.Contains(out, "warning: --data is given more than once") != warns {
			t.Errorf("%s: %v\n%s", flags, err, out)
		}
	}
}

func TestModifyFlagsTakePairsAndJSON(t *testing.T) {
	s := testkit.New(t)
	alice := newUser(t, s, "alice")
	for _, row := range []struct{ flags, want string }{
		{`--if data.n>=1 --add data.n=-1 --add data.m=+0.10`, `{"l":["a",7],"m":0.10,"n":0}`},
		{`--add {"data.n":2} --add data.m=1 --set {"l":null}`, `{"m":1,"n":3}`},
		{`--insert data.l=b=c --insert data.l="7" --insert data.l=[1,2]`, `{"l":["a",7,"b=c","7",1,2],"n":1}`},
		{"--remove data.l=7 --add data.`a=b`=1", `{"a=b":1,"l":["a"],"n":1}`},
		{`--add data.n`, "write PATH=VALUE"},
		{`--add data.n=one`, "write a number"},
		{`--add data.n=1 --add data.n=2`, "names a path twice"},
		{`--add data.n␣=␣-1 --insert data.l␣=␣b␣c --insert data.l="␣d"`, `{"l":["a",7,"b c"," d"],"n":0}`},
		{`--insert data.l=[a,b]`, "is not valid JSON"},
		{`--insert data.l="[a,b]"`, `{"l":["a",7,"[a,b]"],"n":1}`},
		{"--insert data.l=\xff", "is not UTF-8"},
		{`--if data.n>5 --if data.n<9 --add data.n=1`, "join the conditions with AND"},
		{`--set {"a":1} --set {"b":1}`, "can be given only once"},
	} {
		id := s.Call(alice, "object.create", `{"type":"item","data":{"l":["a",7],"n":1}}`)["id"].(string)
		args := strings.Fields("object modify " + id + " " + row.flags)
		_, err := runOn(t, alice, "", slicesx.Map(args, strings.NewReplacer("␣", " ").Replace)...)
		got := string(testkit.Do(t, alice, objects.Get.Call, objects.GetInput{ID: urn.ID(id)}).Data)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, row.want) {
			t.Errorf("%s: got %s, want %s", row.flags, got, row.want)
		}
	}
}

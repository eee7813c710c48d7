package verbs_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

func TestAListShowsTheDataThatItIsAbout(t *testing.T) {
	s := testkit.New(t)
	u := newUser(t, s, "ann")
	s.Call(u, "object.create", `{"type":"note","data":{"home":{"city":"Oslo"}}}`)
	for flag, want := range map[string]bool{"--filter=data.home.city='Oslo'": true, "--order=data.home.city": true, "--order=created_at": false} {
		out, err := runOn(t, u, "", "object", "list", "--type", "note", flag)
		header, _, _ := strings.Cut(out, "\n")
		if err != nil || strings.Contains(strings.ToLower(header), "city") != want {
			t.Errorf("%s: got %v and\n%s\nwant a column city: %t", flag, err, out, want)
		}
	}
}

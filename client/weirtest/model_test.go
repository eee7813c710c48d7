package weirtest_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/weir-store/weir/client/weirtest"
	"github.com/weir-store/weir/core/tenancy"
)

func TestStartWithModel(t *testing.T) {
	t.Parallel()

	file := filepath.Join(t.TempDir(), "model.yaml")
	const text = "app: crm\nscopes: {staff: {}}\ntypes:\n" +
		"  note: {rules: {staff: {action: read, unless_member_of: staff}}}\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	s := weirtest.StartWithModel(t, file)
	ann := s.Principal("ann")
	note := s.Root.Object("note", `{}`)
	s.Root.Share(note, s.Root.Scope("team", ann), "read")
	s.CannotRead(note, ann)

	s.Root.Add(s.Scope("crm/staff"), ann, tenancy.Viewer)
	s.CanRead(note, ann)
}

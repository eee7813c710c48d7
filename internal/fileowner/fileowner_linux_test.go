package fileowner

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/tests/skip"
)

var service = User{UID: 61234, GID: 61235}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// serviceDir returns a directory of the service below one that only root can pass.
func serviceDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.Chown(dir, service.UID, service.GID); err != nil {
		skip.Unsupported(t, "root", err)
	}
	return dir
}

func wantOwner(t *testing.T, path string, want int) {
	t.Helper()
	info, err := os.Stat(path)
	must(t, err)
	if got := Of(info).UID; got != want {
		t.Errorf("%s belongs to user %d, want %d", path, got, want)
	}
}

func TestWritesAreThoseOfTheUser(t *testing.T) {
	if has, err := unix.PrctlRetInt(unix.PR_CAPBSET_READ, unix.CAP_DAC_READ_SEARCH, 0, 0, 0); has != 1 {
		skip.Unsupported(t, "CAP_DAC_READ_SEARCH", err)
	}

	for name, run := range map[string]func(func() error) error{"process": service.Run, "thread": service.runOnThread} {
		dir := serviceDir(t)
		link := filepath.Join(dir, "link")
		must(t, os.Symlink(filepath.Join(t.TempDir(), "outside"), link))

		must(t, run(func() error { return os.WriteFile(filepath.Join(dir, "new"), nil, 0o600) }))
		wantOwner(t, filepath.Join(dir, "new"), service.UID)

		if err := run(func() error { return os.WriteFile(link, nil, 0o600) }); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s: a write through a link returned %v, want a permission error", name, err)
		}

		must(t, os.WriteFile(link, nil, 0o600))
		wantOwner(t, link, 0)
	}
}

func TestChownAllStaysInTheDirectory(t *testing.T) {
	dir := serviceDir(t)
	outside := t.TempDir()
	must(t, os.Mkdir(dir+"/state", 0o700))
	for _, path := range []string{dir + "/state/table", outside + "/soft", outside + "/hard"} {
		must(t, os.WriteFile(path, nil, 0o600))
	}
	must(t, os.Symlink(outside, dir+"/folder"))
	must(t, os.Symlink(outside+"/soft", dir+"/state/soft"))
	must(t, os.Link(outside+"/hard", dir+"/state/hard"))

	d := Open(dir, ".")
	defer d.Close()
	must(t, errors.Join(d.ChownAll("state"), d.ChownAll("folder"), d.ChownAll("missing")))

	wantOwner(t, dir+"/state/table", service.UID)
	for _, path := range []string{outside, outside + "/soft", outside + "/hard"} {
		wantOwner(t, path, 0)
	}
}

func TestMarkerNamesTheUser(t *testing.T) {
	for _, row := range []struct {
		name        string
		dir, marker int
		mode        fs.FileMode
		want        bool
	}{
		{"a service's directory", service.UID, service.UID, 0o700, true},
		{"a volume", 0, service.UID, 0o775, true},
		{"root's files in a user's directory", service.UID, 0, 0o700, false},
		{"a copy in root's directory", 0, service.UID, 0o755, false},
		{"a sticky directory", 0, service.UID, 0o777 | fs.ModeSticky, false},
	} {
		dir := serviceDir(t)
		must(t, os.WriteFile(dir+"/marker", nil, 0o600))
		must(t, errors.Join(os.Chown(dir+"/marker", row.marker, 0), os.Chown(dir, row.dir, 0), os.Chmod(dir, row.mode)))

		d := Open(dir, "marker")
		if d != nil {
			d.Close()
		}
		if got := d != nil; got != row.want {
			t.Errorf("%s: Open found another user: %t, want %t", row.name, got, row.want)
		}
	}
}

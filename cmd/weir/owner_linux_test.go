//go:build e2e

package main

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/internal/fileowner"
	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/tests/skip"
)

const serviceUser = 61234

// serviceNode is a development node that runs as another user than the commands of the test.
type serviceNode struct {
	*program
	dir string
}

func newServiceNode(t *testing.T) *serviceNode {
	t.Helper()
	s := &serviceNode{program: newProgram(t)}
	s.dir = filepath.Join(s.home, "data")
	if err := os.Chown(s.home, serviceUser, serviceUser); err != nil {
		skip.Unsupported(t, "root", err)
	}

	s.must(os.Chmod(filepath.Dir(s.home), 0o755))
	return s
}

func (s *serviceNode) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *serviceNode) asService(args ...string) *exec.Cmd {
	c := s.command("", append(args, "--data", s.dir)...)
	c.Path = "/proc/self/exe" // the folder of the test program is closed to other users
	c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: serviceUser, Gid: serviceUser}}
	return c
}

func (s *serviceNode) startService() *dev {
	s.t.Helper()
	address := freeAddresses(s.t, 1)[0]
	n := process.New("dev", "http://"+address, filepath.Join(s.home, "dev.log"))
	startNode(s.t, n, s.asService("dev", "--listen", address))
	return &dev{Node: n, dir: s.dir}
}

// inspect checks that all files in a folder belong to the service, and returns their times and digests.
func (s *serviceNode) inspect(dir, after string) map[string]string {
	s.t.Helper()
	files := map[string]string{}
	s.must(filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		s.must(err)
		if owner := fileowner.Of(info).UID; owner != serviceUser {
			s.t.Errorf("after %s, %s belongs to user %d, want %d", after, path, owner, serviceUser)
		}

		content, _ := os.ReadFile(path) // a folder has none
		files[path] = fmt.Sprintf("%s %x", info.ModTime(), sha256.Sum256(content))
		return nil
	}))
	return files
}

func TestRootLeavesTheFilesToTheService(t *testing.T) {
	t.Parallel()
	s := newServiceNode(t)
	d := s.startService()
	backups := filepath.Join(s.home, "backups")
	s.must(os.Mkdir(backups, 0o700))
	s.must(os.Chown(backups, serviceUser, serviceUser))
	newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t)).ok("backup", "create", backups)
	s.inspect(backups, "backup create")
	s.must(d.Stop())

	before := s.inspect(s.dir, "a start")
	for line, status := range map[string]int{
		"cluster recover": 0, "cluster recover --accept-loss wrong": 2, "compliance run": 0, "audit verify": 0,
	} {
		if r := s.run("", append(strings.Fields(line), "--data", s.dir)...); r.status != status {
			t.Errorf("%s exited with %d, want %d: %s", line, r.status, status, r.err)
		}
		if diff := cmp.Diff(before, s.inspect(s.dir, line)); diff != "" {
			t.Fatalf("%s changed the directory:\n%s", line, diff)
		}
	}

	s.must(s.startDev().Stop())
	s.inspect(s.dir, "a node of root")

	id := s.field("cluster_id", "cluster", "recover", "--data", s.dir)
	s.must(os.Chown(filepath.Join(s.dir, "raft.db"), 0, 0))
	for _, line := range []string{"db compact", "cluster recover --accept-loss " + id, "cluster heal --force"} {
		s.ok(append(strings.Fields(line), "--data", s.dir)...)
		s.inspect(s.dir, line)
	}

	s.dir = filepath.Join(s.home, "restored")
	s.ok("backup", "restore", backups, "--data", s.dir, "--node-id", "dev", "--keyring", "data/keyring", "--revoke-all")
	s.inspect(s.dir, "backup restore")
	s.must(os.Mkdir(filepath.Join(s.dir, "lost+found"), 0o700))
	s.startService()
}

func TestNodeNamesTheFilesOfRoot(t *testing.T) {
	t.Parallel()
	s := newServiceNode(t)
	s.must(s.startService().Stop())

	fix := fmt.Sprintf("chown -R %d:%[1]d %s/", serviceUser, s.dir)
	for _, name := range []string{".", "server.json", "keyring", "raft.db", "state/gen-00000001/MANIFEST"} {
		path := filepath.Join(s.dir, name)
		s.must(os.Chown(path, 0, 0))

		out, _ := s.asService("dev", "--listen", "127.0.0.1:0", "--until-eof").CombinedOutput()
		_, failure, _ := strings.Cut(string(out), "weir: ")
		if !strings.Contains(failure, path+" belongs to user root") || !strings.Contains(failure, fix) {
			t.Errorf("a start with root's %s printed %q, want an error with its owner and %q", name, out, fix)
		}
		s.must(os.Chown(path, serviceUser, serviceUser))
	}

	s.startService() // no damage was recorded
}

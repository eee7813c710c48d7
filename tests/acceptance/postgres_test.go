//go:build e2e

package acceptance_test

import (
	"context"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	osuser "os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/weir-store/weir/internal/process"
)

var withPostgres = flag.Bool("postgres", false,
	"also run the tests with a PostgreSQL server from the Debian package postgresql")

// postgres is a server on the loopback interface that checks passwords and logs every statement. Its user rotator may create
// roles, and has no database and no other privilege.
type postgres struct {
	*process.Node
	bin, dir, port, password string
	// user is nil unless the tests run as root, as which PostgreSQL does not start.
	user *syscall.Credential
}

func startPostgres(t *testing.T) *postgres {
	t.Helper()
	if !*withPostgres {
		t.Skip("needs -postgres")
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb") // the pattern is valid
	if len(found) == 0 {
		t.Fatal("PostgreSQL is missing; install the Debian package postgresql")
	}
	// Other users cannot enter t.TempDir.
	home, err := os.MkdirTemp("/tmp", "weir-postgres-") //nolint:usetesting // see above
	succeeds(t, err)
	t.Cleanup(func() { succeeds(t, os.RemoveAll(home)) })
	p := &postgres{Node: process.New("postgres", "", filepath.Join(t.TempDir(), "log")), bin: filepath.Dir(found[0]), dir: home, password: random()}
	_, p.port, _ = net.SplitHostPort(free(t, 1)[0])
	succeeds(t, os.WriteFile(filepath.Join(home, "password"), []byte(p.password), 0o644))
	if os.Geteuid() == 0 {
		p.user = credentialOf(t, "postgres")
		succeeds(t, os.Chown(home, int(p.user.Uid), int(p.user.Gid)))
	}
	if out, err := p.command("initdb", "-D", "data", "-U", "postgres", "--pwfile", "password", "-A", "scram-sha-256", "--no-sync", "--no-locale").CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	t.Cleanup(func() {
		succeeds(t, p.Signal(syscall.SIGQUIT))
		succeeds(t, p.Wait())
	})
	p.start(t)
	succeeds(t, p.run(t.Context(), "postgres", p.password, "CREATE ROLE rotator LOGIN CREATEROLE PASSWORD 'rotator'"))
	return p
}

func credentialOf(t *testing.T, name string) *syscall.Credential {
	t.Helper()
	u, err := osuser.Lookup(name)
	succeeds(t, err)
	uid, err := strconv.ParseUint(u.Uid, 10, 32)
	succeeds(t, err)
	gid, err := strconv.ParseUint(u.Gid, 10, 32)
	succeeds(t, err)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
}

func (p *postgres) command(program string, args ...string) *exec.Cmd {
	c := exec.Command(filepath.Join(p.bin, program), args...)
	c.Dir, c.Env, c.SysProcAttr = p.dir, []string{}, &syscall.SysProcAttr{Credential: p.user}
	return c
}

// start waits until the server accepts logins. After a kill it exits as long as processes of the previous one are left.
func (p *postgres) start(t *testing.T) {
	t.Helper()
	launch := func() {
		succeeds(t, p.Start(p.command("postgres", "-D", "data", "-h", "127.0.0.1", "-p", p.port, "-k", "", "-c", "log_statement=all",
			"-c", "shared_buffers=1MB", "-c", "dynamic_shared_memory_type=mmap", "-c", "fsync=off")))
	}
	launch()
	settle(t, func() string {
		select {
		case <-p.Exited():
			launch()
		default:
		}
		if err := p.run(t.Context(), "postgres", p.password, "SELECT 1"); err != nil {
			return err.Error() + "\n" + p.Tail()
		}
		return ""
	})
}

// environment returns the variables with which psql logs in.
func (p *postgres) environment(role, password string) []string {
	return []string{"PGHOST=127.0.0.1", "PGPORT=" + p.port, "PGUSER=" + role, "PGPASSWORD=" + password}
}

// run logs in and runs statements.
func (p *postgres) run(ctx context.Context, role, password, statements string) error {
	c := exec.CommandContext(ctx, filepath.Join(p.bin, "psql"), "-Xwq", "-d", "postgres", "-v", "ON_ERROR_STOP=1")
	c.Env, c.Stdin = p.environment(role, password), strings.NewReader(statements)
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("psql as %s: %w: %s", role, err, out)
	}
	return nil
}

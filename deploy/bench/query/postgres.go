package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/internal/sleep"
)

// settings suit a server whose data fit into memory.
var settings = []string{
	"shared_buffers=3GB", "effective_cache_size=8GB", "work_mem=128MB", "maintenance_work_mem=1GB", "random_page_cost=1.1", "jit=off",
	"wal_level=minimal", "max_wal_senders=0", "max_wal_size=8GB",
}

// postgres is a private server on the loopback interface.
type postgres struct {
	*process.Node
	bin, dir, port, password string
	// user is nil unless this program runs as root, as which PostgreSQL does not start.
	user *syscall.Credential
}

// startPostgres starts the server in a folder, which it initializes if necessary.
func startPostgres(ctx context.Context, dir string, port int, password string) (*postgres, error) {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb") // the pattern is valid
	if len(found) == 0 {
		return nil, errors.New("PostgreSQL is missing; install the Debian package postgresql")
	}
	p := &postgres{Node: process.New("postgres", "", dir+".log"), bin: filepath.Dir(found[len(found)-1]), dir: dir, port: strconv.Itoa(port), password: password}
	if err := p.initialize(); err != nil {
		return nil, err
	}
	args := []string{"-D", "data", "-h", "127.0.0.1", "-p", p.port, "-k", ""}
	for _, s := range settings {
		args = append(args, "-c", s)
	}
	if err := p.Start(p.server("postgres", args...)); err != nil {
		return nil, err
	}
	for end := time.Now().Add(time.Minute); ; {
		_, err := p.sql(ctx, "", "SELECT 1")
		if err == nil {
			return p, nil
		}
		if time.Now().After(end) || !sleep.For(ctx, 100*time.Millisecond) {
			return nil, errors.Join(err, p.stop())
		}
	}
}

func (p *postgres) initialize() error {
	if err := os.MkdirAll(p.dir, 0o700); err != nil {
		return err
	}
	if os.Geteuid() == 0 {
		u, err := user.Lookup("postgres")
		if err != nil {
			return err
		}
		uid, err1 := strconv.ParseUint(u.Uid, 10, 31)
		gid, err2 := strconv.ParseUint(u.Gid, 10, 31)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		p.user = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		if err := os.Chown(p.dir, int(uid), int(gid)); err != nil {
			return err
		}
	}
	if _, err := os.Stat(filepath.Join(p.dir, "data")); err == nil {
		return nil
	}
	if err := os.WriteFile(filepath.Join(p.dir, "password"), []byte(p.password), 0o644); err != nil { // the folder is private
		return err
	}
	_, err := output(p.server("initdb", "-D", "data", "-U", "postgres", "--pwfile", "password", "-A", "scram-sha-256", "--no-sync", "--no-locale", "-E", "UTF8"))
	return err
}

func (p *postgres) stop() error { return errors.Join(p.Signal(syscall.SIGINT), p.Wait()) }

// server returns a command that runs as the owner of the data.
func (p *postgres) server(program string, args ...string) *exec.Cmd {
	c := exec.Command(filepath.Join(p.bin, program), args...)
	c.Dir, c.Env, c.SysProcAttr = p.dir, []string{}, &syscall.SysProcAttr{Credential: p.user}
	return c
}

// client returns a command that logs in. The options are settings of its session.
func (p *postgres) client(ctx context.Context, options string, in io.Reader, program string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, filepath.Join(p.bin, program), args...)
	c.Env = []string{"PGHOST=127.0.0.1", "PGPORT=" + p.port, "PGDATABASE=postgres", "PGUSER=postgres", "PGPASSWORD=" + p.password, "PGOPTIONS=" + options}
	c.Stdin = in
	return c
}

// sql runs statements, and returns a line for each row, with | between the columns.
func (p *postgres) sql(ctx context.Context, options, statements string) (string, error) {
	return output(p.client(ctx, options, strings.NewReader(statements), "psql", "-XwqAt", "-v", "ON_ERROR_STOP=1"))
}

func output(c *exec.Cmd) (string, error) {
	var problems bytes.Buffer
	c.Stderr = &problems
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", filepath.Base(c.Path), err, problems.Bytes())
	}
	return string(out), nil
}

// repeat runs a prepared statement in a loop on one connection.
func (p *postgres) repeat(ctx context.Context, options, statement string, seconds int) (l latencies, err error) {
	dir, err := os.MkdirTemp("", "pgbench")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	c := p.client(ctx, options, strings.NewReader(statement), "pgbench", "-n", "-M", "prepared", "-f", "-", "-T", strconv.Itoa(seconds), "-l", "--log-prefix", dir+"/log")
	if _, err := output(c); err != nil {
		return nil, err
	}
	log, err := os.ReadFile(fmt.Sprint(dir, "/log.", c.Process.Pid))
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(log)) {
		var client, number, microseconds float64
		if _, err := fmt.Sscan(line, &client, &number, &microseconds); err != nil {
			return nil, fmt.Errorf("log of pgbench: %w", err)
		}
		l = append(l, microseconds/1000)
	}
	if len(l) == 0 {
		return nil, errors.New("pgbench completed no statement")
	}
	return l[min(len(l)-1, 1):], nil // the first one prepares and plans
}

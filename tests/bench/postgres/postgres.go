// Package postgres runs psql and pgbench against a server that cluster.sh has started. The password is in the environment.
package postgres

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Session is a database with the settings of a connection to it.
type Session struct {
	URL string
	// Options is the value of PGOPTIONS, such as "-c role=app".
	Options string
}

// Command returns a command that connects to the database and reads its standard input from in.
func (s Session) Command(ctx context.Context, in io.Reader, program string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, program, append(args, s.URL)...)
	c.Env = append(os.Environ(), "PGOPTIONS="+s.Options)
	c.Stdin, c.Stderr = in, os.Stderr
	return c
}

// SQL runs statements with further arguments of psql. It returns a line for each row, with | between the columns.
func (s Session) SQL(ctx context.Context, statements string, args ...string) (string, error) {
	out, err := s.Command(ctx, strings.NewReader(statements), "psql", append(args, "-XwqAt", "-v", "ON_ERROR_STOP=1")...).Output()
	if err != nil {
		return "", fmt.Errorf("psql: %w", err)
	}
	return strings.TrimSpace(string(out)), nil
}

// Bench returns a command of pgbench that repeats a script with prepared statements, and logs each transaction in the folder logs.
func (s Session) Bench(ctx context.Context, script, logs string, args ...string) *exec.Cmd {
	return s.Command(ctx, strings.NewReader(script), "pgbench", append(args, "-n", "-M", "prepared", "-f", "-", "-l", "--log-prefix", logs+"/log")...)
}

// Transactions calls fn for the transactions in the logs of Bench, except the first of each client. Each begins when the previous one of
// its client has ended. Only these ends are reliable: pgbench logs a latency of zero if the response arrives before it waits, as happens
// when the server runs on the same core.
func Transactions(logs string, fn func(client int64, began, ended time.Time)) error {
	files, err := os.ReadDir(logs)
	if err != nil {
		return err
	}
	lastEnd := map[int64]time.Time{}
	for _, f := range files {
		text, err := os.ReadFile(filepath.Join(logs, f.Name()))
		if err != nil {
			return err
		}
		for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
			var client, number, latency, script, seconds, microseconds int64
			if _, err := fmt.Sscan(string(line), &client, &number, &latency, &script, &seconds, &microseconds); err != nil {
				return fmt.Errorf("log line %q: %w", line, err)
			}
			ended := time.Unix(seconds, microseconds*1000)
			if began, ok := lastEnd[client]; ok {
				fn(client, began, ended)
			}
			lastEnd[client] = ended
		}
	}
	return nil
}

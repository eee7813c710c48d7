package raftlog

import (
	"bufio"
	"bytes"
	"errors"
	"flag"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// kills is the number of processes that are killed while they write: 25 in each run of the tests,
// 2,000 and more manually.
var kills = flag.Int("kills", 25, "processes to kill while they write a log")

const (
	childDir  = "WEIR_RAFTLOG_CHILD_DIR"
	childSeed = "WEIR_RAFTLOG_CHILD_SEED"
)

// TestChild is the process that TestKilledWhileWriting kills. It writes a byte for
// each write that was acknowledged.
func TestChild(t *testing.T) {
	dir := os.Getenv(childDir)
	if dir == "" {
		t.Skip("it runs as a child process only")
	}
	seed, err := strconv.ParseUint(os.Getenv(childSeed), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	b, err := openBolt(dir)
	if err != nil {
		t.Fatal(err)
	}
	m, r := modelOf(t, b), rand.New(rand.NewPCG(seed, 0))
	for {
		if write := m.step(r); write != nil {
			err = write(b)
		} else if err = b.Close(); err == nil {
			b, err = openBolt(dir)
		}
		if err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stderr.Write([]byte{1}); err != nil {
			t.Fatal(err)
		}
	}
}

func modelOf(t *testing.T, b *bolt) *model {
	t.Helper()
	m := newModel()
	h := b.now()
	for key, value := range h.stable {
		m.stable[key] = string(value)
	}
	m.term, _ = b.GetUint64([]byte("CurrentTerm"))
	for _, s := range h.entries {
		for i := s.first; i <= s.last; i++ {
			var l raft.Log
			if err := b.GetLog(i, &l); err != nil {
				t.Fatal(err)
			}
			m.terms[i], m.kept = l.Term, m.kept.add(i)
		}
	}
	return m
}

// A process is killed at any moment, even while it opens or closes the log. Everything that it
// acknowledged is there, and nothing is reported as damage.
func TestKilledWhileWriting(t *testing.T) {
	t.Parallel()
	dir, m := t.TempDir(), newModel()
	moments := rand.New(rand.NewPCG(5, 6))
	for seed := range uint64(*kills) {
		acknowledged := killed(t, dir, seed, time.Duration(moments.IntN(10_000))*time.Microsecond)
		r := rand.New(rand.NewPCG(seed, 0))
		for range acknowledged {
			m.step(r)
		}
		pending := m.clone()
		pending.step(r)

		crashed := t.TempDir() // the next process opens the file as it was left
		if err := os.CopyFS(crashed, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		b, err := openBolt(crashed)
		if err != nil {
			t.Fatalf("kill %d after %d writes: %v", seed, acknowledged, err)
		}
		before, after := m.compare(b), pending.compare(b)
		if before != nil && after != nil {
			t.Fatalf("kill %d after %d writes: %v; with the write that was under way: %v", seed, acknowledged, before, after)
		}
		if before != nil {
			m = pending
		}
		if err := errors.Join(b.Close(), os.RemoveAll(crashed)); err != nil {
			t.Fatal(err)
		}
	}
}

// killed runs a process that writes, kills it a while after its first write, and
// returns how many writes were acknowledged.
func killed(t *testing.T, dir string, seed uint64, after time.Duration) int {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	child := exec.Command(program, "-test.run=^TestChild$")
	child.Env = append(os.Environ(), childDir+"="+dir, childSeed+"="+strconv.FormatUint(seed, 10))
	var report bytes.Buffer
	child.Stdout = &report
	output, err := child.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	writes := bufio.NewReader(output)
	if _, err := writes.Peek(1); err != nil {
		t.Error("the process ended by itself: ", err)
	}
	<-time.After(after)
	if err := child.Process.Kill(); err != nil {
		t.Error(err)
	}
	all, err := io.ReadAll(writes)
	if err != nil {
		t.Error(err)
	}
	err = child.Wait()
	if child.ProcessState.Exited() {
		t.Fatalf("the process ended by itself: %v\n%s", err, &report)
	}
	return len(all)
}

package nemesis

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// withFailpoints activates failpoints for the duration of the fault.
func (s *injector) withFailpoints(ctx context.Context, rules map[int]string) error {
	var nodes []int
	for i := range s.Nodes() {
		if rules[i] == "" {
			continue
		}
		if err := s.Means().Rules(i, rules[i]); err != nil {
			return err
		}
		nodes = append(nodes, i)
	}
	s.started(ctx, nodes...)
	s.last(ctx)
	for _, i := range nodes {
		if err := s.Means().Rules(i, ""); err != nil {
			return err
		}
	}
	return nil
}

func slowDisk(ctx context.Context, s *injector) error {
	i := s.randomNode()
	return s.withFailpoints(ctx, map[int]string{i: fmt.Sprintf("log.store=sleep(%s)", s.randomDuration(50*ms, 1000*ms))})
}

func diskErrors(ctx context.Context, s *injector) error {
	i := s.randomNode()
	if err := s.withFailpoints(ctx, map[int]string{i: "log.store=error(input/output error)"}); err != nil {
		return err
	}
	// The node may have exited or not. A restart stands for a replaced disk.
	if err := s.kill(i); err != nil {
		return err
	}
	return s.start(i)
}

func diskFull(ctx context.Context, s *injector) error {
	i := s.randomNode()
	if err := s.Means().Fill(i); err != nil {
		return err
	}
	s.started(ctx, i)
	s.last(ctx)
	if err := s.Means().Free(i); err != nil {
		return err
	}
	select {
	case <-s.Gone(i):
		return s.start(i)
	default:
		return nil
	}
}

func clockStep(ctx context.Context, s *injector) error {
	rules := map[int]string{}
	for i := range s.Nodes() {
		rules[i] = "clock=" + s.randomDuration(-time.Hour, time.Hour).String()
	}
	return s.withFailpoints(ctx, rules)
}

func clockStrobe(ctx context.Context, s *injector) error {
	i := s.randomNode()
	steps := [2]time.Duration{200 * ms, -200 * ms}
	err := s.alternate(ctx, i, func(phase int) error { return s.Means().Rules(i, "clock="+steps[phase].String()) })
	return errors.Join(err, s.Means().Rules(i, ""))
}

// maxTorn is the maximum number of bytes removed from the end of a file.
const maxTorn = 64 << 10

// tornTail kills a node and damages the ends of files whose content is undefined after a crash:
// logs of the memtable, which are never read, temporary files of transfers, and the unused end of
// append-only logs.
func tornTail(ctx context.Context, s *injector) error {
	i := s.randomNode()
	if err := s.kill(i); err != nil {
		return err
	}
	s.started(ctx, i)
	err := filepath.WalkDir(s.Means().Data(i), func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() || !isUnsynced(d.Name()) {
			return err
		}
		if strings.HasSuffix(path, segmentEnd) {
			return s.appendNoise(path)
		}
		return s.tearFile(path)
	})
	if err != nil {
		return err
	}
	s.last(ctx)
	return s.start(i)
}

// isUnsynced reports whether a crash may lose the content of a file.
func isUnsynced(name string) bool {
	return strings.HasSuffix(name, ".mem") || strings.HasSuffix(name, ".tmp") || strings.HasSuffix(name, segmentEnd)
}

// segmentEnd is the suffix of append-only log files.
const segmentEnd = ".wal"

// appendNoise writes random bytes after the last entry of a log file, like a crash during a write.
func (s *injector) appendNoise(path string) error {
	b, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	end := (len(bytes.TrimRight(b, "\x00")) + 7) / 8 * 8 // entries are aligned to eight bytes
	if end == len(b) {
		return nil
	}
	for k := range b[end:min(len(b), end+1+s.random.IntN(maxTorn))] {
		b[end+k] = byte(s.random.Uint32())
	}
	return os.WriteFile(path, b, 0o600)
}

// tearFile truncates a file or overwrites its end with random bytes.
func (s *injector) tearFile(path string) error {
	info, err := os.Stat(path)
	if err != nil || info.Size() == 0 {
		return err
	}
	lost := 1 + s.random.Int64N(min(maxTorn, info.Size()))
	if s.random.IntN(2) == 0 {
		return os.Truncate(path, info.Size()-lost)
	}
	noise := make([]byte, lost)
	for k := range noise {
		noise[k] = byte(s.random.Uint32())
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(noise, info.Size()-lost)
	return errors.Join(err, f.Close())
}

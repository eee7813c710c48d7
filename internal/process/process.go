// Package process runs Weir nodes as processes of this machine: it starts and stops them, keeps
// their logs, and waits until they are ready.
package process

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

// stopTimeout is longer than the default --shutdown-grace of weir serve.
const stopTimeout = 30 * time.Second

// Node is a node that runs as a process, and can be started again after it has exited.
type Node struct {
	// Name identifies the node in errors.
	Name string
	// URL is the base URL of the API.
	URL string
	// Log is the file to which the output of all runs is appended.
	Log string
	// Transport connects to URL; the default one if nil.
	Transport http.RoundTripper

	mu     sync.Mutex // guards the rest
	cmd    *exec.Cmd  // nil before the first start
	exited chan struct{}
	err    error // how the process exited; set before exited is closed
}

// New returns a node that is not running yet.
func New(name, url, log string) *Node { return &Node{Name: name, URL: url, Log: log} }

// Start runs a command as the node.
func (n *Node) Start(cmd *exec.Cmd) error { return n.StartWith(cmd, cmd.Start) }

// StartWith runs a command as the node by calling start, which can start it in another
// namespace, for example.
func (n *Node) StartWith(cmd *exec.Cmd, start func() error) error {
	log, err := os.OpenFile(n.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	cmd.Stdout, cmd.Stderr = log, log
	if err := errors.Join(start(), log.Close()); err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	exited := make(chan struct{})
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cmd, n.exited, n.err = cmd, exited, nil
	go func() {
		err := cmd.Wait()
		n.mu.Lock()
		defer n.mu.Unlock()
		n.err = err
		close(exited)
	}()
	return nil
}

// PID returns the ID of the process of the last start.
func (n *Node) PID() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.cmd.Process.Pid
}

// Exited returns a channel that is closed when the process of the last start has exited. It is nil
// before the first start.
func (n *Node) Exited() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.exited
}

// Signal sends a signal to the process. It does nothing if the process is not running.
func (n *Node) Signal(signal os.Signal) error {
	n.mu.Lock()
	cmd := n.cmd
	n.mu.Unlock()
	if cmd == nil {
		return nil
	}
	if err := cmd.Process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("signal %s: %w", n.Name, err)
	}
	return nil
}

// Wait waits until the process has exited, and returns an error unless its status was 0.
func (n *Node) Wait() error {
	exited := n.Exited()
	if exited == nil {
		return nil
	}
	<-exited
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.err
}

// Kill ends the process with SIGKILL and waits until it has exited.
func (n *Node) Kill() error {
	if err := n.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	_ = n.Wait() // the error is the signal
	return nil
}

// Stop asks the process to exit, and returns an error unless its status was 0. A process that
// does not exit in time is killed.
func (n *Node) Stop() error {
	if err := n.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	late := time.AfterFunc(stopTimeout, func() { _ = n.Signal(syscall.SIGKILL) }) // Wait reports the signal
	defer late.Stop()
	return n.Wait()
}

// Ready waits until the node is ready. It returns an error if the process exits or the context
// ends before.
func (n *Node) Ready(ctx context.Context) error {
	if err := AwaitReady(ctx, n.Transport, n.URL, n.Exited()); err != nil {
		return fmt.Errorf("%s: %w", n.Name, err)
	}
	return nil
}

// Tail returns the end of the log.
func (n *Node) Tail() string {
	const size = 4096
	log, err := os.Open(n.Log)
	if err != nil {
		return err.Error()
	}
	if info, err := log.Stat(); err == nil && info.Size() > size {
		_, _ = log.Seek(-size, io.SeekEnd) // otherwise the text is longer
	}
	text, err := io.ReadAll(log)
	if err := errors.Join(err, log.Close()); err != nil {
		return err.Error()
	}
	return string(text)
}

// Token returns a new token for WEIR_ROOT_KEY or WEIR_HOST_KEY.
func Token() string {
	var b [16 + 32]byte
	_, _ = rand.Read(b[:])                      // never fails: see crypto/rand
	b[6], b[8] = b[6]&0x0F|0x40, b[8]&0x3F|0x80 // the id is a UUID of version 4
	return "weir_" + hex.EncodeToString(b[:16]) + "_" + base64.RawURLEncoding.EncodeToString(b[16:])
}

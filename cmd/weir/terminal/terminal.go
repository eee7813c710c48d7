// Package terminal reads the answers of a user.
package terminal

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// ErrCancelled is returned if the user interrupts or declines a question.
var ErrCancelled = errors.New("cancelled; nothing was changed")

// Is reports whether an input or output is a terminal.
func Is(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// Typed reports whether a user typed the command at a prompt. The commands of a script inherit the
// terminal, but only an interactive shell makes a command the leader of the foreground process group.
func Typed(c *cobra.Command) bool {
	if !Is(c.InOrStdin()) || !Is(c.ErrOrStderr()) {
		return false
	}
	leader, err := unix.IoctlGetInt(unix.Stdin, unix.TIOCGPGRP)
	return err == nil && leader == os.Getpid()
}

// Ask prints a question and returns the next line of the standard input, with its end.
func Ask(c *cobra.Command, question string) ([]byte, error) {
	c.PrintErr(question)
	return await(c.Context(), func() ([]byte, error) {
		var line []byte
		for b := []byte{0}; b[0] != '\n'; line = append(line, b[0]) { // a buffer would consume the next answer
			if _, err := io.ReadFull(c.InOrStdin(), b); err != nil {
				return line, err
			}
		}
		return line, nil
	})
}

// Confirm asks a question, and returns ErrCancelled unless the answer is yes.
func Confirm(c *cobra.Command, question string) error {
	answer, err := Ask(c, question+" [y/N] ")
	if text := strings.ToLower(strings.TrimSpace(string(answer))); err == nil && text != "y" && text != "yes" {
		return ErrCancelled
	}
	return err
}

// AskSecret is like Ask, but a terminal does not show what the user types.
func AskSecret(c *cobra.Command, question string) ([]byte, error) {
	if !Is(c.InOrStdin()) {
		return Ask(c, question)
	}
	state, err := term.GetState(unix.Stdin)
	if err != nil {
		return nil, err
	}
	c.PrintErr(question)
	line, err := await(c.Context(), func() ([]byte, error) { return term.ReadPassword(unix.Stdin) })
	c.PrintErrln()
	return line, errors.Join(err, term.Restore(unix.Stdin, state)) // an interrupted read leaves the echo off
}

// await returns the result of a read, unless the context ends first. The end of the input ends a line.
func await(ctx context.Context, read func() ([]byte, error)) ([]byte, error) {
	var line []byte
	done := make(chan error, 1)
	go func() {
		var err error
		line, err = read()
		done <- err
	}()
	select {
	case <-ctx.Done():
		return nil, ErrCancelled
	case err := <-done:
		if errors.Is(err, io.EOF) {
			return line, nil
		}
		return line, err
	}
}

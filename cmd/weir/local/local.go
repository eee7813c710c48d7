// Package local reads and writes the user's files for commands that transfer them.
package local

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/internal/atomicfile"
)

// Scratch returns a temporary file without a name, which disappears even if the process is killed.
func Scratch(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, ".weir-*")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// Open opens a file so that it can be read repeatedly. It copies pipes, and stdin for the path -, into a temporary file.
func Open(path string, stdin io.Reader) (*os.File, error) {
	stream := stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		info, err := f.Stat()
		if err == nil && info.Mode().IsRegular() && info.Size() > 0 { // files in /proc have content despite the size 0
			return f, nil
		}
		defer func() { _ = f.Close() }() // it was only read
		if err != nil || info.IsDir() {
			return nil, cmp.Or(err, errors.New("it is a directory"))
		}
		stream = f
	}
	f, err := Scratch("")
	if err != nil {
		return nil, err
	}
	if _, err := io.Copy(f, stream); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// Steady is a file whose last bytes can be read only if it has not changed since it was opened.
type Steady struct {
	fs.FileInfo
	file *os.File
}

// OpenSteady is Open for a Steady.
func OpenSteady(path string, stdin io.Reader) (*Steady, error) {
	f, err := Open(path, stdin)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &Steady{info, f}, nil
}

// ReadAt implements io.ReaderAt.
func (s *Steady) ReadAt(p []byte, offset int64) (int, error) {
	n, err := s.file.ReadAt(p, offset)
	if err != nil || offset+int64(n) >= s.Size() {
		if now, err := s.file.Stat(); err != nil || now.Size() != s.Size() || !now.ModTime().Equal(s.ModTime()) {
			return 0, cmp.Or(err, errors.New("the file has changed meanwhile; upload it again, or upload a copy"))
		}
	}
	return n, err
}

// Close implements io.Closer.
func (s *Steady) Close() error { return s.file.Close() }

// Save calls content with the place that the flag --to selects. In a folder it creates the file name, which must be one element of a path.
func Save(ctx context.Context, stdout io.Writer, to, name string, content func(context.Context, io.Writer) error) error {
	if to == "-" {
		return content(ctx, stdout)
	}
	var err error
	switch info, missing := os.Stat(to); {
	case missing != nil:
		err = Replace(ctx, to, content)
	case info.IsDir():
		to = filepath.Join(to, name)
		err = create(ctx, to, content)
	case info.Mode().IsRegular():
		if to, err = filepath.EvalSymlinks(to); err == nil {
			err = Replace(ctx, to, content)
		}
	default: // a device or a named pipe
		var f *os.File
		if f, err = os.OpenFile(to, os.O_WRONLY, 0); err == nil {
			err = cmp.Or(content(ctx, f), f.Close())
		}
	}
	if errors.Is(err, fs.ErrExist) {
		return &failure.UsageError{Key: output.Clean(to), Problem: "exists already", Fix: "to replace it, name it with --to"}
	}
	return Unwritable(to, err)
}

// SaveText writes a text that is not secret to the place that the flag --to selects. A file keeps its permissions.
func SaveText(ctx context.Context, stdout io.Writer, to string, text []byte) error {
	info, missing := os.Stat(to)
	switch {
	case to == "-":
		_, err := stdout.Write(text)
		return err
	case to == "" || (missing == nil && info.IsDir()):
		return &failure.UsageError{Key: "--to", Problem: "must name a file", Fix: "for the standard output, omit it"}
	case missing != nil:
		return Unwritable(to, atomicfile.Write(to, text, 0o644))
	case !info.Mode().IsRegular():
		return Save(ctx, stdout, to, "", func(_ context.Context, w io.Writer) error {
			_, err := w.Write(text)
			return err
		})
	}

	target, err := filepath.EvalSymlinks(to)
	if err != nil {
		return err
	}

	return Unwritable(to, atomicfile.Write(target, text, info.Mode().Perm()))
}

// Replace writes a file that only its owner can read, and that gets its name only if content succeeds.
func Replace(ctx context.Context, path string, content func(context.Context, io.Writer) error) error {
	ctx, stop := UntilHangup(ctx)
	defer stop()
	return atomicfile.WriteFrom(path, 0o600, func(w io.Writer) error { return content(ctx, w) })
}

// create is Replace for a new file. It returns fs.ErrExist if the name is taken.
func create(ctx context.Context, path string, content func(context.Context, io.Writer) error) error {
	switch _, err := os.Lstat(path); {
	case err == nil:
		return fs.ErrExist
	case errors.Is(err, syscall.ENAMETOOLONG):
		return &failure.UsageError{Key: "KEY", Problem: "ends in a name that is too long for this file system", Fix: "choose another with --to"}
	}
	ctx, stop := UntilHangup(ctx)
	defer stop()
	return atomicfile.Create(path, 0o600, func(w io.Writer) error { return content(ctx, w) })
}

// UntilHangup returns a context that ends when the terminal is closed, which would otherwise leave temporary files. Under nohup it does not.
func UntilHangup(ctx context.Context) (context.Context, context.CancelFunc) {
	if signal.Ignored(syscall.SIGHUP) {
		return ctx, func() {}
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}

// Unwritable returns a usage error if err is the failure to open a file, and otherwise err.
func Unwritable(path string, err error) error {
	if file, ok := errors.AsType[*fs.PathError](err); ok && file.Op == "open" {
		return &failure.UsageError{Key: output.Clean(path), Problem: "can't be written: " + file.Err.Error(), Fix: "name a file in a folder that you can write to"}
	}
	return err
}

// Counting returns a writer that calls report with the number of bytes written so far.
func Counting(w io.Writer, report func(written int64)) io.Writer {
	return &counter{to: w, report: report}
}

type counter struct {
	to      io.Writer
	report  func(int64)
	written int64
}

func (c *counter) Write(p []byte) (int, error) {
	n, err := c.to.Write(p)
	c.written += int64(n)
	c.report(c.written)
	return n, err
}

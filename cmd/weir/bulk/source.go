package bulk

import (
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/datafile"
)

// sourceFile is a file that an import reads. Its reads fail once the command is interrupted.
type sourceFile struct {
	path    string
	file    *os.File
	info    os.FileInfo
	command *cobra.Command
}

// openSource opens a file, or the standard input for "-".
func openSource(c *cobra.Command, path string) (*sourceFile, error) {
	file, err := local.Open(path, c.InOrStdin())
	if err != nil {
		problem := "can't be read: " + err.Error()
		return nil, &failure.UsageError{Key: path, Problem: problem, Fix: "name a CSV, XLSX or JSON file"}
	}
	s := &sourceFile{path: path, file: file, command: c}
	if s.info, err = file.Stat(); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *sourceFile) close() { _ = s.file.Close() } // it was only read

// ReadAt implements io.ReaderAt.
func (s *sourceFile) ReadAt(b []byte, offset int64) (int, error) {
	if err := s.command.Context().Err(); err != nil {
		return 0, err
	}
	return s.file.ReadAt(b, offset)
}

// checkReport returns an error if the report would overwrite the file.
func (s *sourceFile) checkReport(path string) error {
	if report, err := os.Stat(path); err == nil && os.SameFile(report, s.info) {
		return &failure.UsageError{Key: "--report", Problem: "is the file to import", Fix: "name another file"}
	}
	return nil
}

// scan parses the whole file.
func (s *sourceFile) scan(options datafile.Options) (*datafile.File, error) {
	file, err := datafile.Scan(io.NewSectionReader(s, 0, s.info.Size()), options)
	if interrupted := s.command.Context().Err(); interrupted != nil {
		return nil, interrupted
	}
	if err != nil {
		return nil, &failure.UsageError{Key: s.path, Problem: output.Clean(err.Error())}
	}
	return file, nil
}

// readAsText gives all columns of a table that are not skipped the kind text.
func readAsText(file *datafile.File) {
	for _, c := range file.Columns {
		if c.Kind != datafile.Skip {
			c.Kind = datafile.Text
		}
	}
}

func hasColumn(file *datafile.File, name string) bool {
	return slices.ContainsFunc(file.Columns, func(c *datafile.Column) bool { return c.Name == name })
}

// cellText returns a value as a cell would spell it, without the spaces around it. It is empty for null.
func cellText(v canon.Value) string {
	switch v.Kind {
	case canon.Bool:
		return strconv.FormatBool(v.Bool)
	case canon.Array, canon.Object:
		return string(v.Append(nil))
	case canon.Null, canon.Number, canon.String:
	}
	return strings.TrimSpace(v.Text)
}

package bulk

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
)

// reportFile is the file of --report. An earlier report may be the only link between former and new IDs, so the new one
// is written beside it, and takes its place only if no ID is lost by a failure or a dry run.
type reportFile struct {
	reportWriter
	command *cobra.Command
	file    *os.File
	// earlierPath is empty if no earlier file needs protection.
	earlierPath string
	// earlier are its lines with an ID; nil if it is not a report.
	earlier []outcome
	// replaced reports for each of their pairs whether a new line has it too.
	replaced map[idPair]bool
	hasIDs   bool
}

// openReport starts a report. Without a path, it discards the lines.
func openReport(c *cobra.Command, path string) (*reportFile, error) {
	r := &reportFile{command: c, replaced: map[idPair]bool{}}
	if path == "" {
		return r, nil
	}

	var err error
	if r.readEarlier(path) {
		r.file, err = r.createBeside(path)
	} else {
		r.file, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	}

	if err != nil {
		return nil, err
	}

	r.reportWriter, err = newReportWriter(r.file, path, objectColumns)

	return r, err
}

// readEarlier reports whether a path has a file that must not be lost.
func (r *reportFile) readEarlier(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 || isOutput(info) {
		return false
	}

	absolute, _ := filepath.Abs(path) // "-" is not the standard input here
	err := readReport(r.command, absolute, func(line outcome) error {
		if line.ID != "" {
			r.earlier = append(r.earlier, line)
			r.replaced[pairOf(line)] = false
		}

		return nil
	})
	if err != nil {
		r.earlier = nil
	}

	return err != nil || r.earlier != nil
}

// isOutput reports whether a file is the one to which the shell has redirected /dev/stdout or /dev/stderr.
func isOutput(info os.FileInfo) bool {
	for _, stream := range []*os.File{os.Stdout, os.Stderr} {
		if other, err := stream.Stat(); err == nil && os.SameFile(info, other) {
			return true
		}
	}

	return false
}

// idPair is the link that a line records.
type idPair struct{ formerID, id string }

func pairOf(line outcome) idPair { return idPair{line.FormerID, line.ID} }

func (r *reportFile) createBeside(path string) (_ *os.File, err error) {
	if r.earlierPath, err = filepath.EvalSymlinks(path); err != nil {
		return nil, err
	}

	dir, name := filepath.Split(r.earlierPath)
	extension := filepath.Ext(name)

	return os.CreateTemp(filepath.Join(dir, "."), strings.TrimSuffix(name, extension)+".*"+extension)
}

func (r *reportFile) add(line outcome) error {
	if r.file == nil {
		return nil
	}

	if line.ID != "" {
		r.hasIDs = true
		if _, isEarlier := r.replaced[pairOf(line)]; isEarlier {
			r.replaced[pairOf(line)] = true
		}
	}

	return r.write(line)
}

// close completes the report. It returns the path of the new file if that has not replaced the earlier one.
func (r *reportFile) close(isDryRun, hasFailed bool) (beside string, err error) {
	if r.file == nil {
		return "", nil
	}

	keepsEarlier := isDryRun || (hasFailed && (!r.hasIDs || r.earlier == nil))
	for _, line := range r.earlier {
		if hasFailed && !keepsEarlier && !r.replaced[pairOf(line)] && err == nil {
			err = r.write(line)
		}
	}

	if r.earlierPath == "" {
		return "", errors.Join(r.flush(), r.file.Close())
	}

	if err = errors.Join(err, r.flush(), r.file.Sync(), r.file.Close()); err != nil || keepsEarlier {
		return r.file.Name(), err
	}

	if info, err := os.Stat(r.earlierPath); err == nil {
		_ = os.Chmod(r.file.Name(), info.Mode().Perm()) // otherwise only its owner can read it
	}

	if err := os.Rename(r.file.Name(), r.earlierPath); err != nil {
		return r.file.Name(), err
	}

	return "", nil
}

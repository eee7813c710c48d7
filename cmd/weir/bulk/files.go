package bulk

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/client/files"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/urn"
)

// pathOf returns the place of a file in the folder of --files. The ID comes from a package or a server, and must not lead out of it.
func pathOf(dir string, id urn.ID) (string, error) {
	if !urn.IsValid(id, urn.PrefixObject) {
		return "", fmt.Errorf("%.60q is not the ID of a file; export the package again", id)
	}
	return filepath.Join(dir, string(id)), nil
}

// copyFiles saves the files of an object, and writes a line for each.
func (e *export) copyFiles(ctx context.Context, w versionWriter, parent urn.ID) error {
	if e.files == "" || parent == "" {
		return nil
	}
	runner := remote.Adjusting(e.runner, func(call *op.Call) { call.At = strconv.FormatUint(e.totals.Revision, 10) })
	for file, err := range client.Pages(ctx, runner, blob.List, blob.ListInput{ID: parent, Paging: op.Paging{Limit: op.MaxLimit}}) {
		if fault.Is(err, fault.NotFound) { // the object is deleted, or the caller has lost access
			return nil
		}
		if err == nil {
			err = e.download(ctx, runner, file)
		}
		if err != nil {
			return &failure.CallError{Hint: fmt.Sprintf("the export stopped at the files of %s", parent), Err: err}
		}
		if err := w.Write(file.Object.AppendJSON(nil)); err != nil {
			return err
		}

		e.totals.Files++
		if file.Origin != nil && file.Origin.Outdated {
			e.totals.Outdated++
		}
	}
	return nil
}

func (e *export) download(ctx context.Context, runner op.Runner, file blob.File) error {
	var data blob.Data
	path, err := pathOf(e.files, file.ID)
	if err := errors.Join(err, op.Unmarshal(file.Data, &data)); err != nil {
		return err
	}
	d, err := files.Open(ctx, runner, blob.GetInput{ID: file.ParentID, Key: data.Key})
	if err != nil {
		return err
	}
	return saveDownload(ctx, d, path, e.progress)
}

// saveDownload writes a download to a file, and closes it.
func saveDownload(ctx context.Context, d *files.Reader, path string, progress *terminal.Bar) error {
	defer d.Close() //nolint:errcheck // it only ends the stream
	return local.Unwritable(path, local.Replace(ctx, path, func(_ context.Context, w io.Writer) error {
		_, err := io.Copy(local.Counting(w, func(n int64) { progress.ShowBytes(n, d.Size) }), d)
		return err
	}))
}

// importFile sets the result of a row that is a file. It returns only errors that stop the import.
func (s *sender) importFile(ctx context.Context, r *row, name string) error {
	var data blob.Data
	source, err := s.openFile(r, &data)
	if err != nil {
		r.Status, r.Error = portable.Failed, &portable.ItemError{Detail: err.Error()}
		return nil
	}
	defer source.Close() //nolint:errcheck // it was only read

	if err = s.compare(ctx, r, data); err == nil && r.Status != portable.Unchanged && !s.options.input.DryRun {
		var file blob.File
		in := blob.PutInput{ID: r.object.id, Key: data.Key, ContentType: data.ContentType, Metadata: data.Metadata}
		file, err = files.Upload(ctx, keyed{s, name}, in, files.Source{Bytes: source, Size: data.Size, Progress: func(n int64) { s.progress.ShowBytes(n, data.Size) }})
		r.ImportResult.ID = file.ID
		s.keepFindings(optional.Or(file.Findings, nil))
	}
	if f, ok := fault.Of(err); ok && failure.Status(err) != fault.ExitUnavailable && f.Code != fault.Unauthenticated {
		r.Status, r.Error = portable.Failed, &portable.ItemError{Code: string(f.Code), Detail: fmt.Sprintf("the file %q: %s", data.Key, f.Detail)}
		return nil
	}
	return err
}

// openFile returns the bytes of a row that is a file, if they are those that its data describe.
func (s *sender) openFile(r *row, data *blob.Data) (*local.Steady, error) {
	if op.Unmarshal(r.Data, data) != nil {
		return nil, errors.New("the data do not describe a file; export the package again")
	}
	if !r.object.created {
		return nil, fmt.Errorf("the file %q is left out, because its object was not imported", data.Key)
	}
	path, err := pathOf(s.options.files, urn.ID(r.Record.ID))
	if err != nil {
		return nil, err
	}
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s, the file %q, is missing; name the folder that weir export --files wrote", path, data.Key)
	}
	source, err := local.OpenSteady(path, nil)
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	if _, err = io.Copy(sum, io.NewSectionReader(source, 0, source.Size())); err == nil && (source.Size() != data.Size || hex.EncodeToString(sum.Sum(nil)) != data.SHA256) {
		err = errors.New("has changed since the export; export it again")
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s, the file %q: %w", path, data.Key, err), source.Close())
	}
	return source, nil
}

// compare sets the status that a file gets from the one that has its key, if any.
func (s *sender) compare(ctx context.Context, r *row, data blob.Data) error {
	r.Status = portable.Created
	if r.object.id == "" { // in a dry run
		return nil
	}
	page, err := blob.List.Call(ctx, s.runner, blob.ListInput{ID: r.object.id, Key: data.Key})
	if err != nil || len(page.Items) == 0 {
		return err
	}
	var has blob.Data
	err = op.Unmarshal(page.Items[0].Data, &has)
	r.Status, r.ImportResult.ID = portable.Updated, page.Items[0].ID
	if has.SHA256 == data.SHA256 && has.ContentType == data.ContentType && bytes.Equal(has.Metadata, data.Metadata) {
		r.Status = portable.Unchanged
	}
	return err
}

package bulk

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/client/files"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/core/userdata"
)

// kindBytes counts the versions of files that have a line, but whose bytes the caller cannot download.
const kindBytes = "file_bytes"

// savedFile is a line of file.jsonl.
type savedFile struct {
	userdata.Version
	// Path is the place of the bytes in the folder, with slashes.
	Path   string `json:"path,omitempty"`
	sha256 string
}

// withBytes saves the bytes of a version of a file, and returns its line.
func (e *userExport) withBytes(ctx context.Context, item op.JSON) (op.JSON, error) {
	var file savedFile
	if err := op.Unmarshal(item, &file); err != nil {
		return nil, err
	}
	if file.Erased {
		return item, nil
	}
	var data blob.Data
	if err := op.Unmarshal(file.Data, &data); err != nil {
		return nil, err
	}
	file.sha256 = data.SHA256
	if e.last.ID == file.ID && e.last.sha256 == file.sha256 { // only its metadata have changed
		file.Path = e.last.Path
	} else if err := e.download(ctx, &file, data); fault.Is(err, fault.DataDamaged) { // the user still gets all other data
		file.Path = ""
		e.manifest.LostFiles = slices.Compact(append(e.manifest.LostFiles, file.ID))
	} else if err != nil {
		return nil, &failure.CallError{Hint: fmt.Sprintf("the export stopped at the file %.60q", file.ID), Err: err}
	}
	if file.Path == "" {
		e.manifest.Withheld[kindBytes]++
	}
	e.last = file
	return op.Marshal(file)
}

// download saves the bytes and sets the path, unless the file is deleted or the caller may not download it.
func (e *userExport) download(ctx context.Context, file *savedFile, data blob.Data) error {
	if !urn.IsValid(file.ID, urn.PrefixObject) {
		return fmt.Errorf("the server sent %.60q as the ID of a file", file.ID)
	}
	if file.Lifecycle != objects.Active { // another file may have its key
		return nil
	}
	runner := remote.Adjusting(e.runner, func(call *op.Call) { call.At = strconv.FormatUint(e.manifest.Revision, 10) })
	d, err := files.Open(ctx, runner, blob.GetInput{ID: file.ParentID, Key: data.Key, Version: file.Version.Version})
	if f, ok := fault.Of(err); ok && slices.Contains([]fault.Code{fault.NotFound, fault.PermissionDenied, fault.Erased}, f.Code) {
		return nil
	}
	if err != nil {
		return err
	}
	file.Path = fmt.Sprintf("%s/%s-v%d-%s", filesFolder, file.ID, file.Version.Version, portableName(data.Key))
	return saveDownload(ctx, d, e.folder.pathOf(file.Path), e.progress)
}

// maxName is the number of bytes of a key that the name of its file keeps.
const maxName = 100

// portableName returns the end of a key with the characters that all file systems accept. The ID and the version before it make
// the name unique, and keep it from being a reserved one.
func portableName(key string) string {
	name := strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '.' || r == '-' {
			return r
		}
		return '_'
	}, path.Base(key))
	for len(name) > maxName { // the extension stays
		_, size := utf8.DecodeRuneInString(name)
		name = name[size:]
	}
	return strings.TrimRight(name, ".")
}

package plugins

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf16"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/internal/textfile"
	"github.com/weir-store/weir/worker/plugin/archive"
)

// cause returns the text of an error without its path.
func cause(err error) string { return cmp.Or(errors.Unwrap(err), err).Error() }

func invalidFile(name, problem, fix string) error {
	if name == "-" || strings.HasPrefix(name, "-:") { // with a line
		name = "standard input" + name[1:]
	}
	return &failure.UsageError{Key: output.Clean(name), Problem: output.Clean(problem), Fix: fix}
}

// readFile returns the bytes of a file, or of stdin for the name -.
func readFile(stdin io.Reader, name string, limit int, fix string) ([]byte, error) {
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return nil, invalidFile(name, "can't be read: "+cause(err), fix)
		}
		defer f.Close() //nolint:errcheck // it was only read
		stdin = f
	}
	raw, err := io.ReadAll(io.LimitReader(stdin, int64(limit)+1))
	switch {
	case err != nil:
		return nil, invalidFile(name, "can't be read: "+cause(err), fix)
	case len(raw) > limit:
		return nil, invalidFile(name, fmt.Sprintf("has more than %d bytes", limit), "make it smaller")
	}
	return raw, nil
}

// readJSON returns the text of a file as UTF-8 with LF, and the object in it.
func readJSON(stdin io.Reader, name string, limit int, fix string) ([]byte, canon.Value, error) {
	raw, err := readFile(stdin, name, limit, fix)
	if err != nil {
		return nil, canon.Value{}, err
	}
	text, err := textfile.Decode(fromUTF16(raw))
	if err != nil {
		return nil, canon.Value{}, invalidFile(name, err.Error(), "")
	}
	v, f := canon.Parse([]byte(text))
	switch {
	case strings.TrimSpace(text) == "":
		return nil, v, invalidFile(name, "is empty", fix)
	case f != nil:
		var at int
		if _, err := fmt.Sscanf(f.Detail, "invalid JSON at byte %d", &at); err == nil {
			name += fmt.Sprintf(":%d", 1+strings.Count(text[:min(at, len(text))], "\n"))
		}
		return nil, v, invalidFile(name, f.Detail, "")
	case v.Kind != canon.Object:
		return nil, v, invalidFile(name, "is not a JSON object", fix)
	}
	return []byte(text), v, nil
}

// fromUTF16 converts UTF-16 with a byte-order mark, which Windows PowerShell writes, to UTF-8. It returns all other bytes unchanged.
func fromUTF16(raw []byte) []byte {
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		units := make([]uint16, len(raw)/2)
		if _, err := binary.Decode(raw, order, units); err == nil && len(raw)%2 == 0 && len(units) > 1 && units[0] == 0xFEFF && units[1] != 0 { // UTF-32 has a zero there
			if text := string(utf16.Decode(units)); !strings.ContainsRune(text, '\uFFFD') {
				return []byte(text)
			}
		}
	}
	return raw
}

// readFolder returns the manifest in a folder, and its module unless it has the terms of a connector.
func readFolder(dir string) (files integrations.Files, err error) {
	manifest, v, err := readJSON(nil, filepath.Join(dir, integrations.ManifestFile), integrations.MaxManifest, "weir plugin new creates the folder of a plugin")
	files.Manifest = manifest
	if err != nil {
		return files, err
	}
	if _, isConnector := v.Get("terms"); isConnector {
		return files, nil
	}
	module := filepath.Join(dir, integrations.ModuleFile)
	if _, err := os.Stat(module); errors.Is(err, fs.ErrNotExist) {
		return files, invalidFile(module, "is not built yet", "for Go, run (cd "+quote(dir)+" && "+buildCommand+")")
	}
	files.Module, err = readFile(nil, module, integrations.MaxModule, "build it again")
	return files, err
}

// readPackage returns the bytes of an archive, or packs a folder.
func readPackage(stdin io.Reader, name string) ([]byte, error) {
	if info, err := os.Stat(name); name == "-" || err != nil || !info.IsDir() {
		return readFile(stdin, name, integrations.MaxPackage, "name the folder of a plugin, or its tar archive")
	}
	files, err := readFolder(name)
	members, end := archive.Service{}.Pack(files)
	return bytes.Join([][]byte{members, end}, nil), err
}

// readMembers returns the members of an archive or a folder.
func readMembers(stdin io.Reader, name string) (integrations.Files, error) {
	packed, err := readPackage(stdin, name)
	if err != nil {
		return integrations.Files{}, err
	}
	files, f := archive.Service{}.Unpack(packed)
	if f != nil {
		return files, f
	}
	return files, nil
}

// Package archive reads and writes the packages of plugins, and compares their versions.
package archive

import (
	"archive/tar"
	"bytes"
	"cmp"
	"errors"
	"io"
	"regexp"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
)

// Service implements integrations.Archives and marketplace.Versions.
type Service struct{}

const block = 512

// checksumForm matches the usual spellings of the checksum in a header. The checksum does not cover itself, and readers accept other
// spellings, which would let a changed byte in a signed package pass.
var checksumForm = regexp.MustCompile(`^[0-7]{6}(\x00 | \x00|[0-7]\x00)$`)

// Unpack returns the members of a package. It refuses all other members, and all bytes outside of them that are not zero.
func (Service) Unpack(data []byte) (files integrations.Files, _ *fault.Fault) {
	rest := bytes.NewReader(data)
	r := tar.NewReader(rest)
	for end, usual := 0, true; ; {
		h, err := r.Next()
		switch {
		case errors.Is(err, io.EOF) && isZero(data[end:]):
			if files.Manifest == nil {
				return files, invalid("the package lacks %s; it must be a tar archive of %[1]s and %s", integrations.ManifestFile, integrations.ModuleFile)
			}
			if files.Statement != nil && !usual {
				return files, damaged(data)
			}
			return files, nil
		case err != nil && !errors.Is(err, tar.ErrInsecurePath), !isZero(data[end:min(len(data), (end+block-1)/block*block)]):
			return files, damaged(data)
		}
		usual = usual && checksumForm.Match(data[len(data)-rest.Len()-block:][148:156])
		if f := readMember(&files, h, r); f != nil {
			return files, f
		}
		end = len(data) - rest.Len()
	}
}

func readMember(files *integrations.Files, h *tar.Header, r io.Reader) *fault.Fault {
	name := strings.TrimPrefix(h.Name, "./")
	var into *[]byte
	var limit int64
	switch name {
	case integrations.ManifestFile:
		into, limit = &files.Manifest, integrations.MaxManifest
	case integrations.ModuleFile:
		into, limit = &files.Module, integrations.MaxModule
	case integrations.StatementFile:
		into, limit = &files.Statement, integrations.MaxStatement
	}
	switch {
	case h.Typeflag == tar.TypeDir && (name == "" || name == "."), h.Typeflag == tar.TypeXGlobalHeader: // tar -C DIR . and git archive add these
		return nil
	case strings.HasPrefix(name, "._"):
		return invalid("the package has the member %.100q, which the tar of macOS adds; pack it with COPYFILE_DISABLE=1", h.Name)
	case into == nil:
		return invalid("the package has the member %.100q; only %s and %s are allowed, without a folder", h.Name, integrations.ManifestFile, integrations.ModuleFile)
	case h.Typeflag != tar.TypeReg:
		return invalid("%s in the package is a link or another special file; pack the file itself", name)
	case *into != nil:
		return invalid("the package has %s twice", name)
	case h.Size > limit:
		return invalid("%s has %d bytes, and can have at most %d", name, h.Size, limit)
	}
	*into = make([]byte, h.Size)
	if _, err := io.ReadFull(r, *into); err != nil {
		return invalid("the package ends within %s; upload it again", name)
	}
	return nil
}

func isZero(b []byte) bool { return len(bytes.TrimLeft(b, "\x00")) == 0 }

func invalid(format string, args ...any) *fault.Fault {
	return fault.New(fault.ValidationFailed, format, args...)
}

// damaged returns the fault for bytes that are not a tar archive, and names the formats that are often sent instead.
func damaged(data []byte) *fault.Fault {
	for _, other := range [...][2]string{{"\x1f\x8b", "compressed with gzip"}, {"PK", "a zip file"}, {"\x00asm", "a module alone"}, {"{", "JSON"}} {
		if bytes.HasPrefix(data, []byte(other[0])) {
			return invalid("the package is %s; it must be a plain tar archive of %s and %s", other[1], integrations.ManifestFile, integrations.ModuleFile)
		}
	}
	return invalid("the package is not a tar archive, or it is damaged")
}

// Pack returns the members that are present as a part of a tar archive, and the marker that ends an archive.
func (Service) Pack(files integrations.Files) (members, end []byte) {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	add := func(name string, data []byte) {
		if data == nil {
			return
		}
		err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(data)), Format: tar.FormatUSTAR})
		if err == nil {
			_, err = w.Write(data)
		}
		if err = cmp.Or(err, w.Flush()); err != nil {
			panic(err) // the header is valid, and a buffer accepts every write
		}
	}
	add(integrations.ManifestFile, files.Manifest)
	add(integrations.ModuleFile, files.Module)
	add(integrations.StatementFile, files.Statement)
	return b.Bytes(), make([]byte, 2*block)
}

// IsVersion reports whether a text is a whole semantic version, without a leading v.
func (Service) IsVersion(text string) bool {
	v := "v" + text
	return semver.IsValid(v) && semver.Canonical(v)+semver.Build(v) == v
}

// Less reports whether the version a precedes b.
func (Service) Less(a, b string) bool { return semver.Compare("v"+a, "v"+b) < 0 }

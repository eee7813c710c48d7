package sdk

import (
	"archive/zip"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	wheelFormat   = "Wheel-Version: 1.0\nGenerator: weir\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
	wheelMetadata = `Metadata-Version: 2.1
Name: weir
Version: %s
Summary: A client of Weir, written by weir sdk python
Classifier: Private :: Do Not Upload
Classifier: Typing :: Typed
Requires-Python: >=3.9
`
)

// wheel generates the Python package as one file that pip installs. A program always writes the same bytes.
func wheel(d *document, _ string) (map[string]string, error) {
	files, err := python(d)
	if err != nil {
		return nil, err
	}
	version := d.Info.Version // in PEP 440 the commit is a local label, so pip replaces one build with another
	paths, info := slices.Sorted(maps.Keys(files)), "weir-"+version+".dist-info/"
	files[info+"METADATA"], files[info+"WHEEL"] = fmt.Sprintf(wheelMetadata, version), wheelFormat
	paths = append(paths, info+"METADATA", info+"WHEEL")
	record := info + "RECORD"
	for _, path := range paths {
		sum := sha256.Sum256([]byte(files[path]))
		files[record] += fmt.Sprintf("%s,sha256=%s,%d\n", path, base64.RawURLEncoding.EncodeToString(sum[:]), len(files[path]))
	}
	files[record] += record + ",,\n"

	var content strings.Builder
	archive := zip.NewWriter(&content)
	for _, path := range append(paths, record) {
		header := &zip.FileHeader{Name: path, Method: zip.Deflate, Modified: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)}
		header.SetMode(0o644)
		w, err := archive.CreateHeader(header)
		if err == nil {
			_, err = io.WriteString(w, files[path])
		}
		if err != nil {
			return nil, err
		}
	}
	err = archive.Close()
	return map[string]string{"weir-" + version + "-py3-none-any.whl": content.String()}, err
}

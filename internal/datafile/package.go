package datafile

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/weir-store/weir/core/canon"
)

// Manifest is the first line of a package.
type Manifest struct {
	Format     int    `json:"weir_export"`
	Revision   uint64 `json:"revision"`
	ExportedAt string `json:"exported_at"`
	ExportedBy string `json:"exported_by"`
}

// Totals are the last line of a package.
type Totals struct {
	Objects  int `json:"objects"`
	Versions int `json:"versions"`
	// SHA256 covers the canonical form of each earlier line, followed by LF.
	SHA256 string `json:"sha256"`
}

const (
	packageFormat = 1
	// maxReason is the size in bytes of the reason of a version.
	maxReason  = 1024
	unverified = "export it again, or use --no-verify to import it as it is"
)

// tally computes the totals of the lines of a package.
type tally struct {
	Totals
	digest hash.Hash
	lastID string
}

// add adds a line to the digest, and returns its canonical form with a line end. Data within the limits of canon can exceed them
// together with the other members, so the members are converted singly.
func (t *tally) add(line []byte) ([]byte, error) {
	b, err := canonical(line)
	if err != nil {
		var members map[string]json.RawMessage
		if json.Unmarshal(line, &members) != nil || members["data"] == nil {
			return nil, err
		}
		for name := range members {
			if members[name], err = canonical(members[name]); err != nil {
				return nil, err
			}
		}
		var joined bytes.Buffer
		e := json.NewEncoder(&joined)
		e.SetEscapeHTML(false)
		if err := e.Encode(members); err != nil {
			return nil, err
		}
		b = bytes.TrimSpace(joined.Bytes())
	}
	b = append(b[:len(b):len(b)], '\n')
	t.digest.Write(b)
	return b, nil
}

// count counts a version of an object.
func (t *tally) count(id string) {
	t.Versions++
	if id != t.lastID {
		t.Objects, t.lastID = t.Objects+1, id
	}
}

// PackageWriter writes a package.
type PackageWriter struct {
	out   *bufio.Writer
	tally tally
}

// NewPackageWriter starts a package.
func NewPackageWriter(out io.Writer, m Manifest) (*PackageWriter, error) {
	w := &PackageWriter{bufio.NewWriterSize(out, bufferSize), tally{digest: sha256.New()}}
	m.Format = packageFormat
	line, err := json.Marshal(m)
	if err == nil {
		_, err = w.tally.add(line)
	}
	if err == nil {
		_, err = w.out.Write(append(line, '\n'))
	}
	return w, err
}

// Write adds a version, as object.export returns it.
func (w *PackageWriter) Write(version []byte) error {
	line, err := w.tally.add(version)
	if err == nil {
		w.tally.count(string(canon.Peek(line[:len(line)-1], "id")))
		_, err = w.out.Write(line)
	}
	return err
}

// Close writes the last line.
func (w *PackageWriter) Close() error {
	w.tally.SHA256 = hex.EncodeToString(w.tally.digest.Sum(nil))
	return errors.Join(json.NewEncoder(w.out).Encode(w.tally.Totals), w.out.Flush())
}

// pack is the state of a package that is being read.
type pack struct {
	tally
	verify bool
	erased int
	// number is the number of the last version.
	number uint64
	// stated are the totals that the package contains, if any; needsTotals reports whether it must contain them.
	stated      *Totals
	needsTotals bool
}

// version is a version in a package.
type version struct {
	ID        string          `json:"id"`
	Type      string          `json:"type"`
	Lifecycle string          `json:"lifecycle"`
	Number    uint64          `json:"version"`
	CreatedAt string          `json:"created_at"`
	CreatedBy string          `json:"created_by"`
	Reason    string          `json:"reason"`
	Data      json.RawMessage `json:"data"`
	Redacted  json.RawMessage `json:"redacted"`
	Erased    bool            `json:"erased"`
	Parent    string          `json:"parent_id"`
}

// first handles the first object of a document, which determines the format.
func (d *document) first(v value) error {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(v.text, &members) // plain reports the error
	p := &pack{tally: tally{digest: sha256.New()}, verify: !d.options.NoVerify}
	switch {
	case members["weir_export"] != nil:
		if string(members["weir_export"]) != "1" {
			return fmt.Errorf("line %d: the package has a newer format; import it with the release that wrote it", v.line)
		}
		d.pack, d.decode, p.needsTotals = p, d.packageLine, true
		_, err := p.add(v.text)
		return err
	case string(members["_type"]) == `"manifest"` && members["format_version"] != nil:
		return d.pyscopedManifest(v)
	case hasAll(members, "id", "type", "owner_id", "lifecycle", "version", "created_at", "created_by") && (members["data"] != nil || members["erased"] != nil):
		if p.verify {
			return fmt.Errorf("line %d: is a version from a package whose first line is missing; %s", v.line, unverified)
		}
		d.pack, d.decode = p, d.packageLine
	default:
		d.decode = d.plain
	}
	return d.decode(v)
}

func hasAll(members map[string]json.RawMessage, names ...string) bool {
	for _, name := range names {
		if members[name] == nil {
			return false
		}
	}
	return true
}

// packageLine handles a line of a package after the first.
func (d *document) packageLine(v value) error {
	p := d.pack
	var line struct {
		version
		Totals
	}
	if err := json.Unmarshal(v.text, &line); err != nil {
		return v.invalid(err)
	}
	if p.stated != nil {
		return fmt.Errorf("line %d: follows the last line of the package; import each package by itself", v.line)
	}
	if line.SHA256 != "" {
		p.stated, p.SHA256 = &line.Totals, hex.EncodeToString(p.digest.Sum(nil))
		return nil
	}
	if _, err := p.add(v.text); err != nil {
		return v.invalid(err)
	}
	return d.version(v, line.version)
}

// version checks a version and passes it on.
func (d *document) version(v value, x version) error {
	p := d.pack
	if x.ID == "" || x.Type == "" || !x.Erased && !bytes.HasPrefix(x.Data, []byte("{")) {
		return fmt.Errorf("line %d: a version needs an ID, a type and an object as its data; export the package again", v.line)
	}
	if x.ID == p.lastID && x.Number <= p.number {
		return fmt.Errorf("line %d: the versions of the object are not in order; export the package again", v.line)
	}
	p.count(x.ID)
	p.number = x.Number
	if x.Erased {
		p.erased++
		return nil
	}
	r, err := v.data(x.Data)
	if err != nil {
		return err
	}
	if flag := string(x.Redacted); flag != "" && flag != "false" && flag != "null" {
		r.Err = errors.New("the version is redacted, and its masks must not become data; export it as a principal that can read all fields")
	}
	r.ID, r.Type, r.Parent, r.Deleted = x.ID, x.Type, x.Parent, x.Lifecycle == "tombstoned"
	r.Reason = fmt.Sprintf("imported: version %d by %s at %s", x.Number, x.CreatedBy, x.CreatedAt)
	if x.Reason != "" {
		r.Reason += ": " + x.Reason
	}
	r.Reason = cut(r.Reason, maxReason)
	return d.emit(r)
}

// finish checks the totals at the end of the file.
func (p *pack) finish(line int) error {
	switch {
	case !p.verify:
	case p.stated == nil && p.needsTotals:
		return fmt.Errorf("line %d: the last line of the package with its checksum is missing, so the file is incomplete; %s", line, unverified)
	case p.stated != nil && *p.stated != p.Totals:
		return fmt.Errorf("line %d: the checksum or the counts of the package do not match its content, so the file was changed; %s", line, unverified)
	}
	return nil
}

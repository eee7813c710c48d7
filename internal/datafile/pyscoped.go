package datafile

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/weir-store/weir/core/canon"
)

// A package of pyscoped is {"manifest": …, "objects": […]}, or a line with the manifest and one for each object.
var pyscopedStart = regexp.MustCompile(`^\{\s*"manifest"\s*:\s*\{[^{}]*"format_version"[^{}]*\}\s*,\s*"objects"\s*:\s*\[`)

func (d *document) startsPyscoped() bool {
	start, _ := d.Peek(4096) // a file may be shorter
	return pyscopedStart.Match(start)
}

// pyscopedDocument reads a package that is one JSON object, without keeping its list in memory.
func (d *document) pyscopedDocument() error {
	skipTo := func(last byte) {
		for b, ok := d.next(); ok && b != last; b, ok = d.next() {
		}
	}
	skipTo(':')
	manifest, err := d.value()
	if err == nil {
		err = d.pyscopedManifest(manifest)
	}
	if err != nil {
		return err
	}
	skipTo('[')
	if err := d.items(); err != nil {
		return err
	}
	return d.expect("}", "the closing brace of the package is missing; check that the file is complete")
}

func (d *document) pyscopedManifest(v value) error {
	var m struct {
		Format   string `json:"format_version"`
		Objects  int    `json:"object_count"`
		Versions int    `json:"version_count"`
	}
	if err := json.Unmarshal(v.text, &m); err != nil {
		return v.invalid(err)
	}
	if m.Format != "1.0" {
		return fmt.Errorf("line %d: the package of pyscoped has the format %.20q; only 1.0 is supported", v.line, m.Format)
	}
	d.pack, d.decode = &pack{verify: !d.options.NoVerify}, d.pyscopedObject
	if m.Objects > 0 && m.Versions > 0 { // a stream starts before they are known
		d.pack.stated = &Totals{Objects: m.Objects, Versions: m.Versions}
	}
	return nil
}

func (d *document) pyscopedObject(v value) error {
	var o struct {
		ID        string `json:"id"`
		Type      string `json:"object_type"`
		Lifecycle string `json:"lifecycle"`
		Versions  []struct {
			version
			ChangeReason string `json:"change_reason"`
			Checksum     string `json:"checksum"`
		} `json:"versions"`
	}
	if err := json.Unmarshal(v.text, &o); err != nil {
		return v.invalid(err)
	}
	if len(o.Versions) == 0 {
		return fmt.Errorf("line %d: the object has no versions; export the package again", v.line)
	}
	for _, x := range o.Versions {
		if data, f := canon.Parse(x.Data); f == nil && d.pack.verify && fmt.Sprintf("%x", sha256.Sum256(appendPython(nil, data))) != x.Checksum {
			return fmt.Errorf("line %d: the checksum of version %d does not match its data; %s", v.line, x.Number, unverified)
		}
		x.ID, x.Type, x.Reason = o.ID, o.Type, x.ChangeReason
		if strings.EqualFold(o.Lifecycle, "archived") {
			x.Lifecycle = "tombstoned"
		}
		if err := d.version(v, x.version); err != nil {
			return err
		}
	}
	return nil
}

// appendPython appends a value as json.dumps(value, sort_keys=True) of Python writes it. Python has also written the digits of its numbers.
func appendPython(b []byte, v canon.Value) []byte {
	var parts []string
	switch v.Kind {
	case canon.Array:
		for _, e := range v.Elems {
			parts = append(parts, string(appendPython(nil, e)))
		}
		return append(b, "["+strings.Join(parts, ", ")+"]"...)
	case canon.Object:
		for _, m := range slices.SortedFunc(slices.Values(v.Members), func(a, b canon.Member) int { return strings.Compare(a.Name, b.Name) }) {
			name := appendPython(nil, canon.Value{Kind: canon.String, Text: m.Name})
			parts = append(parts, string(appendPython(append(name, ": "...), m.Value)))
		}
		return append(b, "{"+strings.Join(parts, ", ")+"}"...)
	}
	for _, unit := range utf16.Encode([]rune(string(v.Append(nil)))) {
		if unit <= '~' {
			b = append(b, byte(unit))
		} else {
			b = fmt.Appendf(b, `\u%04x`, unit)
		}
	}
	return b
}

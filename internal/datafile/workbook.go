package datafile

import (
	"archive/zip"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/weir-store/weir/core/canon"
)

// ErrLargeWorkbook is returned for a workbook above Limits.Unpacked.
var ErrLargeWorkbook = errors.New("save the sheet as CSV, or split it")

const zipMagic = "PK\x03\x04"

// Estimates for the memory of a workbook. Together with its cells, it may take memoryRatio times Limits.Unpacked.
const (
	memoryRatio     = 8
	elementMemory   = 256
	attributeMemory = 128
	copiesOfPart    = 4
)

const (
	stringsPart = "xl/sharedStrings.xml"
	// maxElements is the size of the tree of each other part. A workbook has at most 65,490 styles.
	maxElements = 500_000
)

// outlineParts are the parts that excelize gets. It keeps them in memory, and has no limit for their trees.
var outlineParts = []string{"_rels/.rels", "xl/workbook.xml", "xl/styles.xml", stringsPart}

// workbook is an XLSX file without the cells of its sheets.
type workbook struct {
	limits Limits
	// parts are by their names in lower case.
	parts  map[string]*zip.File
	sheets []sheetEntry
	// texts are the shared strings, and formats the number formats of the styles.
	texts   []string
	formats []numberFormat
	dates   dateSystem
	// isUncalculated reports whether the program that wrote the file asks spreadsheets to calculate all formulas.
	isUncalculated bool
	// held is the estimated memory, and unpacked the size of the parts that were opened. Several sheets can name one part.
	held     int
	unpacked uint64
}

type sheetEntry struct {
	name, part string
	isHidden   bool
}

func (t *text) isWorkbook() bool {
	start := make([]byte, len(zipMagic))
	n, _ := t.content.ReadAt(start, 0) // the next read repeats an error

	return string(start[:n]) == zipMagic
}

// scanWorkbook reads one sheet as a table.
func (f *File) scanWorkbook() error {
	w, err := openWorkbook(f.text.content, f.text.limits)
	if err != nil {
		return err
	}

	digest := sha256.New()
	if _, err := io.Copy(digest, io.NewSectionReader(f.text.content, 0, f.text.content.Size())); err != nil {
		return unreadable(err)
	}

	digest.Sum(f.Digest[:0])
	f.Format = CSV
	f.Encoding = "UTF-8"
	if f.text.sheet, err = f.chooseSheet(w); err != nil {
		return err
	}

	return f.scanTable()
}

// chooseSheet reads the sheet of the option, or else the default one.
func (f *File) chooseSheet(w *workbook) (*sheet, error) {
	for _, entry := range w.sheets {
		f.Sheets = append(f.Sheets, entry.name)
	}

	if f.options.Sheet == "" {
		return f.defaultSheet(w)
	}

	at := w.findSheet(f.options.Sheet)
	if at < 0 {
		return nil, fmt.Errorf("has no sheet %.60q; give --sheet one of %s", f.options.Sheet, quotedList(f.Sheets))
	}

	f.Sheet = w.sheets[at].name

	return w.readSheet(w.sheets[at], f.options.Decimal)
}

// defaultSheet reads the first visible sheet that is not a cover, or else the first one that has cells.
func (f *File) defaultSheet(w *workbook) (chosen *sheet, _ error) {
	var others []string
	for _, entry := range w.sheets {
		if entry.isHidden {
			continue
		}

		if chosen == nil || chosen.isCover() {
			s, err := w.readSheet(entry, f.options.Decimal)
			if err != nil {
				return nil, err
			}

			if len(s.rows) == 0 {
				continue
			}

			if chosen == nil || !s.isCover() {
				chosen = s
				f.Sheet = entry.name
			}
		}

		others = append(others, entry.name)
	}

	if chosen == nil {
		return nil, fmt.Errorf("has no visible sheet with cells; give --sheet one of %s", quotedList(f.Sheets))
	}

	if others = slices.DeleteFunc(others, func(name string) bool { return name == f.Sheet }); len(others) > 0 {
		f.notef("only the sheet %.60q is read, and not %s; to read another one, use --sheet", f.Sheet, quotedList(others))
	}

	return chosen, nil
}

// findSheet returns the index of the sheet with a name, or else with a position; -1 if there is none.
func (w *workbook) findSheet(wanted string) int {
	at := slices.IndexFunc(w.sheets, func(entry sheetEntry) bool {
		return strings.EqualFold(canon.NormalizeText(trimmed(entry.name)), canon.NormalizeText(trimmed(wanted)))
	})

	if n, err := strconv.Atoi(wanted); at < 0 && err == nil && n >= 1 && n <= len(w.sheets) {
		return n - 1
	}

	return at
}

// quotedList returns the first names of a list, for a message.
func quotedList(names []string) string {
	const shown = 10

	var quoted []string
	for _, name := range names[:min(len(names), shown)] {
		quoted = append(quoted, fmt.Sprintf("%.60q", name))
	}

	if len(names) > shown {
		quoted = append(quoted, fmt.Sprintf("and %d more", len(names)-shown))
	}

	return strings.Join(quoted, ", ")
}

// maxDirectoryBytes limits the list of the parts, for which archive/zip allocates several times as much.
const maxDirectoryBytes = 2 << 20

// limitedReader fails after it has read some bytes.
type limitedReader struct {
	io.ReaderAt
	room int64
}

func (r *limitedReader) ReadAt(p []byte, at int64) (int, error) {
	r.room -= int64(len(p))
	if r.room < 0 {
		return 0, ErrLargeWorkbook
	}

	return r.ReaderAt.ReadAt(p, at)
}

func openWorkbook(content *io.SectionReader, limits Limits) (*workbook, error) {
	limited := &limitedReader{ReaderAt: content, room: maxDirectoryBytes}
	files, err := zip.NewReader(limited, content.Size())
	if limited.room < 0 {
		return nil, fmt.Errorf("is an archive with too many parts; %w", ErrLargeWorkbook)
	}

	if err != nil {
		return nil, damagedWorkbook(err)
	}

	limited.room = math.MaxInt64

	w := &workbook{limits: limits, parts: map[string]*zip.File{}}
	room := uint64(limits.Unpacked)
	for _, part := range files.File {
		if part.UncompressedSize64 > room { // a part cannot be read beyond this size
			return nil, w.tooLarge()
		}

		room -= part.UncompressedSize64
		w.parts[strings.ToLower(strings.ReplaceAll(part.Name, `\`, "/"))] = part
	}

	switch {
	case w.parts["xl/workbook.xml"] != nil:
		err := w.readOutline()
		return w, err
	case w.parts["xl/workbook.bin"] != nil:
		return nil, errors.New("is an XLSB file; save it as XLSX, or save the sheet as CSV")
	case w.parts["content.xml"] != nil:
		return nil, errors.New("is an OpenDocument file, such as ODS; save it as XLSX, or save the sheet as CSV")
	}

	return nil, errors.New("is a ZIP archive, but not an XLSX workbook; unpack it, or save the sheet as CSV")
}

func damagedWorkbook(err error) error {
	cause := err.Error() // it can quote the file

	return fmt.Errorf("is a damaged or incomplete workbook: %.200s; copy it again, or save the sheet as CSV", cause)
}

func (w *workbook) tooLarge() error {
	return fmt.Errorf("is a workbook of more than %d MiB when it is unpacked; %w", w.limits.Unpacked>>20, ErrLargeWorkbook)
}

// hold accounts for memory before it is allocated.
func (w *workbook) hold(size int) error {
	w.held += size
	if w.held > memoryRatio*w.limits.Unpacked {
		return fmt.Errorf("is a workbook with too many cells, texts or styles; %w", ErrLargeWorkbook)
	}

	if w.limits.Reserve == nil {
		return nil
	}

	return w.limits.Reserve(w.held)
}

// open returns the content of a part, which is empty if it is absent.
func (w *workbook) open(name string) (io.Reader, error) {
	part := w.parts[strings.ToLower(name)]
	if part == nil {
		return strings.NewReader(""), nil
	}

	w.unpacked += part.UncompressedSize64
	if w.unpacked > uint64(w.limits.Unpacked) {
		return nil, w.tooLarge()
	}

	r, err := part.Open() // closing it would free nothing but memory
	if err != nil {
		return nil, damagedWorkbook(err)
	}

	return r, nil
}

// readTree returns a part, and accounts for the tree that a decoder makes of it.
func (w *workbook) readTree(name string) ([]byte, error) {
	if part := w.parts[strings.ToLower(name)]; part != nil {
		if err := w.hold(copiesOfPart * int(part.UncompressedSize64)); err != nil {
			return nil, err
		}
	}

	r, err := w.open(name)
	if err != nil {
		return nil, err
	}

	content, err := io.ReadAll(r)
	if err != nil {
		return nil, damagedWorkbook(err)
	}

	elements := bytes.Count(content, []byte("<")) - bytes.Count(content, []byte("</"))
	size := elements*elementMemory + bytes.Count(content, []byte("="))*attributeMemory
	if name == stringsPart {
		return content, w.hold(size)
	}

	if elements > maxElements {
		return nil, fmt.Errorf("is a workbook with too many styles, names or sheets; %w", ErrLargeWorkbook)
	}

	return content, w.hold(2 * size) // a style is larger than a text
}

// readOutline reads all but the cells.
func (w *workbook) readOutline() error {
	var outline bytes.Buffer
	files := zip.NewWriter(&outline)
	for _, name := range outlineParts {
		content, err := w.readTree(name)
		if err != nil {
			return err
		}

		part, _ := files.CreateHeader(&zip.FileHeader{Name: name}) // to memory
		_, _ = part.Write(content)
	}

	_ = files.Close()
	size := int64(outline.Len())
	book, err := excelize.OpenReader(&outline, excelize.Options{UnzipSizeLimit: size, UnzipXMLSizeLimit: size})
	if err != nil {
		return damagedWorkbook(err)
	}

	defer func() { _ = book.Close() }() // it has no temporary files

	if err := w.listSheets(book); err != nil {
		return err
	}

	w.formats = numberFormats(book)
	w.dates = dateSystemOf(book)
	if calculation := book.WorkBook.CalcPr; calculation != nil && calculation.FullCalcOnLoad != nil {
		w.isUncalculated = *calculation.FullCalcOnLoad
	}

	if w.texts, err = sharedStrings(book); err != nil {
		return damagedWorkbook(err)
	}

	return nil
}

func (w *workbook) listSheets(book *excelize.File) error {
	content, err := w.readTree("xl/_rels/workbook.xml.rels")
	if err != nil {
		return err
	}

	var links struct {
		Relationship []struct {
			ID     string `xml:"Id,attr"`
			Target string `xml:",attr"`
		}
	}
	if err := xml.Unmarshal(content, &links); err != nil {
		return damagedWorkbook(err)
	}

	parts := map[string]string{}
	for _, link := range links.Relationship {
		part, isAbsolute := strings.CutPrefix(link.Target, "/")
		if !isAbsolute {
			part = path.Join("xl", part)
		}

		parts[link.ID] = part
	}

	for _, s := range book.WorkBook.Sheets.Sheet {
		if w.parts[strings.ToLower(parts[s.ID])] == nil {
			return damagedWorkbook(fmt.Errorf("the sheet %.60q is missing", s.Name))
		}

		w.sheets = append(w.sheets, sheetEntry{s.Name, parts[s.ID], cmp.Or(s.State, "visible") != "visible"})
	}

	if len(w.sheets) == 0 {
		return damagedWorkbook(errors.New("it has no sheets"))
	}

	return nil
}

// sharedStrings returns the texts that cells name by their number. excelize loads them when a row is read.
func sharedStrings(book *excelize.File) ([]string, error) {
	const empty = "empty"

	book.WorkBook.Sheets.Sheet = nil
	if _, err := book.NewSheet(empty); err != nil {
		return nil, err
	}

	rows, err := book.Rows(empty)
	if err != nil {
		return nil, err
	}

	if _, err := rows.Columns(); err != nil {
		return nil, err
	}

	// The method String of an item takes quadratic time in the number of its escapes.
	texts := make([]string, len(book.SharedStrings.SI))
	for i, item := range book.SharedStrings.SI {
		var text strings.Builder
		if item.T != nil {
			text.WriteString(item.T.Val)
		}

		for _, run := range item.R {
			if run.T != nil {
				text.WriteString(run.T.Val)
			}
		}

		texts[i] = unescaped(text.String())
	}

	return texts, rows.Close()
}

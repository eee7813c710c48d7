// Package rowfile answers object.parse and object.render with the code of weir import and weir export. It reads the store only through a
// runner that has the caller's credential.
package rowfile

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/internal/importplan"
)

// The limits of Parse. Together with the size of a file, they bound its memory and its time.
const (
	maxColumns = 1000
	maxRows    = 100_000
	maxRecord  = 1 << 20
	// maxRowBytes is the size of all rows in the output.
	maxRowBytes = 64 << 20
	// maxNameBytes is the size of all names times the number of rows. A row costs that much even if its cells are empty.
	maxNameBytes = 1 << 30
	// maxTypes is the number of types in a package whose keys are looked up.
	maxTypes = 100
	// maxSheets is the number of sheets that an error lists.
	maxSheets = 100
	// maxReferences is the number of references that a contract can have.
	maxReferences = 16
)

// The estimates for the memory of a call.
const (
	// recordMemory is the size of the largest parsed record.
	recordMemory = 16 << 20
	// rowMemory is the size of a row without its texts.
	rowMemory = 256
	// reserveStep is the memory that the reader of a workbook gets in advance.
	reserveStep = 1 << 20
	// copiesOfText is the number of copies of a text in the output, with the growing buffers of its encoding.
	copiesOfText = 4
	// maxDeflateRatio is the highest compression of gzip.
	maxDeflateRatio = 1032
)

// Caller is the principal of a call, as the handlers need it.
type Caller struct {
	// Runner runs queries with the caller's credential and headers.
	op.Runner
	// Org and Branch come from the call; they are empty for none.
	Org, Branch urn.ID
	// Yield returns when the handler may go on computing, or with the reason why it must stop.
	Yield func() error
	// Reserve returns when the handler may hold a number of bytes in total, or with the reason why it must stop.
	Reserve func(bytes int) error
	// IsPublic reports whether the caller belongs to the public of a scope now.
	IsPublic func(scope urn.ID) (bool, error)
}

// Parse answers object.parse.
func Parse(ctx context.Context, caller Caller, in portable.ParseInput) (portable.Parsed, error) {
	content, err := decompress(caller, in.Bytes)
	if err != nil {
		return portable.Parsed{}, err
	}

	// The scan holds one parsed record at a time.
	held := len(content) + min(canon.ParsedSize(content), recordMemory)
	if err := caller.Reserve(held); err != nil {
		return portable.Parsed{}, err
	}

	source := &yieldingReader{content: bytes.NewReader(content), yield: caller.Yield}
	p := &parser{caller: caller, in: in, held: held, objectType: canon.NormalizeText(in.Type)}
	err = p.parse(ctx, io.NewSectionReader(source, 0, int64(len(content))))
	if err := cmp.Or(source.stopped, err); err != nil {
		return portable.Parsed{}, err
	}
	return p.out, nil
}

var gzipMagic = []byte{0x1F, 0x8B}

// decompress returns the content of a file. It returns a damaged one unchanged, since datafile has the error for it.
func decompress(caller Caller, file []byte) ([]byte, error) {
	if !bytes.HasPrefix(file, gzipMagic) {
		return file, nil
	}
	if err := caller.Reserve(min(maxDeflateRatio*len(file), 2*portable.MaxFileBytes)); err != nil {
		return nil, err
	}
	var content []byte
	r, err := gzip.NewReader(bytes.NewReader(file))
	if err == nil {
		content, err = io.ReadAll(io.LimitReader(r, portable.MaxFileBytes+1))
	}
	switch {
	case len(content) > portable.MaxFileBytes:
		return nil, tooLarge("has more than %d MiB after decompression", portable.MaxFileBytes>>20)
	case err != nil:
		content = file
	case bytes.HasPrefix(content, gzipMagic):
		return nil, invalidFile("is compressed twice; decompress it")
	}
	return content, nil
}

// yieldingReader lets other calls compute between two reads.
type yieldingReader struct {
	content io.ReaderAt
	yield   func() error
	// stopped is the first error of yield. datafile would report it as a damaged file.
	stopped error
}

// ReadAt implements io.ReaderAt.
func (r *yieldingReader) ReadAt(b []byte, offset int64) (int, error) {
	if r.stopped == nil {
		r.stopped = r.yield()
	}
	if r.stopped != nil {
		return 0, r.stopped
	}
	return r.content.ReadAt(b, offset)
}

// parser is one call of Parse.
type parser struct {
	caller     Caller
	in         portable.ParseInput
	objectType string
	file       *datafile.File
	out        portable.Parsed
	// held is the memory of the call without its rows.
	held int
}

func (p *parser) parse(ctx context.Context, content *io.SectionReader) error {
	if err := p.scan(content); err != nil {
		return err
	}

	texts := min(content.Size()+nameBytes(p.file.Columns)*int64(p.file.Count), maxRowBytes)
	if err := p.reserve(int(texts)); err != nil {
		return err
	}

	p.out = portable.Parsed{Format: p.file.Format, Encoding: p.file.Encoding, Keys: []string{}, Notes: []string{}}
	plan, err := p.prepare(ctx)
	if err != nil {
		return err
	}

	if p.file.Sheet != "" {
		p.out.Format = "xlsx"
		p.out.Sheet = p.file.Sheet
		p.out.Sheets = p.file.Sheets
	}

	if p.file.HasObjectIDs() {
		p.note("the column id has IDs of objects, and is imported as data; the objects with these IDs are not updated")
	}
	if p.file.Files > 0 {
		p.note(fmt.Sprintf("files are left out: %d; weir import can import them", p.file.Files))
	}

	if err := p.describeColumns(ctx, plan); err != nil {
		return err
	}

	if err := p.readRows(plan); err != nil {
		return err
	}

	if err := p.linkRows(ctx, plan); err != nil {
		return err
	}

	// linkRows has looked up all targets, and has reserved their memory.
	if err := plan.WarnOfLaterChanges(ctx, importplan.Untranslated); err != nil {
		return err
	}

	if len(p.out.Rows) == 0 && p.file.Count > 0 {
		p.note("the package has no objects of this type; omit the type to import all")
	}
	if p.in.Key == "" {
		return nil
	}
	return plan.RepeatedKeys(nil, p.markRepetition)
}

// reserve waits for the room for all rows, with texts of a size.
func (p *parser) reserve(texts int) error {
	return p.caller.Reserve(p.held + rowMemory*p.file.Count + copiesOfText*texts)
}

// prepare compares the file with the store.
func (p *parser) prepare(ctx context.Context) (*importplan.Plan, error) {
	d := &importplan.Destination{Runner: p.caller, Scope: p.in.ScopeID, Environment: cmp.Or(p.in.EnvironmentID, p.caller.Branch), Note: p.note}
	d.Warn = p.warn
	d.MatchColumns = p.in.MatchColumns

	err := d.FindOrg(ctx, p.caller.Org)
	if err == nil && p.objectType != "" {
		p.out.Keys, err = d.KeyNames(ctx, p.objectType)
	}
	if err != nil {
		return nil, err
	}
	p.out.OrgID = d.Org
	options := importplan.Options{Type: p.objectType, Key: p.in.Key, References: linesOf(p.in.References)}
	if len(options.References) > maxReferences {
		return nil, fault.Invalid("/references", "must have at most 16 lines")
	}

	plan, err := d.Prepare(ctx, p.file, options)
	_, isOfKey := errors.AsType[*importplan.KeyError](err)
	_, isOfReference := errors.AsType[*importplan.ReferenceError](err)
	if _, isOfFile := errors.AsType[*importplan.FileError](err); isOfKey || isOfReference || isOfFile {
		return nil, invalidFile(err.Error())
	}

	return plan, err
}

func linesOf(text string) []string {
	return strings.FieldsFunc(text, func(c rune) bool { return c == '\n' })
}

func (p *parser) warn(finding op.GuardFinding) {
	finding.Fix = withoutFlags(finding.Fix)
	p.out.Findings = append(p.out.Findings, finding)
}

func (p *parser) note(text string) { p.out.Notes = append(p.out.Notes, withoutFlags(text)) }

// scan parses the file, and refuses one that the node cannot return as rows.
func (p *parser) scan(content *io.SectionReader) (err error) {
	options := datafile.Options{Encoding: p.in.Encoding, Separator: p.in.Separator, Decimal: p.in.Decimal, HeaderLine: p.in.HeaderLine}
	options.Sheet = p.in.Sheet
	options.TimeZone = p.in.TimeZone
	options.Columns = linesOf(p.in.Columns)
	if len(options.Columns) > maxColumns {
		return fault.Invalid("/columns", "must have at most 1,000 lines")
	}

	var refused error

	ofContent := p.held
	limits := datafile.Limits{Record: maxRecord, Columns: maxColumns, Rows: maxRows, Unpacked: portable.MaxFileBytes}
	limits.Reserve = func(bytes int) error {
		bytes += ofContent + recordMemory
		if bytes > p.held && refused == nil {
			p.held = bytes + reserveStep
			refused = cmp.Or(p.caller.Reserve(p.held), p.caller.Yield())
		}

		return refused
	}

	p.file, err = datafile.ScanWithin(content, options, limits)
	switch {
	case refused != nil:
		return refused
	case errors.Is(err, datafile.ErrLargeWorkbook):
		return fault.New(fault.PayloadTooLarge, "the file %s, or import it with weir import", err)
	case errors.Is(err, datafile.ErrTooManyRows):
		return tooLarge("has more than %d rows", maxRows)
	case err != nil && p.file != nil && len(p.file.Sheets) > 1: // the user may have meant another one
		return invalidFile(err.Error()).With("sheets", p.file.Sheets[:min(len(p.file.Sheets), maxSheets)])
	case err != nil:
		return invalidFile(err.Error())
	case p.objectType == "" && p.file.Format != datafile.Package:
		return fault.Invalid("/type", "is missing; name the type of the objects, such as customer")
	case p.file.History:
		return invalidFile("is a package with earlier versions or deleted objects; import it with weir import")
	case len(p.file.Types) > maxTypes && p.objectType == "" && p.in.Key != "":
		return tooLarge("has more than %d types", maxTypes)
	case nameBytes(p.file.Columns)*int64(p.file.Count) > maxNameBytes:
		return tooLarge("has too many rows for the length of its header")
	}
	return nil
}

// nameBytes returns the size of the names in an object that has all columns.
func nameBytes(columns []*datafile.Column) (size int64) {
	for _, c := range columns {
		for _, name := range c.Path {
			size += int64(len(name) + len(`"":{},`))
		}
	}
	return size
}

func (p *parser) describeColumns(ctx context.Context, plan *importplan.Plan) error {
	p.out.Columns = []portable.ParsedColumn{}
	for _, c := range p.file.Columns {
		column := portable.ParsedColumn{
			Position: c.Position(), Name: c.Name, Path: datafile.Name(c.Path), Pointer: c.Pointer(), Kind: string(c.Kind), Source: c.Source, Example: c.Example,
		}
		if c.Source == datafile.FromOption {
			column.Source = "option"
		}

		keys, err := plan.TargetKeys(ctx, c)
		if err != nil {
			return err
		}

		if keys != nil {
			column.TargetKeys = &keys
		}

		p.out.Columns = append(p.out.Columns, column)
	}

	return nil
}

// readRows adds the records that weir import would send or report.
func (p *parser) readRows(plan *importplan.Plan) error {
	p.out.Rows = make([]portable.ParsedRow, 0, p.file.Count)
	size := 0

	return p.file.Each(func(record datafile.Record) error {
		if !plan.Imports(&record) {
			return nil
		}

		row := portable.ParsedRow{Line: record.Line, Type: record.Type, Reason: record.Reason}
		if record.Err != nil {
			row.Error = withoutFlags(record.Err.Error())
		} else {
			row.Data, row.Warning = string(record.Data), plan.Warning(&record)
		}
		size += len(row.Type) + len(row.Reason) + len(row.Error) + len(row.Data) + len(row.Warning)
		if size > maxRowBytes {
			return tooLarge("has rows of more than %d MiB as JSON", maxRowBytes>>20)
		}
		if err := p.reserve(size); err != nil { // escapes and errors can exceed the estimate
			return err
		}
		p.out.Rows = append(p.out.Rows, row)
		return p.caller.Yield()
	})
}

func (p *parser) markRepetition(row, earlier importplan.RowAt) {
	p.out.Rows[row.Index].Repeats = int(earlier.Line)
}

func tooLarge(format string, args ...any) error {
	return fault.New(fault.PayloadTooLarge, "the file %s; split it, or import it with weir import", fmt.Sprintf(format, args...))
}

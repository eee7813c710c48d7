package host

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/weir-store/weir/worker/plugin/frame"
)

const (
	tableSection  = 4
	memorySection = 5
	exportSection = 7
	startSection  = 8
	pageSize      = 64 << 10
	maxTables     = 100
	maxEntries    = 1 << 20 // of all tables together; an entry takes 8 bytes
)

var errMalformed = errors.New("the file is not valid WebAssembly: a section is incomplete or malformed")

// startExport is the name under which bound exports the start function of a module.
const startExport = "\x00start"

// bound returns the module with a maximum for each table, which wazero does not limit. It refuses a module whose memory or
// tables are too large from the start. The start function becomes an export, so that creating an instance runs no code.
func bound(module []byte) ([]byte, error) {
	sections, err := split(module[len(header):])
	if err != nil {
		return nil, err
	}
	out := append(make([]byte, 0, len(module)+8*maxTables), header...)
	start := slices.IndexFunc(sections, func(s section) bool { return s.id == startSection })
	for i, s := range sections {
		in := &decoder{rest: s.content}
		switch s.id {
		case memorySection:
			in.number() // wazero refuses a second memory
			if pages, _ := in.limits(); pages > frame.MaxMemory/pageSize {
				return nil, fmt.Errorf("the module needs too much memory: it begins with %d MiB, and the limit is %d MiB", (pages+15)/16, frame.MaxMemory>>20)
			}
		case tableSection:
			s.content, err = boundTables(in)
		case exportSection:
			if start >= 0 {
				s.content, err = exportStart(in, sections[start].content)
			}
		case startSection:
			if i == start {
				continue
			}
			err = errMalformed
		}
		if err != nil {
			return nil, err
		}
		out = append(binary.AppendUvarint(binary.AppendUvarint(out, s.id), uint64(len(s.content))), s.content...)
	}
	return out, nil
}

type section struct {
	id      uint64
	content []byte
}

func split(data []byte) (sections []section, _ error) {
	for in := (&decoder{rest: data}); len(in.rest) > 0; {
		id, size := in.number(), in.number()
		if in.failed || size > uint64(len(in.rest)) {
			return nil, errMalformed
		}
		sections = append(sections, section{id, in.rest[:size]})
		in.rest = in.rest[size:]
	}
	return sections, nil
}

// exportStart returns the exports together with startExport. function is the encoded index of the start function.
func exportStart(exports *decoder, function []byte) ([]byte, error) {
	count := exports.number()
	if exports.failed {
		return nil, errMalformed
	}
	const kindFunction = 0
	name := append([]byte{byte(len(startExport))}, startExport...)
	return slices.Concat(binary.AppendUvarint(nil, count+1), exports.rest, name, []byte{kindFunction}, function), nil
}

func boundTables(in *decoder) ([]byte, error) {
	count := in.number()
	if count > maxTables {
		return nil, fmt.Errorf("the module has %d tables, and the limit is %d", count, maxTables)
	}
	out := []byte{byte(count)}
	for range count {
		kind := in.number()
		least, most := in.limits()
		if kind != 0x70 && kind != 0x6f { // funcref and externref
			return nil, errMalformed
		}
		if least > maxEntries/count {
			return nil, fmt.Errorf("a table of the module has %d entries, and the limit is %d", least, maxEntries/count)
		}
		out = binary.AppendUvarint(binary.AppendUvarint(append(out, byte(kind), 1), least), min(most, maxEntries/count))
	}
	if in.failed || len(in.rest) > 0 {
		return nil, errMalformed
	}
	return out, nil
}

// decoder reads the numbers of WebAssembly's binary format.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) number() uint64 {
	value, size := binary.Uvarint(d.rest)
	d.failed = d.failed || size <= 0
	d.rest = d.rest[max(size, 0):]
	return value
}

func (d *decoder) limits() (least, most uint64) {
	flags, least := d.number(), d.number()
	d.failed = d.failed || flags > 1
	if flags == 0 {
		return least, 1 << 32
	}
	return least, d.number()
}

package host

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/weir-store/weir/worker/plugin/frame"
)

const (
	tableSection  = 4
	memorySection = 5
	pageSize      = 64 << 10
	maxTables     = 100
	maxEntries    = 1 << 20 // of all tables together; an entry takes 8 bytes
)

var errMalformed = errors.New("the file is not valid WebAssembly: a section is incomplete or malformed")

// bound returns the module with a maximum for each table, which wazero does not limit. It refuses a module whose memory or
// tables are too large from the start.
func bound(module []byte) ([]byte, error) {
	out := append(make([]byte, 0, len(module)+8*maxTables), header...)
	for in := (&decoder{rest: module[len(header):]}); len(in.rest) > 0; {
		id, size := in.number(), in.number()
		if in.failed || size > uint64(len(in.rest)) {
			return nil, errMalformed
		}
		content := in.rest[:size]
		in.rest = in.rest[size:]
		section := &decoder{rest: content}
		switch id {
		case memorySection:
			section.number() // wazero refuses a second memory
			if pages, _ := section.limits(); pages > frame.MaxMemory/pageSize {
				return nil, fmt.Errorf("the module needs too much memory: it begins with %d MiB, and the limit is %d MiB", (pages+15)/16, frame.MaxMemory>>20)
			}
		case tableSection:
			var err error
			if content, err = boundTables(section); err != nil {
				return nil, err
			}
		}
		out = append(binary.AppendUvarint(binary.AppendUvarint(out, id), uint64(len(content))), content...)
	}
	return out, nil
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

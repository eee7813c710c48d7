// Package wasm contains small WebAssembly modules for tests of plugins. The first line of each source in modules describes it.
// After a change, run wat2wasm on the source in that folder.
package wasm

import (
	"embed"
	"encoding/binary"
	"slices"
)

//go:embed modules/*.wasm
var modules embed.FS

// Module returns the module that was compiled from modules/NAME.wat. It panics if there is none.
func Module(name string) []byte {
	module, err := modules.ReadFile("modules/" + name + ".wasm")
	if err != nil {
		panic(err)
	}
	return module
}

// Printing returns a module that prints stdout and exits with 0. For an after-hook, the lines of stdout are requests.
func Printing(stdout string) []byte {
	// The memory begins with the arguments of fd_write: the address and the length of the text, and room for the result.
	data := binary.LittleEndian.AppendUint32([]byte{12, 0, 0, 0}, uint32(len(stdout)))
	data = append(append(data, 0, 0, 0, 0), stdout...)
	section := func(id byte, content string) []byte { return append([]byte{id}, sized(content)...) }
	return slices.Concat(
		[]byte("\x00asm\x01\x00\x00\x00"),
		section(1, "\x02\x60\x04\x7f\x7f\x7f\x7f\x01\x7f\x60\x00\x00"),                    // types of fd_write and _start
		section(2, "\x01\x16wasi_snapshot_preview1\x08fd_write\x00\x00"),                  // imports
		section(3, "\x01\x01"),                                                            // functions
		section(5, "\x01\x00"+string(binary.AppendUvarint(nil, uint64(len(data)>>16+1)))), // pages of memory
		section(7, "\x02\x06memory\x02\x00\x06_start\x00\x01"),                            // exports
		section(10, "\x01"+sized("\x00\x41\x01\x41\x00\x41\x01\x41\x08\x10\x00\x1a\x0b")), // one call of fd_write
		section(11, "\x01\x00\x41\x00\x0b"+sized(string(data))),                           // data at address 0
	)
}

func sized(content string) string {
	return string(binary.AppendUvarint(nil, uint64(len(content)))) + content
}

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
func Printing(stdout string) []byte { return assemble(stdout, "") }

// Asking returns an after-hook that makes requests, and then copies 4 KiB of its input to its log: the event, and the replies. With
// trap, the run then fails.
func Asking(requests string, trap bool) []byte {
	code := "\x41\x04\x41\x80\x20\x36\x02\x00" + // set the length to 4096
		"\x41\x00\x41\x00\x41\x01\x41\x04\x10\x01\x1a" + // fd_read, which replaces the length
		"\x41\x02\x41\x00\x41\x01\x41\x08\x10\x00\x1a" // fd_write to the standard error
	if trap {
		code += "\x00"
	}
	return assemble(requests, code)
}

// assemble returns a module that prints stdout, and then runs further instructions.
func assemble(stdout, code string) []byte {
	// The memory begins with the arguments of fd_write: the address and the length of the text, and room for the result.
	data := binary.LittleEndian.AppendUint32([]byte{12, 0, 0, 0}, uint32(len(stdout)))
	data = append(append(data, 0, 0, 0, 0), stdout...)
	const wasi = "\x16wasi_snapshot_preview1"
	section := func(id byte, content string) []byte { return append([]byte{id}, sized(content)...) }
	return slices.Concat(
		[]byte("\x00asm\x01\x00\x00\x00"),
		section(1, "\x02\x60\x04\x7f\x7f\x7f\x7f\x01\x7f\x60\x00\x00"),                            // types of fd_write and _start
		section(2, "\x02"+wasi+"\x08fd_write\x00\x00"+wasi+"\x07fd_read\x00\x00"),                 // imports
		section(3, "\x01\x01"),                                                                    // functions
		section(5, "\x01\x00"+string(binary.AppendUvarint(nil, uint64(len(data)>>16+1)))),         // pages of memory
		section(7, "\x02\x06memory\x02\x00\x06_start\x00\x02"),                                    // exports
		section(10, "\x01"+sized("\x00\x41\x01\x41\x00\x41\x01\x41\x08\x10\x00\x1a"+code+"\x0b")), // fd_write, and the code
		section(11, "\x01\x00\x41\x00\x0b"+sized(string(data))),                                   // data at address 0
	)
}

func sized(content string) string {
	return string(binary.AppendUvarint(nil, uint64(len(content)))) + content
}

// Package frame defines the messages between a node and the process of a plugin, and the limits that both enforce.
package frame

import (
	"encoding/binary"
	"errors"
	"io"
)

// The limits of a run.
const (
	MaxMemory   = 64 << 20
	MaxOutput   = 1 << 20
	MaxRequests = 100
	MaxLog      = 4 << 10
	MaxInput    = MaxMemory // of a module, its machine code, an input or a reply
)

// Kind is the first byte of a frame.
type Kind byte

// Frames of the node.
const (
	Cached Kind = iota + 1 // precedes Module; the Code frames of an earlier process, or nothing
	Module                 // the module; the answer is Ready or Failed
	Before                 // the input of a before-hook
	After                  // the input of an after-hook
	Reply                  // the answer to Request or Sleep
	Stop                   // ends the run, in place of a Reply
)

// Frames of the process.
const (
	Ready   Kind = iota + 16 // the process is confined, has compiled the module, or has cleaned up after a run
	Request                  // a line of an after-hook's standard output
	Sleep                    // nanoseconds as a varint
	Log                      // a part of the standard error
	Done                     // the run succeeded; contains the standard output of a before-hook
	Failed                   // a Failure as JSON
	Code                     // a part of the machine code, during the compilation
)

// The reasons of a Failure.
const (
	InvalidModule = "invalid-module"
	Timeout       = "timeout"
	Memory        = "memory"
	Output        = "output"
	Requests      = "requests"
	Exit          = "exit"
	Trap          = "trap"
	Crashed       = "crashed"
)

// Failure is the content of a Failed frame.
type Failure struct {
	Reason     string
	ExitStatus int
	Detail     string
}

// Frame is one message. On the pipe, four bytes with the length of Data follow the kind.
type Frame struct {
	Kind Kind
	Data []byte
}

// Write writes f to w.
func Write(w io.Writer, f Frame) error {
	head := binary.BigEndian.AppendUint32([]byte{byte(f.Kind)}, uint32(len(f.Data)))
	_, err := w.Write(append(head, f.Data...))
	return err
}

// Read reads a frame with at most limit bytes of data.
func Read(r io.Reader, limit uint32) (Frame, error) {
	var head [5]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return Frame{}, err
	}
	size := binary.BigEndian.Uint32(head[1:])
	if size > limit {
		return Frame{}, errors.New("frame is too large")
	}
	f := Frame{Kind(head[0]), make([]byte, size)}
	_, err := io.ReadFull(r, f.Data)
	return f, err
}

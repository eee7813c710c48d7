package host

import (
	"bytes"
	"crypto/sha256"
	"io"
	"reflect"
	"slices"

	"github.com/tetratelabs/wazero"

	"github.com/weir-store/weir/worker/plugin/frame"
)

// codeCache exchanges the machine code of the module with the node, so that a later process need not compile it again. It implements
// the interface of wazero's file cache. The code is prefixed with its key, which covers the module and the features of the processor.
type codeCache struct {
	cached []byte
	keep   func(part []byte)
}

// compilationCache returns a cache of wazero that stores its code in c. The public constructor takes only a folder, and this process
// must not open files, so the field is set by reflection. TestCachedCodeIsUsed fails if an upgrade of wazero changes the field.
func (c *codeCache) compilationCache() wazero.CompilationCache {
	cache := wazero.NewCompilationCache()
	field := reflect.ValueOf(cache).Elem().FieldByName("fileCache")
	reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem().Set(reflect.ValueOf(c))
	return cache
}

// Get returns the cached code once, and releases its memory.
func (c *codeCache) Get(key [sha256.Size]byte) (io.ReadCloser, bool, error) {
	code, found := bytes.CutPrefix(c.cached, key[:])
	c.cached = nil
	return io.NopCloser(bytes.NewReader(code)), found, nil
}

// Add passes on new code in parts that fit into a frame.
func (c *codeCache) Add(key [sha256.Size]byte, code io.Reader) error {
	c.keep(key[:])
	_, err := io.Copy(c, code)
	return err
}

func (c *codeCache) Write(code []byte) (int, error) {
	for part := range slices.Chunk(code, frame.MaxOutput) {
		c.keep(part)
	}
	return len(code), nil
}

// Delete does nothing: wazero calls it for the code of another version, which Add then replaces.
func (*codeCache) Delete([sha256.Size]byte) error { return nil }

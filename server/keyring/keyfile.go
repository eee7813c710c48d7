package keyring

import (
	"context"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/weir-store/weir/internal/textfile"
)

const maxKeyFile = 64 << 10

// localKey is the wrapper file:PATH.
type localKey struct {
	path   string
	secret func() ([]byte, error)
}

// NewKeyFile returns the wrapper for a file with at least 32 random bytes or characters, or with a
// keyring that is not wrapped. It reads the file at each call.
func NewKeyFile(path string) Wrapper {
	return &localKey{path: path, secret: func() ([]byte, error) { return readKeyFile(path) }}
}

// asKeyFile returns NewKeyFile for the file that the keyring was read from, without reading it again.
func (k *Keyring) asKeyFile(path string) Wrapper {
	return &localKey{path: path, secret: func() ([]byte, error) { return k.secret, nil }}
}

func readKeyFile(path string) ([]byte, error) {
	var secret []byte
	file, err := os.Open(path)
	if err == nil {
		secret, err = io.ReadAll(io.LimitReader(file, maxKeyFile+1))
		err = errors.Join(err, file.Close())
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, Refuse("the key file cannot be read: %v", failed.Err)
	} else if err != nil {
		return nil, err
	}
	if len(secret) > maxKeyFile {
		return nil, Refuse("the key file is larger than 64 KiB")
	}
	if f, err := ParseFile(secret); err == nil && f.Wrapped() {
		return nil, Refuse("the key file is a wrapped keyring")
	} else if err == nil {
		return f.plain.secret, nil
	}
	if text, err := textfile.Decode(secret); err == nil { // editors change line ends
		secret = []byte(strings.TrimSpace(text))
	}
	if len(secret) < KeySize {
		return nil, Refuse("the key file has fewer than %d bytes; create one with openssl rand -hex 32", KeySize)
	}
	return secret, nil
}

func (l *localKey) aead() (cipher.AEAD, error) {
	secret, err := l.secret()
	if err != nil {
		return nil, err
	}
	key, err := hkdf.Key(sha256.New, secret, nil, "weir/keyring-wrap", KeySize)
	if err != nil {
		return nil, err
	}
	return newAEAD(key)
}

// Name implements Wrapper.
func (l *localKey) Name() string { return "file:" + l.path }

// Wrap implements Wrapper.
func (l *localKey) Wrap(_ context.Context, cluster string, key []byte) (wrapped []byte, version string, err error) {
	aead, err := l.aead()
	if err != nil {
		return nil, "", err
	}
	return aead.Seal(nil, nil, key, []byte(cluster)), "", nil
}

// Unwrap implements Wrapper.
func (l *localKey) Unwrap(_ context.Context, cluster string, c Copy) (key []byte, version string, err error) {
	aead, err := l.aead()
	if err != nil {
		return nil, "", err
	}
	if key, err = aead.Open(nil, nil, c.Wrapped, []byte(cluster)); err != nil {
		return nil, "", Refuse("the key file contains another key")
	}
	return key, "", nil
}

// Superseded implements Wrapper. A key file has no versions.
func (*localKey) Superseded(context.Context, string, Copy) (bool, error) { return false, nil }

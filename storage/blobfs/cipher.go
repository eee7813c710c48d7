package blobfs

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"hash/crc32"
)

// Key is the random key of an upload.
type Key [32]byte

// cipher returns AES-256-GCM under a key for one part. A part is written once, so the number of a chunk is a safe nonce.
func (k *Key) cipher(part PartID) cipher.AEAD {
	mac := hmac.New(sha256.New, k[:])
	mac.Write(part[:])
	block, _ := aes.NewCipher(mac.Sum(nil)) // fails only for other sizes
	aead, _ := cipher.NewGCM(block)
	return aead
}

func nonce(id ChunkID) []byte {
	return binary.BigEndian.AppendUint32(make([]byte, 8, 12), uint32(id.Number))
}

// Seal returns the stored form of a chunk. It overwrites plain, and allocates nothing if that has room for Overhead.
func (k *Key) Seal(id ChunkID, plain []byte) []byte {
	sealed := k.cipher(id.Part).Seal(plain[:0], nonce(id), plain, id.binding(len(plain)+Overhead))
	return binary.BigEndian.AppendUint32(sealed, checksum(id, sealed))
}

// Open appends the plain bytes of a stored chunk to dst, or returns ErrDamaged.
func (k *Key) Open(dst []byte, id ChunkID, chunk []byte) ([]byte, error) {
	if len(chunk) < Overhead {
		return nil, ErrDamaged
	}
	plain, err := k.cipher(id.Part).Open(dst, nonce(id), chunk[:len(chunk)-crc32.Size], id.binding(len(chunk)))
	if err != nil {
		return nil, ErrDamaged
	}
	return plain, nil
}

package testkit

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strconv"

	"filippo.io/mldsa"
)

// Witness is a witness with its private key. It implements C2SP tlog-cosignature without code
// of Weir.
type Witness struct {
	name string
	// raw is the public key with its type as prefix.
	raw  []byte
	sign func(text []byte, at uint64) []byte
}

// NewWitness returns a witness with an Ed25519 key, which is derived from its name.
func NewWitness(name string) *Witness {
	seed := sha256.Sum256([]byte(name))
	key := ed25519.NewKeyFromSeed(seed[:])
	return &Witness{name: name, raw: append([]byte{4}, key.Public().(ed25519.PublicKey)...), sign: func(text []byte, at uint64) []byte {
		return ed25519.Sign(key, append([]byte("cosignature/v1\ntime "+strconv.FormatUint(at, 10)+"\n"), text...))
	}}
}

// NewPostQuantumWitness returns a witness with an ML-DSA-44 key, which is derived from its
// name.
func NewPostQuantumWitness(name string) *Witness {
	seed := sha256.Sum256([]byte(name))
	key, err := mldsa.NewPrivateKey(mldsa.MLDSA44(), seed[:])
	if err != nil {
		panic(err) // the seed has the right length
	}
	return &Witness{name: name, raw: append([]byte{6}, key.PublicKey().Bytes()...), sign: func(text []byte, at uint64) []byte {
		signature, err := key.SignDeterministic(cosignedMessage(name, text, at), nil)
		if err != nil {
			panic(err)
		}
		return signature
	}}
}

// cosignedMessage is the structure that ML-DSA-44 keys sign.
func cosignedMessage(name string, text []byte, at uint64) []byte {
	lines := bytes.Split(text, []byte("\n"))
	size, err := strconv.ParseUint(string(lines[1]), 10, 64)
	if err != nil {
		panic(err)
	}
	root, err := base64.StdEncoding.DecodeString(string(lines[2]))
	if err != nil {
		panic(err)
	}
	var m bytes.Buffer
	fmt.Fprintf(&m, "subtree/v1\n\x00%c%s", len(name), name)
	for _, part := range []any{at, uint8(len(lines[0])), lines[0], uint64(0), size, root} {
		if err := binary.Write(&m, binary.BigEndian, part); err != nil {
			panic(err)
		}
	}
	return m.Bytes()
}

func (w *Witness) id() []byte {
	sum := sha256.Sum256(append([]byte(w.name+"\n"), w.raw...))
	return sum[:4]
}

// VerifierKey returns the public key: name, hash and key.
func (w *Witness) VerifierKey() string {
	return fmt.Sprintf("%s+%x+%s", w.name, w.id(), base64.StdEncoding.EncodeToString(w.raw))
}

// Cosign returns the signature line for the text of a checkpoint, at a time in seconds
// since 1970.
func (w *Witness) Cosign(text []byte, at uint64) string {
	signature := append(binary.BigEndian.AppendUint64(w.id(), at), w.sign(text, at)...)
	return "— " + w.name + " " + base64.StdEncoding.EncodeToString(signature) + "\n"
}

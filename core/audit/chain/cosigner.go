package chain

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"fmt"
)

// WitnessName returns the name of the key with which the cluster of a log cosigns the checkpoints
// of other logs. It is also the label of the key's seed.
func WitnessName(origin string) string { return origin + "/witness" }

// Cosigner is the private Ed25519 key of a witness.
type Cosigner struct {
	name    string
	private ed25519.PrivateKey
	// public is the public key with its type as prefix.
	public []byte
}

// NewCosigner returns the key of a witness for its name and a secret seed.
func NewCosigner(name string, seed [32]byte) *Cosigner {
	private := ed25519.NewKeyFromSeed(seed[:])
	return &Cosigner{name: name, private: private, public: append([]byte{typeEd25519}, private.Public().(ed25519.PublicKey)...)}
}

// VerifierKey returns the public key in the format that ParseWitness reads.
func (c *Cosigner) VerifierKey() string {
	return fmt.Sprintf("%s+%08x+%s", c.name, keyHash(c.name, c.public), base64.StdEncoding.EncodeToString(c.public))
}

// Cosign returns the cosignature/v1 line, with its newline, for the text of a checkpoint at a time
// in seconds since 1970.
func (c *Cosigner) Cosign(text string, seconds uint64) string {
	raw := binary.BigEndian.AppendUint32(nil, keyHash(c.name, c.public))
	raw = binary.BigEndian.AppendUint64(raw, seconds)
	raw = append(raw, ed25519.Sign(c.private, CosignedText([]byte(text), seconds))...)
	return signatureLine(c.name, base64.StdEncoding.EncodeToString(raw))
}

package partner

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"
)

// witness makes cosignatures, as in https://c2sp.org/tlog-cosignature.
type witness struct {
	name    string
	private ed25519.PrivateKey
}

func (w witness) public() []byte { return append([]byte{4}, w.private.Public().(ed25519.PublicKey)...) }

func keyID(name string, public []byte) []byte {
	sum := sha256.Sum256(append([]byte(name+"\n"), public...))
	return sum[:4]
}

func (w witness) key() string {
	return fmt.Sprintf("%s+%x+%s", w.name, keyID(w.name, w.public()), base64.StdEncoding.EncodeToString(w.public()))
}

func cosignedText(stamp []byte, checkpoint string) []byte {
	return fmt.Appendf(nil, "cosignature/v1\ntime %d\n%s", binary.BigEndian.Uint64(stamp), checkpoint)
}

func (w witness) cosign(checkpoint string) string {
	stamp := binary.BigEndian.AppendUint64(nil, uint64(time.Now().Unix()))
	signature := slices.Concat(keyID(w.name, w.public()), stamp, ed25519.Sign(w.private, cosignedText(stamp, checkpoint)))
	return "— " + w.name + " " + base64.StdEncoding.EncodeToString(signature) + "\n"
}

// Cosigns reports whether a signature line by a witness key covers the three lines of a checkpoint.
func Cosigns(key, line, checkpoint string) bool {
	parts, fields := strings.SplitN(key, "+", 3), strings.Fields(line)
	if len(parts) != 3 || len(fields) != 3 || fields[0] != "—" || fields[1] != parts[0] {
		return false
	}
	public, keyErr := base64.StdEncoding.DecodeString(parts[2])
	signature, lineErr := base64.StdEncoding.DecodeString(fields[2])
	return keyErr == nil && lineErr == nil && len(public) == 33 && public[0] == 4 && len(signature) == 76 &&
		slices.Equal(signature[:4], keyID(parts[0], public)) && ed25519.Verify(public[1:], cosignedText(signature[4:12], checkpoint), signature[12:])
}

package password

import (
	"crypto/hmac"
	"crypto/sha1" // authenticator apps use SHA-1 (RFC 6238)
	"crypto/subtle"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"github.com/weir-store/weir/core/state"
)

// step is how long a one-time password is current.
const step = 30 * time.Second

// Step returns the time step of a one-time password (RFC 6238: SHA-1, six digits), if it is
// the current one or next to it. The seed is in base 32.
func (*Hasher) Step(seed, code string, at state.Time) (found uint64, ok bool) {
	secret, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(seed)
	if err != nil {
		return 0, false
	}
	code = strings.ReplaceAll(code, " ", "")
	now := uint64(at) / uint64(step/time.Microsecond)
	for _, n := range []uint64{now - 1, now, now + 1} {
		if subtle.ConstantTimeCompare([]byte(oneTime(secret, n)), []byte(code)) == 1 {
			found, ok = n, true
		}
	}
	return found, ok
}

// oneTime returns the password of a time step (RFC 4226, section 5.3).
func oneTime(secret []byte, n uint64) string {
	h := hmac.New(sha1.New, secret)
	h.Write(binary.BigEndian.AppendUint64(nil, n))
	sum := h.Sum(nil)
	at := sum[len(sum)-1] & 0x0F
	return fmt.Sprintf("%06d", binary.BigEndian.Uint32(sum[at:at+4])&0x7FFFFFFF%1_000_000)
}

// Package signature signs and verifies messages as the Standard Webhooks specification defines:
// HMAC-SHA256 over the id, the timestamp and the body.
package signature

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strconv"
	"strings"
	"time"
)

// The headers of a signed message.
const (
	HeaderID        = "Webhook-Id"
	HeaderTimestamp = "Webhook-Timestamp"
	HeaderSignature = "Webhook-Signature"
)

// Tolerance is the maximum difference between the timestamp of a message and the receiver's clock.
const Tolerance = 5 * time.Minute

const secretPrefix = "whsec_"

// The errors contain neither secrets nor parts of the message.
var (
	ErrSecret    = errors.New("the secret is missing or malformed; use whsec_ followed by base64")
	ErrHeader    = errors.New("the header webhook-id, webhook-timestamp or webhook-signature is missing or malformed")
	ErrMismatch  = errors.New("no signature matches; check the secret, and that the body is unchanged")
	ErrTimestamp = errors.New("webhook-timestamp is more than 5 minutes from the current time; check the clocks")
)

// Secret returns a key in the form that users see.
func Secret(key []byte) string { return secretPrefix + base64.StdEncoding.EncodeToString(key) }

// Key decodes a secret. It ignores surrounding white space, and the prefix and the padding are optional.
func Key(secret string) ([]byte, error) {
	key, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.TrimPrefix(strings.TrimSpace(secret), secretPrefix), "=\r\n"))
	if err != nil || len(key) == 0 {
		return nil, ErrSecret
	}
	return key, nil
}

// Sign returns the value of [HeaderSignature], with one signature for each key.
func Sign(keys [][]byte, id string, at time.Time, body []byte) string {
	all := make([]string, len(keys))
	for i, key := range keys {
		all[i] = sign(key, id, at.Unix(), body)
	}
	return strings.Join(all, " ")
}

// Check verifies the values of the three headers. It returns nil if one of the keys signed the
// message within [Tolerance] of now. It returns [ErrTimestamp] only for a valid signature.
func Check(keys [][]byte, id, timestamp, signatures string, body []byte, now time.Time) error {
	seconds, err := strconv.ParseInt(timestamp, 10, 64)
	if err != nil || id == "" || signatures == "" {
		return ErrHeader
	}
	for _, key := range keys {
		want := []byte(sign(key, id, seconds, body))
		for got := range strings.SplitSeq(signatures, " ") {
			if !hmac.Equal([]byte(got), want) {
				continue
			}
			if !Recent(seconds, now) {
				return ErrTimestamp
			}
			return nil
		}
	}
	return ErrMismatch
}

// Recent reports whether a Unix time is within [Tolerance] of now.
func Recent(seconds int64, now time.Time) bool {
	return now.Add(-Tolerance).Unix() <= seconds && seconds <= now.Add(Tolerance).Unix()
}

func sign(key []byte, id string, seconds int64, body []byte) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(id + "." + strconv.FormatInt(seconds, 10) + "."))
	mac.Write(body)
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

package inbox

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/events/signature"
	"github.com/weir-store/weir/core/op"
)

// request is a request to a source. The errors about it contain no part of it, since the source stores them.
type request struct {
	op.SignedRequest
	source *Source
	now    time.Time
}

func (r *request) header(name string) string {
	return strings.TrimSpace(r.Headers[strings.ToLower(name)])
}

var errTimestamp = errors.New("the timestamp of the signature is more than 5 minutes from the current time; check the clocks")

func malformed(headers string) error {
	return fmt.Errorf("%s is missing or malformed; check that the scheme of the source fits the sender", headers)
}

// verifyStandard checks a signature of Standard Webhooks in the headers that begin with prefix.
func verifyStandard(r *request, secret, prefix string) error {
	k, err := signature.Key(secret)
	if err != nil {
		return err
	}
	err = signature.Check([][]byte{k}, r.header(prefix+"-id"), r.header(prefix+"-timestamp"), r.header(prefix+"-signature"), []byte(r.Body), r.now)
	switch {
	case errors.Is(err, signature.ErrHeader):
		return malformed(fmt.Sprintf("the header %[1]s-id, %[1]s-timestamp or %[1]s-signature", prefix))
	case errors.Is(err, signature.ErrTimestamp):
		return errTimestamp
	}
	return err
}

func verifyHex(r *request, secret, header string) error {
	got, err := hex.DecodeString(strings.TrimPrefix(strings.ToLower(r.header(header)), "sha256="))
	if err != nil || len(got) != sha256.Size {
		return malformed("the signature header")
	}
	return r.match(secret, "", got)
}

func verifyShopify(r *request, secret string) error {
	got, err := base64.StdEncoding.DecodeString(r.header("X-Shopify-Hmac-Sha256"))
	if err != nil || len(got) != sha256.Size {
		return malformed("the header X-Shopify-Hmac-Sha256")
	}
	return r.match(secret, "", got)
}

// verifyStripe accepts any of the signatures v1: Stripe sends one for each secret while it is rolled. The key is the
// whole secret, with whsec_.
func verifyStripe(r *request, secret string) error {
	var timestamp string
	var signatures [][]byte
	for pair := range strings.SplitSeq(r.header("Stripe-Signature"), ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(pair), "=")
		if got, err := hex.DecodeString(value); name == "v1" && err == nil {
			signatures = append(signatures, got)
		} else if name == "t" {
			timestamp = value
		}
	}
	if timestamp == "" || signatures == nil {
		return malformed("the header Stripe-Signature")
	}
	if err := r.match(secret, timestamp+".", signatures...); err != nil {
		return err
	}
	return r.checkTime(timestamp)
}

func verifySlack(r *request, secret string) error {
	timestamp := r.header("X-Slack-Request-Timestamp")
	digits, versioned := strings.CutPrefix(r.header("X-Slack-Signature"), "v0=")
	got, err := hex.DecodeString(digits)
	if err != nil || !versioned || timestamp == "" {
		return malformed("the header X-Slack-Signature or X-Slack-Request-Timestamp")
	}
	if err := r.match(secret, "v0:"+timestamp+":", got); err != nil {
		return err
	}
	return r.checkTime(timestamp)
}

// match returns an error unless one of the signatures is the HMAC-SHA256 of a prefix and the body.
func (r *request) match(secret, prefix string, signatures ...[]byte) error {
	want := canon.HMAC([]byte(secret), []byte(prefix+r.Body))
	if !slices.ContainsFunc(signatures, func(got []byte) bool { return hmac.Equal(got, want[:]) }) {
		return signature.ErrMismatch
	}
	return nil
}

func (r *request) checkTime(timestamp string) error {
	if seconds, err := strconv.ParseInt(timestamp, 10, 64); err != nil || !signature.Recent(seconds, r.now) {
		return errTimestamp
	}
	return nil
}

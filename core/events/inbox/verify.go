package inbox

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/events/signature"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// verify checks the signature of a request. It returns a digest that is equal for all deliveries of the message.
func verify(s *Source, secret string, r op.SignedRequest, now state.Time) (op.Digest, error) {
	header := func(name string) string { return strings.TrimSpace(r.Headers[strings.ToLower(name)]) }
	body := []byte(r.Body)
	if s.Scheme == Standard {
		k, err := signature.Key(secret)
		if err != nil {
			return op.Digest{}, err
		}
		id := header(signature.HeaderID)
		err = signature.Check([][]byte{k}, id, header(signature.HeaderTimestamp), header(signature.HeaderSignature), body, time.UnixMicro(int64(now)).UTC())
		return sha256.Sum256([]byte(id)), err
	}
	got, err := hex.DecodeString(strings.TrimPrefix(strings.ToLower(header(s.SignatureHeader)), "sha256="))
	if err != nil || len(got) != sha256.Size {
		return op.Digest{}, errors.New("the signature header of the source is missing, or is not 64 hexadecimal digits")
	}
	if want := canon.HMAC([]byte(secret), body); !hmac.Equal(got, want[:]) {
		return op.Digest{}, signature.ErrMismatch
	}
	return sha256.Sum256([]byte(cmp.Or(header(s.IDHeader), r.Body))), nil
}

// parseBody returns the body of a request in canonical form.
func parseBody(body string) (op.JSON, error) {
	v, f := canon.Parse([]byte(strings.TrimPrefix(body, "\uFEFF")))
	switch {
	case f != nil && f.Code == fault.MalformedRequest:
		return nil, fault.New(fault.UnsupportedMediaType, "the body is not JSON: %s", f.Detail)
	case f != nil:
		return nil, f
	case v.Kind != canon.Object:
		return nil, fault.New(fault.ValidationFailed, "the body must be a JSON object")
	}
	data := v.Append(nil)
	if urn.ContainsToken(data) {
		return nil, fault.New(fault.ValidationFailed, "the body must not contain bearer tokens or API keys of this cluster")
	}
	if _, f := canon.Canonical(slices.Concat([]byte(`{"id":0,"message":0,"data":`), data, []byte("}"))); f != nil {
		return nil, f // in the log, the members and the depth of the input count too
	}
	return data, nil
}

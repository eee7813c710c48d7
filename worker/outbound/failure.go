package outbound

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"strings"

	"github.com/weir-store/weir/core/fault"
)

// Explain returns the code of a failed call (address-not-allowed, dns, timeout, tls or connect) and a description.
// Unlike the text of the error, the description contains neither the URL nor an address.
func Explain(err error) (code, detail string) {
	var (
		refused     *fault.Fault
		name        *net.DNSError
		network     net.Error
		certificate *tls.CertificateVerificationError
		socket      *net.OpError
	)
	switch {
	case errors.As(err, &refused) && refused.Code == fault.ValidationFailed:
		return AddressNotAllowed, refused.Detail
	case errors.As(err, &name):
		return "dns", "the host name could not be resolved"
	case errors.As(err, &network) && network.Timeout():
		return "timeout", "the server did not answer in time"
	case errors.As(err, &certificate):
		return "tls", "the certificate of the server is expired, for another name, or from an unknown authority"
	case errors.Is(err, http.ErrSchemeMismatch), strings.Contains(err.Error(), "tls: "): // most errors of TLS have no type
		return "tls", "the TLS handshake failed"
	case errors.As(err, &socket) && socket.Op == "dial":
		return "connect", "the server refused the connection or is unreachable"
	}
	return "connect", "the connection ended without a valid answer"
}

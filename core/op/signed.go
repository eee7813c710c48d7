package op

// SignedRequest is an HTTP request as it was sent, so that Prepare can verify its signature; see Signed.
type SignedRequest struct {
	Body    string            `json:"body" op:"personal" doc:"the request body, byte for byte"`
	Headers map[string]string `json:"headers,omitempty" op:"personal" doc:"the request headers, with names in lower case"`
}

// IsText reports whether an operation is signed, and its request and response are text, not JSON.
func IsText(o *Operation) bool { return o.Signed && o.IsRaw }

package op

// SignedRequest is an HTTP request as it was sent, so that Prepare can verify its signature; see Spec.Signed.
type SignedRequest struct {
	Body    string            `json:"body" op:"personal" doc:"the request body, byte for byte"`
	Headers map[string]string `json:"headers,omitempty" op:"personal" doc:"the request headers, with names in lower case"`
}

// Package weirclient provides the Go client for tests. It is not part of loopback, which tests without code of Weir import.
package weirclient

import (
	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/tests/loopback"
)

// New is client.New with a transport that connects only to loopback addresses, unless an option replaces it.
func New(servers []string, token string, options ...client.Option) (*client.Client, error) {
	return client.New(servers, token, append([]client.Option{client.RoundTripper(loopback.Transport(nil))}, options...)...)
}

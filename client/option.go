package client

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"
)

// Option configures a client.
type Option func(*settings) error

type settings struct {
	attempts     int
	perAttempt   time.Duration
	backoff      time.Duration
	maxBackoff   time.Duration
	ownWrites    bool
	tls          *tls.Config
	roundTripper http.RoundTripper
	// firstIncarnation and saveIncarnation are the arguments of KeepIncarnation.
	firstIncarnation uint64
	saveIncarnation  func(uint64)
}

func defaults() settings {
	return settings{
		attempts:   10,
		perAttempt: 35 * time.Second, // longer than the request timeout of a node
		backoff:    25 * time.Millisecond,
		maxBackoff: 2 * time.Second,
	}
}

// Attempts sets the maximum number of attempts per call, including the first. The default is 10; 1
// disables retries.
func Attempts(n int) Option {
	return func(s *settings) error {
		if n < 1 {
			return errors.New("client: at least one attempt is needed")
		}
		s.attempts = n
		return nil
	}
}

// AttemptTimeout sets the timeout of one attempt. The default is 35 s. The context of a call limits
// all attempts together. In the upload or download of a file, the timeout limits only pauses;
// the upload of a plugin may pause three times as long.
func AttemptTimeout(d time.Duration) Option {
	return func(s *settings) error {
		if d <= 0 {
			return errors.New("client: the timeout of an attempt must be positive")
		}
		s.perAttempt = d
		return nil
	}
}

// ReadYourWrites makes stale reads wait until the node has the newest revision that this client has
// seen. Confirmed reads always return it.
func ReadYourWrites() Option {
	return func(s *settings) error {
		s.ownWrites = true
		return nil
	}
}

// KeepIncarnation is for a program that keeps versions longer than it runs. known is the incarnation in which it has
// read them, or 0. The client calls save with the first incarnation that it learns, and after each refusal because of a
// restore.
func KeepIncarnation(known uint64, save func(current uint64)) Option {
	return func(s *settings) error {
		s.firstIncarnation = known
		s.saveIncarnation = save
		return nil
	}
}

// CAFile trusts the CA certificates in a PEM file instead of the system's certificates.
func CAFile(path string) Option {
	return func(s *settings) error {
		pem, err := os.ReadFile(path)
		if err != nil {
			return fmt.Errorf("client: read the CA file: %w", err)
		}
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM(bytes.TrimPrefix(pem, []byte("\uFEFF"))) {
			return errors.New("client: the CA file contains no certificate")
		}
		s.tls = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
		return nil
	}
}

// TLS sets the TLS configuration.
func TLS(c *tls.Config) Option {
	return func(s *settings) error {
		s.tls = c
		return nil
	}
}

// RoundTripper sets the HTTP transport. The options CAFile and TLS have no effect then.
func RoundTripper(rt http.RoundTripper) Option {
	return func(s *settings) error {
		s.roundTripper = rt
		return nil
	}
}

// idlePerServer avoids new connections for programs with many concurrent calls.
const idlePerServer = 256

func (s *settings) transport() http.RoundTripper {
	if s.roundTripper != nil {
		return s.roundTripper
	}
	dialer := &net.Dialer{Timeout: 3 * time.Second, KeepAlive: 15 * time.Second}
	return &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		DialContext:           dialer.DialContext,
		TLSClientConfig:       s.tls,
		TLSHandshakeTimeout:   5 * time.Second,
		ForceAttemptHTTP2:     true,
		ExpectContinueTimeout: 2 * time.Second,
		MaxIdleConnsPerHost:   idlePerServer,
		IdleConnTimeout:       90 * time.Second,
	}
}

package httpauth

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/textfile"
)

// Option configures an Auth.
type Option func(*Auth) error

// OpenPaths names paths that need no principal and get no client. An entry matches exactly; one that ends with a slash also
// matches the paths below it.
func OpenPaths(paths ...string) Option {
	return func(a *Auth) error { return a.open.add("open", paths) }
}

// OptionalPaths names paths that visitors can use without a credential. They then get a client that reads public scopes and can
// log in, and no principal. A wrong credential is still refused. Entries match as in OpenPaths; if both match, the longer one counts.
func OptionalPaths(paths ...string) Option {
	return func(a *Auth) error { return a.optional.add("optional", paths) }
}

// TokenFunc takes the token of a request from another place than the header Authorization, such as a cookie. The function returns
// an empty text if the request has none. An application that reads a cookie needs its own protection against cross-site requests, such as
// http.CrossOriginProtection.
func TokenFunc(token func(*http.Request) string) Option {
	return func(a *Auth) error {
		if token == nil {
			return errors.New("httpauth: the function of TokenFunc is nil")
		}
		a.token = token
		return nil
	}
}

// PrincipalFunc selects host mode, in which the application logs its users in itself. The function returns the ID of the Weir
// user that is logged in. The response is 401 for an empty ID, except on optional paths, and 500 for an error. The host key comes from
// HostKeyFile, or else is the token of the client.
func PrincipalFunc(user func(*http.Request) (urn.ID, error)) Option {
	return func(a *Auth) error {
		if user == nil {
			return errors.New("httpauth: the function of PrincipalFunc is nil")
		}
		a.user = user
		return nil
	}
}

// HostKeyFile reads an API key with the permission org.host from a file, once. It needs PrincipalFunc.
func HostKeyFile(path string) Option {
	return func(a *Auth) error {
		content, err := os.ReadFile(path)
		if err != nil {
			return fmt.Errorf("httpauth: read the host key: %w", err)
		}
		text, err := textfile.Decode(content)
		if err != nil {
			return fmt.Errorf("httpauth: %s %w", path, err)
		}
		words := strings.Fields(text)
		if len(words) != 1 {
			return fmt.Errorf("httpauth: %s must contain one API key", path)
		}
		a.client, a.hasHostKey = a.client.WithToken(words[0]), true
		return nil
	}
}

// Logger sets the logger for the causes of responses with status 500 or 503. The default is slog.Default.
func Logger(logger *slog.Logger) Option {
	return func(a *Auth) error {
		a.logger = logger
		return nil
	}
}

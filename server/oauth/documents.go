// Package oauth fetches the metadata documents of OAuth clients.
package oauth

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/weir-store/weir/worker/outbound"
)

// maxDocument is the size limit of a document, in bytes.
const maxDocument = 16 << 10

// Documents implements the service of the same name in core/auth/oauth.
type Documents struct{ client *http.Client }

// NewDocuments returns a service that treats each URL as a destination of a user.
func NewDocuments(c outbound.Config) Documents {
	return Documents{outbound.New(c, outbound.Destination{User: true, MaxAnswer: maxDocument + 1})}
}

// Fetch returns a document. It follows no redirects, and its errors contain nothing from the URL or the body.
func (d Documents) Fetch(ctx context.Context, url string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, errors.New("the URL is invalid")
	}
	request.Header.Set("Accept", "application/json")
	response, err := d.client.Do(request)
	if err != nil {
		return nil, explain(err)
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the server answered with status %d", response.StatusCode)
	}
	body, err := io.ReadAll(response.Body)
	switch {
	case len(body) > maxDocument:
		return nil, errors.New("it is larger than 16 KiB")
	case err != nil:
		return nil, explain(err)
	}
	return body, nil
}

func explain(err error) error {
	_, detail := outbound.Explain(err)
	return errors.New(detail)
}

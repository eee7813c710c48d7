package outbox

import "context"

// Destinations is the service of the node that checks the URLs that users configure.
type Destinations interface {
	// CheckURL returns a fault for the input field if the node would refuse to call the URL.
	CheckURL(ctx context.Context, field, url string) error
}

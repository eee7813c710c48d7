package trust

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"sync"
)

// ErrNode reports that a node-id, or a certificate that should contain one, is not valid.
var ErrNode = errors.New("trust: not a valid node")

var nodeSyntax = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$`)
})

// CheckNode returns an error unless an id has 1 to 63 letters, digits, dots, hyphens and
// underscores, with a letter or digit at both ends.
func CheckNode(id string) error {
	if !nodeSyntax().MatchString(id) {
		return fmt.Errorf("%w: node-id %q", ErrNode, id)
	}
	return nil
}

// A certificate names its node by the URI weir:node:<node-id>.
const nodeScheme, nodePrefix = "weir", "node:"

// A certificate that was granted by a join token also contains the URI weir:grant:<token-id>.
const grantPrefix = "grant:"

// Name is the identity that a certificate contains.
type Name struct {
	// Node is the node-id.
	Node string
	// Grant is the join token that the certificate depends on; empty for a node that has the
	// cluster key.
	Grant string
}

func (n Name) uris() []*url.URL {
	uris := []*url.URL{{Scheme: nodeScheme, Opaque: nodePrefix + n.Node}}
	if n.Grant != "" {
		uris = append(uris, &url.URL{Scheme: nodeScheme, Opaque: grantPrefix + n.Grant})
	}
	return uris
}

// nameOf returns the only node-id in a certificate, and its grant.
func nameOf(c *x509.Certificate) (name Name, err error) {
	nodes, grants := 0, 0
	for _, u := range c.URIs {
		if u.Scheme != nodeScheme {
			continue
		}
		if id, ok := strings.CutPrefix(u.Opaque, nodePrefix); ok {
			name.Node = id
			nodes++
		} else if id, ok := strings.CutPrefix(u.Opaque, grantPrefix); ok {
			name.Grant = id
			grants++
		}
	}
	if nodes != 1 || grants > 1 {
		return Name{}, fmt.Errorf("%w: the certificate names %d nodes and %d grants", ErrNode, nodes, grants)
	}
	return name, CheckNode(name.Node)
}

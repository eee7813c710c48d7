package launch

import (
	"errors"
	"io"
	"net"
	"syscall"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/server"
)

// checkAddresses checks that the node can listen on its addresses, and reports all that are unavailable at
// once.
func checkAddresses(c *server.Config) error {
	var errs []error
	try := func(key, address string, listen func(address string) (io.Closer, error)) {
		if address == "" {
			return
		}
		l, err := listen(address)
		if err == nil {
			err = l.Close()
		}
		switch {
		case err == nil:
		case errors.Is(err, syscall.EADDRINUSE):
			errs = append(errs, &failure.UsageError{Key: key, Problem: address + " is in use by another program", Fix: "stop that program, which may be a running node, or use another port"})
		case errors.Is(err, syscall.EADDRNOTAVAIL):
			errs = append(errs, &failure.UsageError{Key: key, Problem: address + " is not an address of this machine", Fix: "use an address of this machine, or 0.0.0.0 for all"})
		default:
			errs = append(errs, &failure.UsageError{Key: key, Problem: "can't be listened on: " + err.Error(), Fix: "use another address"})
		}
	}
	stream := func(address string) (io.Closer, error) { return net.Listen("tcp", address) }
	packets := func(address string) (io.Closer, error) { return net.ListenPacket("udp", address) }
	try("--listen", c.Listen, stream)
	try("--cluster-listen", c.ClusterListen, stream)
	before := len(errs)
	try("--gossip-listen", c.GossipListen, stream)
	if len(errs) == before {
		try("--gossip-listen", c.GossipListen, packets)
	}
	try("--federation-listen", c.FederationListen, stream)
	try("--ops-listen", c.OpsListen, stream)
	if c.ProfileListen != c.OpsListen {
		try("--profile-listen", c.ProfileListen, stream)
	}
	return errors.Join(errs...)
}

package launch

import (
	"log/slog"
	"os"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/dataowner"
	"github.com/weir-store/weir/cmd/weir/setting"
)

// logOwner warns about the owners of files that can make a node fail later.
func logOwner(log *slog.Logger, data string) {
	if e := dataowner.Denied(data); e != nil {
		log.Warn("file in the data directory is not accessible", "problem", e.Problem(), "fix", e.Fix())
	}

	if user, known := dataowner.UserOf(data); known && user.UID != os.Geteuid() {
		log.Warn("data directory belongs to another user", "owner", user.String(), "fix", "run the node as that user")
	}
}

// checkOwner reports files that the user of a node cannot use. They fail the check only if that user runs it, because
// the node may run as the caller.
func checkOwner(c *cobra.Command, s *setting.Server) {
	e := dataowner.Foreign(s.Data)
	if e != nil && e.User.UID == os.Geteuid() {
		s.Warn("--data", e.Problem(), e.Fix())
		return
	}

	if e == nil {
		e = dataowner.Denied(s.Data)
	}
	if e != nil {
		c.PrintErrf("warning: %v\n", e)
	}
}

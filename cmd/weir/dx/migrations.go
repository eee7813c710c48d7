package dx

import (
	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
)

// migration compares the feature levels of a cluster and of this program.
type migration struct {
	// Level is the feature level in force, Nodes the newest that every node supports.
	Level uint64 `json:"level"`
	Nodes uint64 `json:"nodes_know"`
	// Program is the newest level that this program supports, and Pending the number of levels to
	// raise once every node runs it.
	Program uint64 `json:"program_knows"`
	Pending uint64 `json:"pending"`
}

func newMigrations(target *remote.Target) *cobra.Command {
	c := &cobra.Command{Use: "migrations", Short: "Check whether this program can run the nodes of a cluster"}
	target.Register(c)
	check := &cobra.Command{
		Use: "check", Short: "Compare the feature levels of this program with the levels of a cluster",
		Long: "Check compares the feature level in force with the levels that this program supports. If the program is too old,\n" +
			"nodes would not start with it, and the exit status is 5. Otherwise pending is the number of levels that weir db\n" +
			"migrate can raise once every node runs this program; until then each node can return to its old version.",
		Example: "  weir dx migrations check --server https://weir.example:8420",
	}
	check.RunE = target.RunE(func(c *cobra.Command, _ []string, runner op.Runner) error {
		s, err := system.StatusQuery.Call(c.Context(), runner, system.StatusInput{})
		if err != nil {
			return &failure.CallError{Err: err}
		}
		m, err := compareLevels(s, system.Level)
		if err != nil {
			return err
		}
		return target.Print(c, m)
	})
	c.AddCommand(check)
	return c
}

// compareLevels compares a cluster with a program that supports levels up to known.
func compareLevels(s system.Status, known uint64) (migration, error) {
	if s.Level > known {
		return migration{}, fault.New(fault.FeatureLevel, "the cluster is at feature level %d but this program supports only %d; use a newer version", s.Level, known)
	}
	m := migration{Level: s.Level, Nodes: known, Program: known, Pending: known - s.Level}
	for _, n := range s.Nodes {
		if n.Level > 0 { // otherwise it is unreachable
			m.Nodes = min(m.Nodes, n.Level)
		}
	}
	return m, nil
}

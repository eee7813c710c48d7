package launch

import (
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/setting"
)

// Config returns the command weir config.
func Config(format *output.Format) *cobra.Command {
	c := &cobra.Command{
		Use: "config", Short: "Check and show the configuration of a node",
		Long: "The commands read the configuration like weir serve: flags, then environment variables, then the file given by\n" +
			"--config. Pass the same flags, in the same environment.",
	}
	c.PersistentFlags().VarP(format, "output", "o", output.Usage)
	c.AddCommand(newCheck(format), newPrint(format), &cobra.Command{
		Use: "sample", Short: "Print a configuration file with the description and default of each setting", Example: "  weir config sample > weir.conf",
		RunE: func(c *cobra.Command, _ []string) error {
			_, err := io.WriteString(c.OutOrStdout(), setting.Sample())
			return err
		},
	})
	return c
}

// checkResult is the result of weir config check.
type checkResult struct {
	Valid    bool      `json:"valid"`
	Problems []problem `json:"problems"`
	// Paths are the absolute paths of all settings that contain one.
	Paths map[string]string `json:"paths"`
}

type problem struct {
	Key     string `json:"key"`
	Problem string `json:"problem"`
	Fix     string `json:"fix"`
}

// collectProblems collects the usage errors in err; ok is false if it contains another error.
func collectProblems(err error) (v checkResult, ok bool) {
	v = checkResult{Valid: err == nil, Problems: []problem{}}
	ok = true
	var walk func(error)
	walk = func(err error) {
		var list interface{ Unwrap() []error }
		var u *failure.UsageError
		switch {
		case err == nil:
		case errors.As(err, &list):
			for _, e := range list.Unwrap() {
				walk(e)
			}
		case errors.As(err, &u):
			v.Problems = append(v.Problems, problem{u.Key, u.Problem, u.Fix})
		default:
			ok = false
		}
	}
	walk(err)
	return v, ok
}

func newCheck(format *output.Format) *cobra.Command {
	var file string
	c := &cobra.Command{
		Use: "check", Short: "Check the configuration of a node without starting it",
		Long: "Check runs all checks of weir serve on the configuration, reads the files that it names, and changes nothing. The\n" +
			"exit status is 2 if it finds a problem. It also fails for problems that weir serve only warns about: misspelled\n" +
			"environment variables, and values accepted for compatibility with earlier versions. It does not check whether ports\n" +
			"are free or other nodes are reachable.",
		Example: "  weir config check --config /etc/weir/weir.conf\n  weir config check --config weir.conf --output json",
	}
	configFlags(c, &file)
	c.RunE = func(c *cobra.Command, _ []string) error {
		s, _, err := checkConfig(c, file)
		if s != nil && s.Data != "" {
			checkOwner(c, s)
		}
		if s != nil && len(s.Warnings) > 0 {
			errs := []error{err}
			for _, w := range s.Warnings {
				errs = append(errs, w)
			}
			err = errors.Join(errs...)
		}
		v, ok := collectProblems(err)
		values, _ := read(c, file, nil, setting.Source.Values) // checkConfig has reported the errors
		v.Paths = setting.Paths(values)
		if ok && (err == nil || !format.ForPeople()) { // in a table the problems are printed as errors
			err = errors.Join(err, output.Print(c.OutOrStdout(), *format, v))
		}
		return err
	}
	return c
}

// effective is a setting in the output of weir config print.
type effective struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	From  string `json:"from"`
}

func newPrint(format *output.Format) *cobra.Command {
	var file string
	redact := true
	c := &cobra.Command{
		Use: "print", Short: "Show the value and source of every setting",
		Long: "Print shows the configuration that weir serve would use, and the flag, environment variable or line of the file\n" +
			"that each value comes from. Secrets are hidden.",
		Example: "  weir config print --config /etc/weir/weir.conf",
	}
	configFlags(c, &file)
	c.Flags().BoolVar(&redact, "redact", redact, "hide secrets; use --redact=false to show them")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if _, err := read(c, file, nil, setting.Load); err != nil {
			return err
		}
		values, err := read(c, file, nil, setting.Source.Values)
		if err != nil {
			return err
		}
		list := make([]effective, len(values))
		for i, v := range values {
			list[i] = effective{v.Name, v.Text, v.From}
			if v.From == "" {
				list[i].From = "default"
			}
			if v.Secret && redact && v.Text != "" {
				list[i].Value = "(hidden)"
			}
		}
		return output.Print(c.OutOrStdout(), *format, list)
	}
	return c
}

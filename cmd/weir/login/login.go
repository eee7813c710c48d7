// Package login implements weir login, logout and context: it stores credentials for later calls.
package login

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/textfile"
)

// login is a run of weir login.
type login struct {
	target *remote.Target
	*cobra.Command

	name, email, passwordFile, provider string
}

// Command returns the command weir login.
func Command(target *remote.Target) *cobra.Command {
	l := &login{target: target}
	l.Command = &cobra.Command{
		Use: "login", Short: "Log in and save the server and credentials",
		Long: "Login accepts a token, a password or an identity provider, and checks it against the store. On a terminal it asks\n" +
			"for missing ones. In scripts, it reads the token from --token-file, from WEIR_TOKEN, or from the first line of\n" +
			"the standard input; with --email that line is the password.\n\n" +
			"Server and credentials are saved as a context, in a file that only you can read, and sent only to the servers of\n" +
			"the context. A login with a password or a provider lasts as long as it is used at least once a week.\n\n" +
			"With --provider the browser returns to " + callback + ", which must be one of the\n" +
			"redirect_uris of the provider.",
		Example: "  weir login --server https://weir.example:8420 --email ann@example.com\n" +
			"  weir login --server https://weir.example:8420 --token-file root.key --name work\n" +
			"  weir login --server https://weir.example:8420 --provider acme",
	}
	f := l.Flags()
	f.StringVar(&l.name, "name", "default", "name of the context")
	f.StringVar(&l.email, "email", "", "log in with this e-mail address and a password")
	f.StringVar(&l.passwordFile, "password-file", "", "file with the password (default: ask for it)")
	f.StringVar(&l.provider, "provider", "", "log in through this identity provider, in a browser")
	target.Register(l.Command)
	l.RunE = l.run
	return l.Command
}

func (l *login) run(c *cobra.Command, _ []string) error {
	if l.email != "" && l.provider != "" {
		return &failure.UsageError{Key: "--email", Problem: "cannot be combined with --provider", Fix: "use one of them"}
	}
	if l.passwordFile != "" && l.email == "" {
		return &failure.UsageError{Key: "--password-file", Problem: "requires --email", Fix: "add the e-mail address"}
	}
	e, err := l.target.Endpoint()
	if err != nil {
		return err
	}
	e.ActAs, e.Org = "", "" // they are not part of a context
	if err := l.credentials(c.Context(), &e); err != nil {
		return err
	}
	runner, err := l.target.Dial(e)
	if err != nil {
		return err
	}
	me, err := identity.Me.Call(c.Context(), l.target.Patient(runner), identity.MeInput{})
	if err != nil {
		return &failure.CallError{Err: err}
	}
	if err := l.target.Contexts.Save(l.name, e); err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), "logged in as %s at %s (context %s)\n", me.ID, strings.Join(e.Servers, ", "), l.name)
	return err
}

// credentials adds the credentials to an endpoint.
func (l *login) credentials(ctx context.Context, e *remote.Endpoint) error {
	if e.Session != nil { // it may have expired, and two contexts cannot share its refresh token
		e.Token, e.Session = "", nil
	}
	if l.email == "" && l.provider == "" && e.Token == "" && terminal.Is(l.InOrStdin()) {
		var err error
		if l.email, err = l.ask("e-mail address (empty to use a token): "); err != nil {
			return err
		}
		if urn.ContainsToken([]byte(l.email)) {
			e.Token, l.email = l.email, ""
		}
	}
	switch {
	case l.provider != "":
		return l.atProvider(ctx, e)
	case l.email != "":
		return l.withPassword(ctx, e)
	case e.Token != "":
		return nil
	}
	token, err := l.askSecret("token: ")
	if token = strings.TrimSpace(token); err == nil && token == "" {
		err = &failure.UsageError{Problem: "no token was given", Fix: "use --token-file, or pass the token on the standard input"}
	}
	e.Token = token
	return err
}

// ask returns a line of the standard input.
func (l *login) ask(question string) (string, error) {
	line, err := terminal.Ask(l.Command, question)
	if err != nil {
		return "", err
	}
	text, err := decode("standard input", line)
	return strings.TrimSpace(text), err
}

// askSecret is like ask, but a terminal does not show what the user types, and spaces remain.
func (l *login) askSecret(question string) (string, error) {
	line, err := terminal.AskSecret(l.Command, question)
	if err != nil {
		return "", err
	}
	return decode("standard input", line)
}

// decode returns a line that people type or save, without its end.
func decode(source string, raw []byte) (string, error) {
	text, err := textfile.Line(raw)
	if err != nil {
		return "", &failure.UsageError{Key: source, Problem: err.Error()}
	}
	return text, nil
}

package login

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/op"
)

// withPassword logs in with an e-mail address and a password.
func (l *login) withPassword(ctx context.Context, e *remote.Endpoint) error {
	password, err := l.password()
	if err != nil {
		return err
	}
	runner, err := l.anonymous(e)
	if err != nil {
		return err
	}
	in := auth.LoginInput{Identifier: l.email, Password: password, Device: device(), Remembered: l.target.Contexts.Device(l.name, e.Servers)}
	started, err := auth.Login.Call(ctx, l.target.Patient(runner), in)
	if err != nil {
		return &failure.CallError{Err: err}
	}
	return l.complete(ctx, runner, started, e)
}

func (l *login) password() (string, error) {
	if l.passwordFile == "" {
		return l.askSecret("password: ")
	}
	raw, err := os.ReadFile(l.passwordFile)
	if err != nil {
		return "", &failure.UsageError{Key: "--password-file", Problem: "can't be read: " + err.Error(), Fix: "name a file that contains the password"}
	}
	return decode("--password-file", raw)
}

// anonymous returns a runner without credentials: an expired token would be rejected.
func (l *login) anonymous(e *remote.Endpoint) (op.Runner, error) {
	e.Token, e.Session = "", nil
	return l.target.Dial(*e)
}

// complete asks for a second factor if the login needs one, and adds the tokens to the endpoint.
func (l *login) complete(ctx context.Context, runner op.Runner, in auth.LoggedIn, e *remote.Endpoint) error {
	if in.Result == "mfa_required" {
		if !slices.Contains(in.Methods, mfa.TOTP) && !slices.Contains(in.Methods, mfa.Recovery) {
			return &failure.UsageError{Problem: "this login needs a security key, which only browsers support", Fix: "create an API key in the browser, and use it as the token"}
		}
		code, err := l.ask("code of your authenticator app, or a recovery code: ")
		if err != nil {
			return err
		}
		kind := mfa.Recovery
		if appCode.MatchString(code) {
			kind, code = mfa.TOTP, strings.ReplaceAll(code, " ", "")
		}
		verified, err := auth.VerifyFactor.Call(ctx, l.target.Patient(runner), auth.ChallengeInput{ID: in.ChallengeID, Type: kind, Code: code, Last: in.DeviceToken})
		if err != nil {
			return &failure.CallError{Err: err}
		}
		in.Tokens, in.DeviceToken = verified.Tokens, verified.DeviceToken
	}
	if in.Result == "mfa_enrollment_required" {
		l.PrintErrln("You must add a second factor before you can do anything else: weir mfa totp")
	}
	e.SetSession(in.Tokens, in.DeviceToken)
	return nil
}

// appCode matches a code of an authenticator app.
var appCode = regexp.MustCompile(`^\d{3} ?\d{3}$`)

// device returns the name of the session in the list of the user's sessions.
func device() string {
	host, err := os.Hostname()
	if err != nil {
		return "weir login"
	}
	return "weir login on " + host
}

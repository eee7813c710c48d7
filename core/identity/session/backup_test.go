package session_test

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// A backup outlasts the access token with which it began, and ends with the session.
func TestBackupLastsAsLongAsTheSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.New(t)
		s.Clock.Follow()
		s.Configure(func(c *gateway.Config) {
			c.Streams = map[*op.Operation]gateway.Stream{system.Backup.Operation: func(context.Context, any) (*gateway.StreamedAnswer, error) {
				endless, _ := io.Pipe()
				return &gateway.StreamedAnswer{Trace: op.Record{Entity: system.Entity}, Open: func() (io.ReadCloser, error) { return endless, nil }}, nil
			}}
		})

		signin.Register(t, s)
		_, err := identity.Permit.Call(t.Context(), s.Admin(), identity.PermitInput{ID: signin.UserID(t, s), Permission: op.Administer})
		testkit.ExpectCode(t, "permit", err, "")
		first := signin.Login(t, s)
		body, err := system.OpenBackup(t.Context(), s.As(first.AccessToken), system.BackupInput{})
		testkit.ExpectCode(t, "backup", err, "")
		<-time.After(2 * time.Hour) // virtual time
		next, err := session.Refresh.Call(t.Context(), s.As(""), session.RefreshInput{Token: first.RefreshToken})
		testkit.ExpectCode(t, "refresh", err, "")
		<-time.After(time.Minute)
		_, err = session.Logout.Call(t.Context(), s.As(next.AccessToken), session.LogoutInput{})
		testkit.ExpectCode(t, "logout", err, "")
		_, err = io.ReadAll(body)
		testkit.ExpectCode(t, "the end of the backup", err, fault.SessionRevoked)
	})
}

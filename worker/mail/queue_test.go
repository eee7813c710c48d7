package mail_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/identifier"
	queue "github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/mail"
)

var template = mail.Template{From: "Weir <weir@example.com>", PublicURL: "https://app.example.com/"}

func register(t *testing.T, s *testkit.Solo, email string) {
	t.Helper()
	if _, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: email, Password: "Correct-Horse-7"}); err != nil {
		t.Fatal(err)
	}
}

func waiting(t *testing.T, s *testkit.Solo) (n int) {
	t.Helper()
	if err := s.Look(func(v state.View) error { n = queue.CountPending(v) + outbox.CountWaiting(v); return nil }); err != nil {
		t.Fatal(err)
	}
	return n
}

// lead runs the task until the test ends, and returns its log.
func lead(s *testkit.Solo, by mail.Transport) *bytes.Buffer {
	var text bytes.Buffer
	s.Lead(mail.Task(s.Gateway, by, template, slog.New(slog.NewTextHandler(&text, nil))))
	return &text
}

// pass lets virtual time pass.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func raiseLevel(t *testing.T, s *testkit.Solo) {
	t.Helper()
	raise := system.RaiseLevelInput{Level: feature.Outbox.Level()}
	if _, err := system.RaiseLevel.Call(t.Context(), s.Admin(), raise); err != nil {
		t.Fatal(err)
	}
}

func TestWarningWithoutServer(t *testing.T) {
	for _, level := range []uint64{feature.Outbox.Level() - 1, feature.Outbox.Level()} {
		synctest.Test(t, func(t *testing.T) {
			s := testkit.At(t, level)
			log := lead(s, nil)
			for i := range 2 {
				register(t, s, fmt.Sprintf("u%d@example.com", i))
				pass(time.Hour)
			}
			if strings.Count(log.String(), "--mail-server") != 1 || waiting(t, s) != 2 {
				t.Errorf("level %d: %d messages wait, and the log is %q", level, waiting(t, s), log)
			}
		})
	}
}

// The level is raised while the server defers 100 messages. They do not block others, and each arrives once.
func TestUpgradeWithUnsentMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.At(t, feature.Outbox.Level()-1)
		accepted, until := make(chan string, 1000), time.Now().Add(time.Hour)
		for i := range 100 {
			register(t, s, fmt.Sprintf("later%d@example.com", i))
		}

		register(t, s, "old@example.com")
		lead(s, transport(func(to string, _ []byte) error {
			if strings.HasPrefix(to, "never") || strings.HasPrefix(to, "later") && time.Now().Before(until) {
				return errors.New("deferred")
			}
			accepted <- to
			return nil
		}))

		register(t, s, "never.old@example.com")
		pass(time.Second)
		raiseLevel(t, s)
		for _, name := range []string{"later", "never", "new"} {
			register(t, s, name+"@example.com")
		}

		pass(2 * time.Second)
		if len(accepted) != 2 {
			t.Errorf("%d messages passed the deferred ones", len(accepted))
		}

		pass(25 * time.Hour)
		messages, addresses := len(accepted), map[string]bool{}
		for range messages {
			addresses[<-accepted] = true
		}

		if messages != 103 || len(addresses) != 103 || waiting(t, s) != 0 {
			t.Errorf("%d messages to %d addresses; %d wait", messages, len(addresses), waiting(t, s))
		}

		s.Verify()
	})
}

// A password reset that waits during the upgrade arrives once, from the old table and from the outbox.
func TestResetAcrossTheUpgrade(t *testing.T) {
	for _, level := range []uint64{feature.Outbox.Level() - 1, feature.MailManagement.Level() - 1} {
		synctest.Test(t, func(t *testing.T) {
			w := &mailWorld{Solo: testkit.At(t, level), t: t}
			w.lead(transport(w.receive))
			register(t, w.Solo, "ann@example.com")
			w.Call(w.As(""), "auth.verify", `{"token":%q}`, w.received(time.Minute, 1)[0].token())
			w.replyWith(452, "4.3.1")
			w.Call(w.As(""), "auth.forgot_password", `{"email":"ann@example.com"}`)
			w.received(time.Minute, 0)
			for next := level + 1; next <= feature.MailManagement.Level(); next++ {
				w.Call(w.Admin(), system.RaiseLevel.Name, `{"level":%d}`, next)
			}
			w.replyWith(0, "")
			w.Call(w.As(""), "auth.reset_password", `{"token":%q,"password":"Another-Horse-8"}`, w.received(time.Hour, 1)[0].token())
			w.Verify()
		})
	}
}

func TestSkipDropsOldMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.At(t, feature.Outbox.Level()-1)
		register(t, s, "ann@example.com")
		s.System(system.Pause.Operation, system.PauseInput{})
		lead(s, transport(func(string, []byte) error {
			t.Error("a skipped message was sent")
			return nil
		}))
		raiseLevel(t, s)
		s.System(system.Resume.Operation, system.PauseInput{Pending: "skip"})
		pass(time.Minute)
		if waiting(t, s) != 0 {
			t.Error("the message still waits")
		}
	})
}

type noticeInput struct {
	Identifiers []op.Identifier `json:"identifiers"`
}

const webhookID urn.ID = "whk_01890a5d0c1e7000a000000000000001"

// notice gives ann identifiers and notifies her.
var notice = op.NewCommand(queue.Ops, op.Spec[noticeInput, op.Nothing]{Name: "notice", Access: op.Internal("notify")},
	func(tx *op.Tx, in noticeInput) (op.Nothing, error) {
		for _, id := range in.Identifiers {
			if f := identifier.Bind(tx, "ann", id); f != nil {
				return op.Nothing{}, f
			}
		}
		queue.Notify(tx, "ann", queue.WebhookDisabled, webhookID)
		return op.Nothing{}, nil
	})

func TestNoticeFindsTheAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, in := testkit.New(t), noticeInput{}
		s.User("ann")
		for _, text := range []string{"ann", "+15550100", "ann@example.com", "a"} {
			if err := s.Confirmed(t.Context(), func(v *op.View) error {
				id, err := v.Sealer.Identifier(text)
				in.Identifiers = append(in.Identifiers, id)
				return err
			}); err != nil {
				t.Fatal(err)
			}
		}
		s.System(notice.Operation, in)
		var got []string
		lead(s, transport(func(to string, message []byte) error {
			got = append(got, to, string(message))
			return nil
		}))
		pass(time.Minute)
		if len(got) != 2 || got[0] != "ann@example.com" || !strings.Contains(got[1], "resume "+string(webhookID)) {
			t.Errorf("sent %q", got)
		}
	})
}

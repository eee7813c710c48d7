package mail

import (
	"errors"
	"net/textproto"
	"strconv"
	"strings"
	"testing"
)

const (
	suppressed = "suppressed"
	refused    = "refused"
	retried    = "retried"
)

// replies are a command and the reply of a server, with their outcome.
var replies = map[string]string{
	"RCPT 550 5.1.1 <a@x.example>: Recipient address rejected: User unknown in relay recipient table": suppressed, // Postfix
	"RCPT 550 5.1.1 <sender@x.example>: Recipient address rejected: User unknown":                     suppressed,
	"RCPT 550 5.1.1 The email account that you tried to reach does not exist.\n5.1.1 Please try":      suppressed, // Gmail
	"RCPT 550 5.1.10 RESOLVER.ADR.RecipientNotFound; Recipient not found by SMTP address lookup":      suppressed, // Microsoft 365
	"RCPT 550 5.1.6 recipient no longer on server":                                                    suppressed,
	"RCPT 550 Unknown user":                                 suppressed, // Exim
	"RCPT 550 sorry, no mailbox here by that name (#5.1.1)": suppressed, // qmail
	"RCPT 553 5.3.0 <a@x.example>... No such user here":     suppressed, // sendmail
	"RCPT 550 User a@x.example does not exist":              suppressed,

	"RCPT 553 5.1.3 The recipient address is not a valid RFC 5321 address":       refused,
	"RCPT 550 5.1.2 <a@x.example>: Recipient address rejected: Domain not found": refused,
	"RCPT 550 5.2.1 The email account that you tried to reach is inactive":       refused,
	"DATA 554 5.7.1 Message rejected as spam":                                    refused,
	"DATA 552 5.3.4 Message too big":                                             refused,
	"DATA 550 5.1.1 User unknown":                                                refused,

	"RCPT 553 5.1.8 <w@y.example>: Sender address rejected: Domain not found":                      retried,
	"RCPT 550 5.1.0 <w@y.example>: Sender address rejected: User unknown in virtual mailbox table": retried,
	"RCPT 550 5.1.1 <w@y.example>: Sender address rejected: User unknown":                          retried,
	"RCPT 550 Verification failed for <w@y.example>\nUnknown user\nSender verify failed":           retried, // Exim
	"RCPT 550 relay not permitted":                             retried,
	"RCPT 550 Unrouteable address":                             retried,
	"RCPT 550 Unknown user; relaying denied":                   retried,
	"RCPT 550 5.2.2 Mailbox full":                              retried,
	"RCPT 550 5.4.1 Recipient address rejected: Access denied": retried,
	"RCPT 550 5.7.1 No such user":                              retried,
	"RCPT 550 Requested action not taken: mailbox unavailable": retried,
	`RCPT 550 <"no such user"@x.example> rejected`:             retried,
	"RCPT 551 User not local":                                  retried,
	"RCPT 450 4.1.1 User unknown":                              retried,
	"RCPT 450 User unknown":                                    retried,
	"MAIL 550 5.1.1 User unknown":                              retried,
	"DATA 451 4.3.0 Try again later":                           retried,
}

func outcomeOf(command string, code int, text string) (string, error) {
	switch err := final(withoutText(command, &textproto.Error{Code: code, Msg: text})); {
	case !errors.As(err, new(Undeliverable)):
		return retried, err
	case unknownMailbox(err):
		return suppressed, err
	default:
		return refused, err
	}
}

func TestOutcomesOfReplies(t *testing.T) {
	t.Parallel()
	for reply, want := range replies {
		parts := strings.SplitN(reply, " ", 3)
		code, _ := strconv.Atoi(parts[1])
		if got, _ := outcomeOf(parts[0], code, parts[2]); got != want {
			t.Errorf("%q: got %s, want %s", reply, got, want)
		}
	}
}

// No text makes a temporary reply final, or reaches the error.
func FuzzReply(f *testing.F) {
	for reply := range replies {
		f.Add(reply[len("RCPT 550 "):])
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got, err := outcomeOf("RCPT", 450, text); got != retried || strings.Contains(err.Error(), "@") {
			t.Errorf("got %s, %v", got, err)
		}
	})
}

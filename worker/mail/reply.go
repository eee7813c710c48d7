package mail

import (
	"errors"
	"fmt"
	"net/textproto"
	"regexp"
	"strings"
)

// ReplyError is the error of a command that a server rejected. It contains the codes of the reply
// but not its text, which may quote addresses.
type ReplyError struct {
	Command string
	Code    int
	// Status is the enhanced status code (RFC 3463), if the server sent one.
	Status string
	// noMailbox reports whether the text states that the mailbox does not exist, and aboutSender whether it blames the sender.
	noMailbox, aboutSender bool
}

func (r *ReplyError) Error() string {
	return strings.TrimSpace(fmt.Sprintf("mail: the server replied to %s with %d %s", r.Command, r.Code, r.Status))
}

var (
	enhancedStatus = regexp.MustCompile(`^[245]\.\d{1,3}\.\d{1,3}\b`)
	// quotedAddress is removed from a text first, since an address can contain any word.
	quotedAddress = regexp.MustCompile(`<[^<>]*@[^<>]*>|\S+@\S+`)
	noMailboxText = regexp.MustCompile(`\b(no such (local )?(user|mailbox|recipient|account|address|person)|no mailbox here|` +
		`unknown (local[ -]part|user|mailbox|recipient)|(user|mailbox|recipient|account|address)( is| was)? (unknown|not found|does not exist|doesn't exist))\b`)
	// Servers check the sender when they get the first recipient, and then report an unknown sender like an unknown recipient.
	senderText = regexp.MustCompile(`\b(sender|from address|mail from|return[ -]path)\b`)
	policyText = regexp.MustCompile(`\b(relaying|relay (access|not|denied)|authenticat|spam|block|polic)`)
)

func newReplyError(command string, code int, text string) *ReplyError {
	words := strings.Join(strings.Fields(quotedAddress.ReplaceAllString(strings.ToLower(text), " ")), " ")
	return &ReplyError{
		Command: command, Code: code, Status: enhancedStatus.FindString(text),
		noMailbox: noMailboxText.MatchString(words) && !policyText.MatchString(words), aboutSender: senderText.MatchString(words),
	}
}

// withoutText removes the text of the server from the error of a command.
func withoutText(command string, err error) error {
	var refused *textproto.Error
	var malformed textproto.ProtocolError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &refused):
		return newReplyError(command, refused.Code, refused.Msg)
	case errors.As(err, &malformed):
		return fmt.Errorf("mail: the reply to %s is not SMTP", command)
	}
	return fmt.Errorf("mail: %s: %w", command, err)
}

// rejectsRecipient reports whether the reply is a permanent error about the recipient.
func (r *ReplyError) rejectsRecipient() bool {
	return r.Command == "RCPT" && r.Code >= 500 && !r.aboutSender
}

// unknownMailbox reports whether a server stated that the mailbox of the recipient does not exist. The text counts only without
// a specific enhanced status.
func unknownMailbox(err error) bool {
	var r *ReplyError
	if !errors.As(err, &r) || !r.rejectsRecipient() {
		return false
	}
	switch r.Status {
	case "5.1.1", "5.1.6", "5.1.10": // no such mailbox; moved; a null MX (RFC 7505), or at Microsoft 365 no such mailbox
		return true
	case "", "5.0.0", "5.3.0": // sendmail reports "No such user here" of its virtusertable as 5.3.0
		return r.noMailbox
	}
	return false
}

// final wraps the error of a transaction in Undeliverable if another attempt cannot succeed. Other replies can concern the sender,
// a policy or a full mailbox, which can be corrected while the message waits.
func final(err error) error {
	var r *ReplyError
	if !errors.As(err, &r) {
		return err
	}
	unusable := r.Status == "5.1.2" || r.Status == "5.1.3" || r.Status == "5.2.1" // bad domain, bad syntax, disabled mailbox
	if r.Command == "DATA" && r.Code >= 500 || r.rejectsRecipient() && unusable || unknownMailbox(err) {
		return Undeliverable{err}
	}
	return err
}

package chain

import (
	"errors"
	"strings"

	"golang.org/x/mod/sumdb/note"
)

// Submission is the body of the call add-checkpoint of C2SP tlog-witness.
type Submission struct {
	// Old is the size that the witness has cosigned last, and Hashes prove the growth from it.
	Old    uint64
	Hashes [][32]byte
	// Note is the signed checkpoint.
	Note []byte
}

// Format returns the body of the request.
func (s *Submission) Format() string { return formatHashes("old", s.Old, s.Hashes, s.Note) }

// ParseSubmission parses the body of a request, and the checkpoint in it without its extension
// lines. It verifies no signature.
func ParseSubmission(body string) (*Submission, *Checkpoint, error) {
	old, hashes, signed, ok := parseHashes("old", body)
	if !ok {
		return nil, nil, errors.New(`the body must have the line "old <size>", up to 63 lines with hashes in base64, an empty line and a checkpoint`)
	}
	var unverified *note.UnverifiedNoteError
	if _, err := note.Open(signed, note.VerifierList()); !errors.As(err, &unverified) {
		return nil, nil, errors.New("the checkpoint must be a signed note")
	}
	text := unverified.Note.Text
	lines := strings.SplitAfterN(text, "\n", 4)
	c, err := parseCheckpoint(strings.Join(lines[:min(3, len(lines))], ""))
	if err != nil || c.Origin == "" || strings.Contains(text, "\n\n") {
		return nil, nil, errors.New("the checkpoint must begin with its origin, a size below 2^53 and a root in base64, and have no empty line")
	}
	return &Submission{Old: old, Hashes: hashes, Note: signed}, c, nil
}

// Verify verifies the signature of the log, and removes all others from the note. It returns the
// signed text.
func (s *Submission) Verify(verifierKey string) (text string, err error) {
	n, err := openNote(s.Note, verifierKey)
	if err != nil {
		return "", err
	}
	s.Note = []byte(n.Text + "\n" + signatureLine(n.Sigs[0].Name, n.Sigs[0].Base64))
	return n.Text, nil
}

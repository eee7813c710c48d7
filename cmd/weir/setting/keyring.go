package setting

import (
	"os"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/keyring/kms"
)

// Keyring configures the place and the encryption of the keyring.
type Keyring struct {
	KeyringFile string
	Protection  keyring.Protection
}

func keyringWrap(s *Server, text string) *failure.UsageError {
	var err error
	if s.Protection.Wrappers, err = kms.Parse(text, os.Getenv); err != nil {
		return wrong(err.Error(), kms.Syntax)
	}
	return nil
}

func keyringRecovery(s *Server, text string) *failure.UsageError {
	if err := keyring.CheckRecipient(text); err != nil {
		return wrong(err.Error(), "write the public key that age-keygen prints, which begins with age1")
	}
	s.Protection.Recipient = text
	return nil
}

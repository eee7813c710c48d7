package mfa

import (
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// URI returns the secret of an authenticator app in the format of its QR code.
func URI(account, secret string) string {
	return "otpauth://totp/Weir:" + canon.PercentEncode(account, "@") + "?secret=" + secret + "&issuer=Weir"
}

// CodeVerifier verifies codes of authenticator apps. It is a service of the node.
type CodeVerifier interface {
	// Step returns the time step of a code, if the code is valid for the seed at about that
	// time.
	Step(seed, code string, at state.Time) (step uint64, ok bool)
}

// CodeStep returns the time step of a code of the app, or 0 if the code is wrong.
func (f *Factor) CodeStep(env op.Env, code string, t state.Time) uint64 {
	if f == nil {
		return 0
	}
	seed, ok := env.Unseal(f.Seed)
	if !ok {
		return 0
	}
	n, _ := op.Use[CodeVerifier](env).Step(seed, code, t)
	return n
}

const (
	recoveryCount = 10
	// recoveryLength is the length without dashes.
	recoveryLength = 12
	// recoveryAlphabet does not contain characters that look alike.
	recoveryAlphabet = "ABCDEFGHJKMNPQRSTUVWXYZ23456789"
)

// DrawRecovery returns ten random recovery codes of the form XXXX-XXXX-XXXX, separated by
// spaces, and their digests.
func DrawRecovery(env op.Env) (codes string, digests []op.Digest, err error) {
	all := make([]string, recoveryCount)
	for i := range all {
		var code []byte
		for len(code) < 14 {
			b := env.Random(1)[0]
			switch {
			case int(b) >= 256/len(recoveryAlphabet)*len(recoveryAlphabet):
				continue // so that all characters are equally likely
			case len(code) == 4 || len(code) == 9:
				code = append(code, '-')
			}
			code = append(code, recoveryAlphabet[int(b)%len(recoveryAlphabet)])
		}
		all[i] = string(code)
		digest, err := RecoveryDigest(env, all[i])
		if err != nil {
			return "", nil, err
		}
		digests = append(digests, digest)
	}
	return strings.Join(all, " "), digests, nil
}

// RecoveryDigest returns the keyed digest of a recovery code, so that a backup alone is not
// enough to try them all. Letter case, white space and dashes do not matter.
func RecoveryDigest(env op.Env, code string) (op.Digest, error) {
	code = strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.Is(unicode.Pd, r) {
			return -1
		}
		return unicode.ToUpper(r)
	}, code)
	if len(code) == recoveryLength {
		code = code[:4] + "-" + code[4:8] + "-" + code[8:]
	}
	id, err := env.Identifier("recovery code " + code)
	return id.Exact, err
}

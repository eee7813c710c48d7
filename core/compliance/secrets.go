package compliance

import (
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/reference"
)

// checkSecret checks secrets, their versions and their references. checkAllRows verifies that the rows which they name exist.
func checkSecret(c *checkRun, row any) {
	switch x := row.(type) {
	case *secrets.Row:
		if v, ok := x.FindVersion(c.v, x.ActiveVersion); ok && (v.State == secrets.Candidate || v.State == secrets.Superseded) {
			c.violation(x.ID, "its active version %d is %s", v.Version, v.State)
		}
		if _, ok := x.FindVersion(c.v, x.NewestVersion); !ok {
			c.violation(x.ID, "its newest version %d does not exist", x.NewestVersion)
		}
	case *secrets.Version:
		checkSecretVersion(c, x)
	case *reference.Row:
		if x.Digest == [32]byte{} {
			c.violation(x.ID, "it has no digest of a token")
		}
		if uses := x.Use(c.v.Now).Uses; x.MaxUses != 0 && uses > x.MaxUses {
			c.violation(x.ID, "it was resolved %d times, but allows only %d", uses, x.MaxUses)
		}
	}
}

func checkSecretVersion(c *checkRun, v *secrets.Version) {
	s, ok := secrets.Find(c.v, v.SecretID)
	if !ok {
		return
	}
	if _, follows := s.FindVersion(c.v, v.Version-1); !follows && v.Version != 1 || v.Version > s.NewestVersion {
		c.violation(s.ID, "its version %d is out of sequence", v.Version)
	}
	if v.State == secrets.Active && v.Version != s.ActiveVersion {
		c.violation(s.ID, "its version %d is active beside version %d", v.Version, s.ActiveVersion)
	}
	// Values and keys have no history.
	_, stored := s.Stored(c.v.Now, v.Version)
	if now, ok := s.FindVersion(c.v.Now, v.Version); ok && stored == (now.State == secrets.Destroyed) {
		c.violation(s.ID, "its version %d is %s, but a version must have a value and a key exactly until it is destroyed", v.Version, now.State)
	}
}

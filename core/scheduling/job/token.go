package job

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// drawSecrets returns the seed of the secrets for n job tokens, and their digests.
func drawSecrets(env op.Env, n int) (seed, digests string) {
	seed = base64.RawURLEncoding.EncodeToString(env.Random(32))
	sums := make([]byte, 0, n*sha256.Size)
	for i := range n {
		sum := urn.Token{Secret: secretAt(seed, i)}.Digest()
		sums = append(sums, sum[:]...)
	}
	return seed, base64.RawURLEncoding.EncodeToString(sums)
}

// secretAt returns the secret for the job at a position of the reply.
func secretAt(seed string, i int) string {
	sum := canon.HMAC([]byte(seed), []byte{byte(i)})
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// digestAt returns one of the digests of drawSecrets. If it is missing, no secret matches the result.
func digestAt(digests string, i int) (sum [sha256.Size]byte) {
	if all, err := base64.RawURLEncoding.DecodeString(digests); err == nil && len(all) >= (i+1)*sha256.Size {
		copy(sum[:], all[i*sha256.Size:])
	}
	return sum
}

// addTokens adds the tokens to the jobs of a reply that have a grant.
func addTokens(out *Reservation, seed string) {
	for i := range out.Jobs {
		if j := &out.Jobs[i]; j.KeyID != "" {
			j.Token = urn.Token{KeyID: j.KeyID, Secret: secretAt(seed, i)}.Reveal()
		}
	}
}

// issueKey creates the API key for a new lease, and deletes the key of the previous one.
func issueKey(tx *op.Tx, j *row, digest [sha256.Size]byte) {
	deleteKey(tx, j)
	j.KeyID = tx.NewID(urn.PrefixKey)
	c := &apikey.Credential{ID: j.KeyID, PrincipalID: j.OwnerID, Name: string(j.ID), Digest: digest, CreatedAt: tx.Time(), CreatedBy: j.WorkerID, Scopes: j.Grant}
	putKey(tx, j, c)
}

// putKey stores a key with the expiry of the lease and the restrictions of the job.
func putKey(tx *op.Tx, j *row, c *apikey.Credential) {
	c.ExpiresAt = j.LeaseUntil
	if r := j.Restrictions; r != nil {
		c.OrgID, c.Host, c.ExpiresAt = r.OrgID, r.HostID, min(cmp.Or(r.ExpiresAt, j.LeaseUntil), j.LeaseUntil)
	}
	apikey.PutLeased(tx, c)
}

func extendKey(tx *op.Tx, j *row) {
	if c, ok := apikey.FindAny(tx, j.KeyID); ok {
		putKey(tx, j, c)
	}
}

func revokeKey(tx *op.Tx, j *row) {
	if c, ok := apikey.FindAny(tx, j.KeyID); ok && c.RevokedAt == 0 {
		c.RevokedAt, c.RevokedBy = tx.Time(), tx.Caller.ID
		apikey.PutLeased(tx, c)
	}
}

func deleteKey(tx *op.Tx, j *row) {
	if j.KeyID != "" {
		apikey.DeleteLeased(tx, j.KeyID)
	}
}

package raftlog

import "bytes"

// The keys under which Raft stores its last vote.
var (
	voteTermKey      = []byte("LastVoteTerm")
	voteCandidateKey = []byte("LastVoteCand")
)

// bootstrapTerm is the term of the first configuration. It has no election and no leader.
const bootstrapTerm = 1

// votes stores Raft's term and vote. Raft writes a bootstrap and a vote in two steps each, and votes makes a crash
// between the steps harmless.
type votes struct {
	store Store
	// voteTerm is the term of the vote whose candidate Raft sets next, or 0. Only Raft's main loop votes.
	voteTerm uint64
}

// SetUint64 defers the term of a vote until its candidate is stored. In Raft's order, a crash would leave the new term
// with the previous candidate, which would then get the vote without a comparison of the logs. The previous term with
// the new candidate is harmless: Raft has stored a later current term, and rejects all requests of earlier terms.
func (v *votes) SetUint64(key []byte, value uint64) error {
	if bytes.Equal(key, voteTermKey) {
		v.voteTerm = value
		return nil
	}
	return v.store.SetUint64(key, value)
}

// Set stores a value. For a candidate it completes the vote.
func (v *votes) Set(key, value []byte) error {
	if err := v.store.Set(key, value); err != nil {
		return err
	}
	if !bytes.Equal(key, voteCandidateKey) || v.voteTerm == 0 {
		return nil
	}

	term := v.voteTerm
	v.voteTerm = 0
	return v.store.SetUint64(voteTermKey, term)
}

func (v *votes) Get(key []byte) ([]byte, error) { return v.store.Get(key) }

// GetUint64 reports the term 0 after a bootstrap that stored its term but not its entry, because Raft refuses to
// bootstrap a server that has a term. Such a server has promised nothing.
func (v *votes) GetUint64(key []byte) (uint64, error) {
	value, err := v.store.GetUint64(key)
	if err != nil || !bytes.Equal(key, TermKey) || value != bootstrapTerm {
		return value, err
	}

	last, err := v.store.LastIndex()
	if err != nil {
		return 0, err
	}
	voted, err := v.store.GetUint64(voteTermKey)
	if err != nil && !absent(err) {
		return 0, err
	}

	if last == 0 && voted == 0 {
		return 0, nil
	}
	return value, nil
}

// Term returns the stored term, or 0 if there is none.
func (l *Log) Term() (uint64, error) {
	term, err := l.GetUint64(TermKey)
	if absent(err) {
		return 0, nil
	}
	return term, err
}

// absent reports whether a Store has returned err for a missing key.
func absent(err error) bool { return err != nil && err.Error() == errAbsent.Error() }

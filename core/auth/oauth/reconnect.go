package oauth

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxCompared is the number of a user's agents whose names an approval reads.
const maxCompared = 200

// unusedName returns the name of a client, with a suffix such as -2 if an agent of the caller has it in any letter case. Ended agents
// count too, because their changes are undone by name.
func unusedName(tx *op.Tx, name string) string {
	var used []string
	v, read, number := tx.View(), 0, uint64(2)
	candidate := name
	for c := range apikey.OfAgents(tx, tx.Caller.ID, "") {
		read++
		if read > maxCompared { // no earlier approval has used the current revision
			number = tx.Revision()
			candidate = withSuffix(name, number)
			break
		}
		state.Charge(tx, state.RecordWork)
		if v.InOrg(op.Credential(c.ID)) {
			used = append(used, c.Name)
		}
	}
	for ; slices.ContainsFunc(used, func(other string) bool { return strings.EqualFold(other, candidate) }); number++ {
		candidate = withSuffix(name, number)
	}
	return candidate
}

func withSuffix(name string, number uint64) string {
	suffix := "-" + strconv.FormatUint(number, 10)
	return shorten(name, maxName-len(suffix)) + suffix
}

// earlierAgents returns the live agents of a client that the caller can list, oldest first, or nil.
func earlierAgents(tx *op.Tx, name, fingerprint string) *[]agent.Agent {
	if !tx.Caller.Permits(agent.List.Operation) {
		return nil
	}
	var found []agent.Agent
	for _, c := range apikey.OfLiveAgents(tx, tx.Caller.ID, tx.Time()) {
		same := c.Client == fingerprint
		if c.Client == "" { // agents from an earlier feature level are known by their name, and by having no token
			same = c.Name == name && c.Digest == [32]byte{}
		}
		if same && tx.View().InOrg(op.Credential(c.ID)) {
			found = append(found, agent.Describe(tx, c, tx.Time()))
		}
	}
	if found == nil {
		return nil
	}
	return &found
}

// endAgents revokes agents of the caller, with the checks of agent.revoke.
func endAgents(tx *op.Tx, ids []urn.ID) error {
	for _, id := range ids {
		state.Charge(tx, 4*state.RecordWork)
		if err := op.Require(agent.Revoke.Operation, tx.View(), agent.RevokeInput{ID: id}); err != nil {
			return err
		}
		if c, ok := apikey.OfAgent(tx, id); !ok || c.UserID != tx.Caller.ID {
			return op.NotFound()
		}
		agent.End(tx, id)
	}
	return nil
}

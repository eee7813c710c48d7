//go:build e2e

package acceptance_test

import (
	"flag"
	"sync"
	"testing"
	"time"
)

var (
	federated   = flag.Bool("federation", false, "run TestFederation, whose 21 nodes need the machine for themselves")
	namespaces  = flag.Bool("namespaces", true, "run federated nodes in network namespaces, if the machine allows them")
	withdrawals = flag.Int("withdrawals", 40, "withdrawals and revocations at a partner, with at least 10 racing reads for each")
	badLink     = flag.Duration("bad-link", 4*time.Second, "how long the link between two clusters is faulty")
	leaderKills = flag.Int("leader-kills", 6, "leaders that are killed during pairing, renewal and revocation")
	restores    = flag.Int("restores", 2, "restores of clusters with a connector")
)

// steps are tests by name.
type steps map[string]func(*testing.T)

// together runs tests at the same time. They mostly wait, so the limit of -parallel should not apply.
func together(t *testing.T, tests steps) {
	var running sync.WaitGroup
	for name, test := range tests {
		running.Go(func() { t.Run(name, test) })
	}
	running.Wait()
}

// TestFederation tests connectors between real clusters. Its groups have their own clusters, because their faults affect all
// connectors. With -faulty, clocks are wrong, backups are an hour old, and a partner is offline for a day.
func TestFederation(t *testing.T) {
	if !*federated {
		t.Skip("it needs the machine for itself; -federation runs it, as in .ci/run federation")
	}
	together(t, steps{"exchange": testExchange, "faults": testFaults, "restores": testRestores})
}

func testExchange(t *testing.T) {
	f := launchFederation(t, 3)
	for _, s := range f.sides {
		s.lease = time.Minute // hidden imports must not pass for withdrawn ones
	}
	together(t, steps{
		"pairing with the program":           f.pairingWithProgram,
		"active only with both approvals":    f.bothApprovals,
		"mistakes in invitations are named":  f.invitationMistakes,
		"mistakes in networks are named":     f.networkMistakes,
		"second person":                      f.secondPerson,
		"rights":                             f.rights,
		"members read imports":               f.membersReadImports,
		"imports are read-only":              f.importsAreReadOnly,
		"content arrives byte for byte":      f.contentIsExact,
		"history of an import":               f.importHistory,
		"clusters cosign each other":         f.cosignatures,
		"narrower and wider terms":           f.changedTerms,
		"dropped objects are counted":        f.droppedObjects,
		"suspended and revoked organization": f.organizationEnds,
		"no read after a withdrawal":         f.readsRaceWithdrawals,
	})
	t.Run("key rotation with an offline partner", f.keyRotation)
	together(t, steps{"partners follow a moved endpoint": f.movedEndpoint, "old secrets are not sent": f.oldSecrets})
	t.Run("wrong clocks are named", f.wrongClock)
	t.Run("compliance and audit", f.verify)
}

func testFaults(t *testing.T) {
	f := newFederation(t)
	t.Run("no read after the lease", f.leaseEnds)
	t.Run("each object once over a bad link", f.badLink)
	t.Run("leaders are killed", f.killedLeaders)
	t.Run("compliance and audit", f.verify)
}

func testRestores(t *testing.T) {
	f := newFederation(t)
	_ = t.Run("nothing is applied twice", f.randomRestores) && // a failure can leave a cluster paused
		t.Run("a lost revocation waits for an administrator", f.lostRevocation) &&
		t.Run("the same backup twice needs repin", f.sameBackupTwice) &&
		t.Run("compliance and audit", f.verify)
}

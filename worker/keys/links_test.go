package keys_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/tests/testkit"
)

// linkCluster is a cluster with one file, whose backup schedule stores the keyring.
type linkCluster struct {
	*cluster
	note any
}

func newLinkCluster(c *cluster) *linkCluster {
	c.t.Helper()
	root := c.node(0).as(c.Root)
	l := &linkCluster{c, c.Call(root, "object.create", `{"type":"note","data":{}}`)["id"]}
	testkit.Call(c.t, root, op.Call{Op: "file.put", Body: strings.NewReader("text"), BodySize: 4}, `{"id":%q,"key":"a.txt"}`, l.note)
	c.report(backups.ReportInput{Step: backups.StepSchedule, Node: backups.Node{Seconds: 3600, Keyring: true}})
	c.backUp()
	return l
}

// link returns the token of a new link that lasts a week.
func (c *linkCluster) link() string {
	c.t.Helper()
	url := c.Call(c.node(0).as(c.Root), "file.link", `{"id":%q,"key":"a.txt","expires_in":604800}`, c.note)["url"].(string)
	_, token, _ := strings.Cut(url, "?link=")
	return token
}

// expectLinks fails the test unless each node answers links with a code after a restart.
func (c *linkCluster) expectLinks(code fault.Code, links ...string) {
	c.t.Helper()
	for server, n := range c.nodes {
		n.start()
		for i, link := range links {
			reply, err := n.gateway.Run(c.t.Context(), &op.Call{Op: "file.get", Link: link, Input: fmt.Appendf(nil, `{"id":%q,"key":"a.txt"}`, c.note)})
			if err == nil && reply.Stream != nil {
				err = reply.Stream.Close()
			}
			if got := testkit.CodeOf(c.t, err); got != code {
				c.t.Errorf("link %d on %s: %v, want %q", i, server, err, code)
			}
		}
	}
}

// startAutomatic requests a rotation as an erasure does, and runs it until it waits for its backup.
func (c *linkCluster) startAutomatic(epoch uint64) {
	c.t.Helper()
	c.script.Change(keys.RequestRotation)
	c.Clock.Advance(24 * time.Hour)
	c.settle(c.node(0))
	c.expect(keys.BackingUp, epoch)
}

func (c *linkCluster) finish(epoch uint64) {
	c.t.Helper()
	c.settle(c.node(1))
	c.backUp()
	c.settle(c.node(1))
	c.expect(keys.Idle, epoch)
	if held := c.node(0).ring.Epochs(); !slices.Equal(held, []uint64{epoch}) {
		c.t.Errorf("the keyring has the epochs %v", held)
	}
}

func TestOnlyAnOperatorsRotationEndsLinks(t *testing.T) {
	t.Parallel()
	c := newLinkCluster(newestCluster(t))
	links := []string{c.link()}
	for epoch := uint64(2); epoch <= 3; epoch++ {
		c.startAutomatic(epoch)
		links = append(links, c.link())
		c.expectLinks("", links...)
		c.finish(epoch)
	}
	c.join(c.node(0).ring)
	c.expectLinks("", links...)

	c.must(keys.Rotate.Call(t.Context(), c.Admin(), keys.RotateInput{}))
	c.finish(4)
	c.expectLinks(fault.Unauthenticated, links...)

	later := c.link()
	c.startAutomatic(5)
	c.expectLinks("", later)
	c.expectLinks(fault.Unauthenticated, links...)
}

func TestOperatorEndsLinksDuringAnAutomaticRotation(t *testing.T) {
	t.Parallel()
	c := newLinkCluster(newestCluster(t))
	before := c.link()
	c.startAutomatic(2)
	during := c.link()
	c.mustRotate()
	c.settle(c.node(0))
	c.expectLinks(fault.Unauthenticated, before, during)
	c.expectLinks("", c.link())
}

func TestLinksOutlastTheRaiseOfTheLevel(t *testing.T) {
	t.Parallel()
	first, _ := testkit.Keyring{}.EpochKey(1)
	ring, err := keyring.Generate().WithEpoch(1, first)
	if err != nil {
		t.Fatal(err)
	}
	old := clusterOver(t, testkit.At(t, feature.LinkKeys.Level()-1), ring)
	old.settle(old.node(0))
	c := newLinkCluster(old)
	link := c.link()
	c.must(system.RaiseLevel.Call(t.Context(), c.Admin(), system.RaiseLevelInput{Level: feature.LinkKeys.Level()}))
	c.expectLinks("", link, c.link())
}

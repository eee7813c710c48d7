package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

const (
	postType    = "policy-post"
	commentType = "policy-comment"
	markerType  = "policy-marker"

	policyOwner  = "policies-owner"
	policyPlaces = 2
)

var policySchedule = Schedule{Places: policyPlaces, Calls: 150, Slowly: true}

// policyLoad assigns, reassigns, publishes and withdraws posts by their data, while readers get, list and follow them
// and their comments on all nodes.
type policyLoad struct {
	Recorded[model.PolicyInput, model.PolicyOutput]
	owner string
	blog  urn.ID
	// serial makes the names of readers unique, and lets each patch change its object.
	serial atomic.Uint64
	// streams has the open stream of each client.
	streams [policyPlaces * clientsToPart]postStream
}

// policyCase is a reader, a post with a comment, and a marker, which is always assigned to that reader.
type policyCase struct {
	reader                urn.ID
	token                 string
	post, comment, marker urn.ID
}

func (w *policyLoad) prepare(ctx context.Context, c *Cluster) (err error) {
	root := c.First(c.Root)

	// Earlier releases refuse the field.
	blog, err := tenancy.Create.Call(ctx, root, tenancy.CreateInput{Name: "blog", ModelKey: "policies/blog"})
	if fault.Is(err, fault.MalformedRequest) {
		return ErrAbsent
	}

	if err != nil {
		return Probe(err)
	}

	w.blog = blog.ID
	public := tenancy.UpdateInput{ID: w.blog, Public: op.Put(tenancy.Public{Read: tenancy.Anyone})}
	if _, err := tenancy.Update.Call(ctx, root, public); err != nil {
		return fmt.Errorf("workload: publish the blog: %w", err)
	}

	if err := w.declare(ctx, root); err != nil {
		return fmt.Errorf("workload: declare the grants: %w", err)
	}

	w.owner, err = c.User(ctx, policyOwner)

	return err
}

func (w *policyLoad) declare(ctx context.Context, root op.Runner) error {
	me, err := identity.Me.Call(ctx, root, identity.MeInput{})
	if err != nil {
		return err
	}

	if _, err := identity.Permit.Call(ctx, root, identity.PermitInput{ID: me.ID, Permission: op.ReadData}); err != nil {
		return err
	}

	assignee := contract.DataGrant{To: "data.assignee"}
	published := contract.DataGrant{ToScope: string(w.blog), When: "data.status = 'published'"}
	inherit := contract.ObjectReference{Path: "data.post", Type: postType, Inherit: new(true)}
	for _, in := range []contract.SetInput{
		{Type: postType, Grants: map[string]contract.DataGrant{"assignee": assignee, "published": published}},
		{Type: markerType, Grants: map[string]contract.DataGrant{"assignee": assignee}},
		{Type: commentType, References: []contract.ObjectReference{inherit}},
	} {
		in.Schema = op.Value(`{}`)
		if _, err := contract.Set.Call(ctx, root, in); err != nil {
			return err
		}
	}

	return nil
}

func (w *policyLoad) begin(ctx context.Context, r *rand.Rand, _ int) (policyCase, error) {
	p := policyCase{reader: urn.ID(fmt.Sprintf("policies-reader-%d", w.serial.Add(1)))}
	key, err := NewPrincipal(ctx, w.Cluster.OnRandomNode(r, w.Cluster.Root), p.reader, identity.KindUser)
	p.token = key.Token

	create := func(typ, field string, value urn.ID) urn.ID {
		var o objects.Object
		if err == nil {
			in := objects.CreateInput{Type: typ, Data: fmt.Appendf(nil, `{%q:%q}`, field, value)}
			o, err = objects.Create.Call(ctx, w.Cluster.OnRandomNode(r, w.owner), in)
		}

		return o.ID
	}
	p.post = create(postType, "case", p.reader)
	p.comment = create(commentType, "post", p.post)
	p.marker = create(markerType, "assignee", p.reader)

	return p, err
}

// Access ends more often than it begins, so that the reader is often without both kinds.
var (
	policyWrites = []model.PolicyStep{
		model.Assign, model.Reassign, model.Reassign, model.Publish, model.Retract, model.Retract,
	}
	policyReads = []model.PolicyStep{
		model.GetPost, model.GetComment, model.ListAssigned, model.ListPublished, model.ListComments,
		model.Follow, model.Follow,
	}
)

func (w *policyLoad) turn(ctx context.Context, r *rand.Rand, client int, p policyCase) history.Outcome {
	isOwner := client%clientsToPart == 0
	steps := policyReads
	if isOwner {
		steps = policyWrites
	}

	in := model.PolicyInput{Post: string(p.post), Step: steps[r.IntN(len(steps))]}

	return w.Record(ctx, client, in, func(ctx context.Context) (out model.PolicyOutput, err error) {
		switch {
		case isOwner:
			err = w.write(ctx, r, p, in.Step)
		case in.Step == model.Follow:
			out.Allowed, err = w.follow(ctx, r, &w.streams[client], p)
		default:
			out.Allowed, err = w.read(ctx, r, p, in.Step)
		}

		return out, err
	})
}

func (w *policyLoad) write(ctx context.Context, r *rand.Rand, p policyCase, step model.PolicyStep) error {
	member := map[model.PolicyStep]string{
		model.Assign:   fmt.Sprintf(`"assignee":%q`, p.reader),
		model.Reassign: fmt.Sprintf(`"assignee":%q`, policyOwner),
		model.Publish:  `"status":"published"`,
		model.Retract:  `"status":"draft"`,
	}[step]
	in := objects.PatchInput{ID: p.post, Patch: fmt.Appendf(nil, `{%s,"n":%d}`, member, w.serial.Add(1))}
	_, err := objects.Patch.Call(ctx, w.Cluster.OnRandomNode(r, w.owner), in)

	return err
}

// read reports whether the reader gets the post or the comment.
func (w *policyLoad) read(ctx context.Context, r *rand.Rand, p policyCase, step model.PolicyStep) (bool, error) {
	reader := w.Cluster.OnRandomNode(r, p.token)
	if id, ok := map[model.PolicyStep]urn.ID{model.GetPost: p.post, model.GetComment: p.comment}[step]; ok {
		_, err := objects.Get.Call(ctx, reader, objects.GetInput{ID: id})
		if fault.Is(err, fault.NotFound) {
			return false, nil
		}

		return err == nil, err
	}

	in := objects.ListInput{Type: postType}
	if r.IntN(2) == 0 { // a plain list and a query have their own code for access
		in.Filter = "version >= 1"
	}

	if step == model.ListComments {
		in.Type = commentType
		in.Through = string(p.post)
	}

	if step == model.ListPublished {
		in.ScopeID = w.blog
		in.Filter = fmt.Sprintf("data.`case` = '%s'", p.reader)
	}

	page, err := objects.List.Call(ctx, reader, in)

	return len(page.Items) > 0, err
}

// Judge implements Workload.
func (w *policyLoad) Judge(_ context.Context, end *End) (Result, error) {
	for i := range w.streams {
		w.streams[i].close()
	}

	return Judge(w.name, end, model.Policies(), w.History.Operations())
}

package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/jepsen/history"
)

// PolicyStep is the kind of call in a history of access by data.
type PolicyStep string

// The writes of the owner of a post.
const (
	Assign   PolicyStep = "assign"
	Reassign PolicyStep = "reassign"
	Publish  PolicyStep = "publish"
	Retract  PolicyStep = "withdraw"
)

// The calls of a reader.
const (
	GetPost       PolicyStep = "get-post"
	GetComment    PolicyStep = "get-comment"
	ListAssigned  PolicyStep = "list-assigned"
	ListPublished PolicyStep = "list-published"
	ListComments  PolicyStep = "list-comments"
	// Follow changes the post or its comment, and looks for that event in an open stream of the reader.
	Follow PolicyStep = "follow"
)

// PolicyInput is a call that concerns one post.
type PolicyInput struct {
	Post string     `json:"post"`
	Step PolicyStep `json:"step"`
}

// PolicyOutput reports whether the reader got the object or the event.
type PolicyOutput struct {
	Allowed bool `json:"allowed"`
}

// post has the kinds of access that the data of a post give to the reader.
type post struct{ assigned, published bool }

// Policies is the model of a post with a comment, which a reader gets while it is the assignee or the post is
// published. No read that starts after the acknowledged end of both succeeds.
func Policies() porcupine.Model {
	describe := func(in PolicyInput, r result[PolicyOutput]) string {
		return fmt.Sprintf("%s: %s %s allowed=%v", in.Step, r.Outcome, r.Code, r.Out.Allowed)
	}

	return machine(post{}, func(in PolicyInput) string { return in.Post }, unlessNothing(stepPolicies), describe)
}

func stepPolicies(s post, in PolicyInput, r result[PolicyOutput]) (bool, post) {
	next := s
	switch in.Step {
	case Assign, Reassign:
		next.assigned = in.Step == Assign
	case Publish, Retract:
		next.published = in.Step == Publish
	default:
		return r.Outcome == history.Unknown || (r.Outcome == history.OK && s.permits(in.Step, r.Out.Allowed)), s
	}

	return effect(s, next, true, false, r.Outcome)
}

// permits reports whether a read may have a result.
func (s post) permits(step PolicyStep, allowed bool) bool {
	readable := s.assigned || s.published
	switch step {
	case ListAssigned:
		return allowed == s.assigned
	case ListPublished:
		return allowed == s.published
	case Follow: // a stream omits an event if one kind of access replaces the other before it is sent
		return !allowed || readable
	default:
		return allowed == readable
	}
}

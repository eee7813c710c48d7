package keys

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
)

// The states of the keyring of a cluster.
const (
	Unconverted  = "unconverted"
	Idle         = "idle"
	Distributing = "distributing"
	Rewrapping   = "rewrapping"
	BackingUp    = "backing_up"
	Retiring     = "retiring"
	Rewriting    = "rewriting"
)

// KeyringStatus describes the keyring of the cluster.
type KeyringStatus struct {
	State       string           `json:"state" op:"enum=unconverted|idle|distributing|rewrapping|backing_up|retiring|rewriting" doc:"unconverted below feature level 10; a rotation passes distributing, rewrapping, backing_up with a backup schedule, retiring, rewriting if keys or content are erased, and ends with idle"`
	Epoch       uint64           `json:"epoch" doc:"the current epoch; 0 before the first"`
	ActivatedAt state.Time       `json:"activated_at,omitzero" doc:"when the current epoch was activated"`
	Fingerprint string           `json:"fingerprint,omitempty" doc:"the fingerprint that a copy of the keyring must have; it changes during a rotation"`
	Progress    RotationProgress `json:"progress" doc:"the data keys that the current epoch key wraps"`
	WaitingFor  []string         `json:"waiting_for" doc:"nodes that have yet to store a new key, delete an old one, or rewrite their files"`
	Epochs      []EpochStatus    `json:"epochs" doc:"the epochs that are in use, or whose key a member still has"`
	Members     []MemberKeyring  `json:"members" doc:"the keyring of each member, as it last reported it"`
	Wrappers    []MemberWrapper  `json:"wrappers" doc:"the wrappers of each member"`
	Automatic   bool             `json:"automatic,omitempty" doc:"whether rotations start by themselves, because a backup schedule stores the keyring"`
	DueAt       state.Time       `json:"due_at,omitzero" doc:"when the next rotation starts by itself, if one is needed"`
	Warnings    []string         `json:"warnings,omitempty" doc:"risks of losing data"`
}

// RotationProgress counts data keys.
type RotationProgress struct {
	DataKeys  uint64 `json:"data_keys" doc:"all data keys"`
	Rewrapped uint64 `json:"rewrapped" doc:"those under the current epoch key"`
	Marked    uint64 `json:"marked,omitempty" doc:"those that wrapped a deleted key, and that a rotation replaces"`
	Replaced  uint64 `json:"replaced,omitempty" doc:"data keys that the newest rotation has replaced"`
}

// EpochStatus describes one epoch.
type EpochStatus struct {
	Epoch   uint64   `json:"epoch" doc:"the number"`
	State   string   `json:"state" op:"enum=next|current|previous|retired" doc:"previous still wraps data keys; retired is to be deleted"`
	Members []string `json:"members" doc:"the nodes that have its key"`
}

// MemberKeyring describes the keyring of one member.
type MemberKeyring struct {
	NodeID      string `json:"node_id" doc:"the node"`
	Fingerprint string `json:"fingerprint,omitempty" doc:"the fingerprint of its keyring; absent until it has reported"`
	Outdated    bool   `json:"outdated" doc:"whether it lacks a key, or has a retired one"`
	Recovery    bool   `json:"recovery,omitempty" doc:"whether its keyring has a recovery recipient"`
	Rewritten   uint64 `json:"rewritten_epoch,omitempty" doc:"the epoch that was current when it last rewrote its tables and its log"`
}

// MemberWrapper is a wrapper of one member.
type MemberWrapper struct {
	NodeID string `json:"node_id" doc:"the node"`
	Wrapper
	KeyVersion string     `json:"key_version,omitempty" doc:"the version in Transit, or the ARN of the key in AWS KMS, under which the keyring is wrapped; from feature level 11"`
	WrappedAt  state.Time `json:"wrapped_at,omitzero" doc:"when the node wrapped it under that version"`
}

// Status shows the epochs and the keyrings of the members.
var Status = op.NewQuery(Ops, op.Spec[op.Nothing, KeyringStatus]{
	Name:    "status",
	Summary: "Show the epochs of the keyring, the members that have their keys, and the progress of a rotation.",
	Route:   "GET /v1/cluster/keys",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Needs:   []op.Service{op.ServiceOf[Service]()},
	Result: KeyringStatus{
		State: Idle, Epoch: 2, Fingerprint: "9f86d081884c7d659a2feaa0c55ad015", Progress: RotationProgress{DataKeys: 12, Rewrapped: 12}, WaitingFor: []string{},
		Epochs:   []EpochStatus{{Epoch: 2, State: "current", Members: []string{"n1"}}},
		Members:  []MemberKeyring{{NodeID: "n1", Fingerprint: "9f86d081884c7d659a2feaa0c55ad015"}},
		Wrappers: []MemberWrapper{{NodeID: "n1", Wrapper: Wrapper{Name: "transit:https://bao.example:8200/v1/transit/weir", KMS: true}, KeyVersion: "v3"}},
	},
}, func(v *op.View, _ op.Nothing) (KeyringStatus, error) {
	return Describe(v.Now, op.UseIn[Service](v).Members()), nil
})

// Describe returns the status of the keyring of a cluster with these members.
func Describe(v state.View, members []string) KeyringStatus {
	e, r := Load(v), RotationOf(v)
	out := KeyringStatus{
		Epoch: e.Current.Number, ActivatedAt: e.ActivatedAt, Automatic: Automatic(v),
		Progress:   RotationProgress{DataKeys: e.DataKeys, Rewrapped: e.DataKeys - e.Remaining, Marked: e.Marked, Replaced: r.Replaced},
		WaitingFor: []string{}, Epochs: []EpochStatus{}, Members: []MemberKeyring{}, Wrappers: describeWrappers(v, members),
	}

	needed, holders, retiring := e.Needed(), map[uint64][]string{}, false
	for _, x := range needed {
		holders[x.Number] = []string{}
	}

	for _, server := range slices.Sorted(slices.Values(members)) {
		c := CopyOf(v, server)
		m := MemberKeyring{NodeID: nodeOf(server), Fingerprint: c.Fingerprint, Outdated: slices.ContainsFunc(needed, func(x Epoch) bool { return !c.Holds(x) })}
		m.Recovery, m.Rewritten = c.Recovery, c.Rewritten
		for _, x := range c.Epochs {
			retired := e.Retired(x.Number)
			if retired || slices.Contains(needed, x) {
				holders[x.Number] = append(holders[x.Number], m.NodeID)
			}
			m.Outdated, retiring = m.Outdated || retired, retiring || retired
		}

		if m.Outdated {
			out.WaitingFor = append(out.WaitingFor, m.NodeID)
		} else if out.Fingerprint == "" {
			out.Fingerprint = c.Fingerprint
		}

		out.Members = append(out.Members, m)
	}

	for _, number := range slices.Sorted(maps.Keys(holders)) {
		out.Epochs = append(out.Epochs, EpochStatus{Epoch: number, State: e.stateOf(number), Members: holders[number]})
	}

	for _, server := range Rewriters(v, members) {
		if !slices.Contains(out.WaitingFor, nodeOf(server)) {
			out.WaitingFor = append(out.WaitingFor, nodeOf(server))
		}
	}

	out.DueAt, _ = DueAt(v)
	if Unrecoverable(v, members) {
		out.Warnings = []string{NoRecovery}
	}

	switch {
	case !feature.EpochKeys.Enabled(v):
		out.State = Unconverted
	case e.NeedsEpoch():
		out.State = Distributing
	case e.Remaining != 0:
		out.State = Rewrapping
	case e.Previous.Number != 0:
		out.State = BackingUp
	case retiring:
		out.State = Retiring
	case r.Rewrite:
		out.State = Rewriting
	default:
		out.State = Idle
	}

	return out
}

// describeWrappers returns the wrappers of the members. A stopped member cannot notice a new key version,
// so it is also outdated if the member that wrapped last has used another version.
func describeWrappers(v state.View, members []string) []MemberWrapper {
	all, last := []MemberWrapper{}, map[string]KeyVersion{}
	for _, server := range slices.Sorted(slices.Values(members)) {
		c := CopyOf(v, server)
		for _, w := range c.Wrappers {
			k, _ := slicesx.Find(c.Versions, func(k KeyVersion) bool { return k.Wrapper == w.Name })
			if k.WrappedAt > last[w.Name].WrappedAt {
				last[w.Name] = k
			}
			w.Outdated = w.Outdated || k.Superseded
			all = append(all, MemberWrapper{NodeID: nodeOf(server), Wrapper: w, KeyVersion: k.Version, WrappedAt: k.WrappedAt})
		}
	}
	for i, w := range all {
		if newest, ok := last[w.Name]; ok && w.KeyVersion != "" && w.KeyVersion != newest.Version {
			all[i].Outdated = true
		}
	}
	return all
}

func (e *Epochs) stateOf(number uint64) string {
	switch number {
	case e.Next.Number:
		return "next"
	case e.Current.Number:
		return "current"
	case e.Previous.Number:
		return "previous"
	}
	return "retired"
}

package mirror

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// origin identifies the lists of which tables are a copy.
type origin struct {
	// clusterID is empty if the key may not ask for it.
	clusterID, principalID, orgID string
	// entryID is the principal's entry in the registry, which tells apart those with the same ID in two clusters.
	entryID string
	allData bool
}

// matches reports whether two origins are the same, as far as they are known.
func (o origin) matches(other origin) bool {
	if o.clusterID == "" || other.clusterID == "" {
		o.clusterID = other.clusterID
	}

	return o == other
}

// String describes an origin in an error.
func (o origin) String() string {
	text := o.principalID + " in the cluster " + cmp.Or(o.clusterID, "where it is registered as "+o.entryID)
	if o.orgID != "" {
		text += " with --org " + o.orgID
	}

	if o.allData {
		text += " with --all-data"
	}

	return text
}

// source reads from Weir. It is not safe for concurrent use.
type source struct {
	runner op.Runner
	origin origin
	// keyID is the API key or the session. Two keys of a principal can have different restrictions.
	keyID urn.ID
	// revision is the newest one in a reply.
	revision uint64
	// incarnation is 0 if the key may not ask for it.
	incarnation uint64
}

// connectSource reads the credentials, and asks for the cluster and the caller.
func connectSource(ctx context.Context, target *remote.Target, allData bool) (*source, error) {
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return nil, err
	}

	token, _ := urn.ParseToken(endpoint.Token) // Connect has checked it
	s := &source{runner: target.ForLongSeries(runner, endpoint), keyID: token.KeyID}

	me, err := identity.Me.Call(ctx, s, identity.MeInput{Admit: identity.AdmitObjects})
	if err != nil {
		return nil, err
	}

	cluster, err := system.StatusQuery.Call(ctx, s, system.StatusInput{})
	if err != nil && !fault.Is(err, fault.InsufficientScope) && !fault.Is(err, fault.PermissionDenied) {
		return nil, err
	}

	s.incarnation = cluster.Incarnation
	s.origin = origin{
		clusterID: cluster.ClusterID, principalID: string(me.ID), entryID: string(me.EntryID),
		orgID: string(endpoint.Org), allData: allData,
	}

	return s, nil
}

// continues reports whether the cluster certainly has the history that a table has followed up to a revision. Two
// restores of one backup can have the same incarnation, so that the stream reports no gap.
func (s *source) continues(revision uint64) bool { return s.incarnation == 1 && revision <= s.revision }

// Run implements op.Runner. Its errors are a *failure.CallError, unlike the errors of the database.
func (s *source) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	reply, err := s.runner.Run(ctx, call)
	if err != nil {
		return nil, &failure.CallError{Flags: map[string]string{"type": "--type"}, Err: err}
	}

	s.revision = max(s.revision, reply.Revision)

	return reply, nil
}

// list returns a page of the objects of a type, in the order of their IDs. The filter and the cursor can be empty.
func (s *source) list(ctx context.Context, objectType, filter string, at op.Cursor) (op.Page[objects.Object], error) {
	return objects.List.Call(ctx, s, objects.ListInput{
		Type: objectType, AllData: s.origin.allData, Accepted: true,
		Where: objects.Where{Filter: filter}, Paging: op.Paging{Limit: op.MaxLimit, Cursor: string(at)},
	})
}

// contracts returns the active contracts of a type: the cluster's, and then the one of the call's organization.
func (s *source) contracts(ctx context.Context, objectType string) (all []contract.Contract, _ error) {
	for c, err := range client.Pages(ctx, s, contract.List, contract.ListInput{Type: objectType}) {
		if err != nil {
			return nil, err
		}

		all = append(all, c)
	}

	return all, nil
}

// types returns the distinct types in the values of --type.
func (s *source) types(ctx context.Context, values []string) (types []string, _ error) {
	for _, value := range values {
		names, err := s.split(ctx, value)
		if err != nil {
			return nil, err
		}

		for _, name := range names {
			if name = canon.Compose(name); name != "" && !slices.Contains(types, name) {
				types = append(types, name)
			}
		}
	}

	return types, nil
}

// split splits a value of --type at its commas, unless it is the name of a type in use.
func (s *source) split(ctx context.Context, value string) ([]string, error) {
	const maxTypeLength = 128

	names := strings.Split(value, ",")
	if len(names) == 1 {
		return names, nil
	}

	if len([]rune(value)) <= maxTypeLength {
		contracts, err := s.contracts(ctx, value)
		if err != nil || len(contracts) > 0 {
			return []string{value}, err
		}

		// Without all_data and offers, a stranger cannot change the answer.
		first := objects.ListInput{Type: value, Accepted: true, Paging: op.Paging{Limit: 1}}
		page, err := objects.List.Call(ctx, s, first)
		if err != nil || len(page.Items) > 0 {
			return []string{value}, err
		}
	}

	for i := range names {
		names[i] = strings.TrimSpace(names[i])
	}

	return names, nil
}

package history

import (
	"encoding/json"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// AccessInput selects reads of a secret.
type AccessInput struct {
	secrets.Input
	PrincipalID urn.ID     `json:"principal_id,omitempty" op:"query,id=principal" doc:"only the reads of this principal"`
	Since       state.Time `json:"since,omitzero" op:"query" doc:"only from this time on"`
	op.Paging
}

// ReadAttempt is a read of a secret, or a refusal.
type ReadAttempt struct {
	ID           urn.ID `json:"id" doc:"ID of the audit entry"`
	Timestamp    string `json:"timestamp" doc:"time of the call"`
	Action       string `json:"action" doc:"secret_ref_resolve, or secret_read for a read without a reference"`
	Outcome      string `json:"outcome" doc:"ok or denied"`
	PrincipalID  urn.ID `json:"principal_id" doc:"the caller"`
	CredentialID urn.ID `json:"credential_id,omitempty" doc:"the API key or session that was used"`
	RequestID    string `json:"request_id,omitempty" doc:"ID of the request"`
	AttemptFacts
}

// AttemptFacts are the metadata in the audit entry of an ReadAttempt.
type AttemptFacts struct {
	RefID    urn.ID `json:"ref_id,omitempty" doc:"the reference that was used"`
	Version  uint64 `json:"version,omitempty" doc:"the version that was read"`
	Reason   string `json:"reason,omitempty" doc:"the real reason of a refusal, such as revoked, expired or not_holder"`
	DeniedBy string `json:"denied_by,omitempty" doc:"the rule that denied the read, or the secret or classification whose policy did"`
}

// Columns implements op.Tabular.
func (ReadAttempt) Columns() []string {
	return []string{"timestamp", "principal_id", "action", "outcome", "version", "reason"}
}

// Access lists the reads of a secret from the audit trail.
var Access = op.NewQuery(Ops, op.Spec[AccessInput, op.Page[ReadAttempt]]{
	Name:    "access",
	Summary: "List the reads of a secret and the refusals, newest first.",
	Doc:     "For its managers and principals with the permission audit.read.",
	Route:   "GET /v1/secrets/{id}/access",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.StepUpRequired, fault.InvalidCursor},
	Example: AccessInput{Input: secrets.Input{ID: secrets.ExampleID}},
	Result: op.NewPage([]ReadAttempt{{
		ID: "aud_01890a5d0c1e7000a0000000000000b2", Timestamp: "2026-01-01T00:00:00.000000Z", Action: secrets.ActionResolve, Outcome: chain.OK, PrincipalID: "bob",
		AttemptFacts: AttemptFacts{RefID: "sref_01890a5d0c1e7000a0000000000000b1", Version: 1},
	}}, ""),
}, func(v *op.View, in AccessInput) (none op.Page[ReadAttempt], err error) {
	after, f := audit.ParseCursor(in.Cursor)
	if f != nil {
		return none, f
	}
	s, err := secrets.FindManaged(v, "list", in.ID, op.ReadAudit)
	if err != nil {
		return none, err
	}
	filter := audit.Filter{TargetID: s.ID, ActorID: in.PrincipalID, Action: secrets.ActionResolve + "," + secrets.ActionRead, Since: max(in.Since, s.CreatedAt)}
	page := audit.PageOf(v, filter, after, true, in.Paging, func(e *chain.Entry) (ReadAttempt, bool) {
		a := ReadAttempt{ID: e.ID, Timestamp: e.Timestamp, Action: e.Action, Outcome: e.Outcome, PrincipalID: e.ActorID, CredentialID: e.CredentialID, RequestID: e.RequestID}
		if err == nil && len(e.Metadata) > 0 {
			err = json.Unmarshal(e.Metadata, &a.AttemptFacts)
		}
		return a, true
	})
	return page, err
})

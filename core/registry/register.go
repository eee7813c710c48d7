package registry

import (
	"slices"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// RegisterInput describes a new entry.
type RegisterInput struct {
	Kind         string   `json:"kind" op:"required,min=1,max=64" doc:"the kind of the named entity: predefined or custom"`
	Namespace    string   `json:"namespace" op:"required,min=1,max=128" doc:"the namespace, within which the name is unique: A-Z a-z 0-9 _ . -"`
	Name         string   `json:"name" op:"required,min=1,max=256" doc:"the name; it may contain colons"`
	Version      uint64   `json:"version,omitempty" op:"max=2147483647" doc:"the version: default 1; for an existing name it must be higher than all earlier ones"`
	Lifecycle    string   `json:"lifecycle,omitempty" op:"enum=draft|active|deprecated|archived" doc:"the lifecycle: default active; drafts can't be referred to yet"`
	Metadata     op.JSON  `json:"metadata,omitempty" op:"max=16KiB" doc:"custom metadata, a JSON object"`
	Tags         []string `json:"tags,omitempty" op:"compared,max=32" doc:"tags for searching, of 1 to 64 characters each"`
	TargetEntity string   `json:"target_entity,omitempty" op:"max=64" doc:"the type of the record that the name refers to; requires target_id"`
	TargetID     urn.ID   `json:"target_id,omitempty" op:"max=128" doc:"the ID of the record that the name refers to"`
}

// RegisterEntry registers a name.
var RegisterEntry = op.NewCommand(Ops, op.Spec[RegisterInput, Entry]{
	Name:    "register",
	Summary: "Register a permanent name. It can't be reused, even after the entry is archived.",
	Route:   "POST /v1/registry/entries",
	Status:  201,
	Access:  op.Holding("register", op.Administer),
	Faults:  []fault.Code{fault.AlreadyRegistered, fault.RegistryFrozen, fault.NotFound, fault.ValidationFailed},
	Example: RegisterInput{Kind: "model", Namespace: "app", Name: "invoice", Version: 1, Metadata: op.JSON(`{"team":"billing"}`), Tags: []string{"money"}},
	Result:  example,
	Undo:    op.Reversible("registry.archive"),
	Validate: func(in *RegisterInput) *fault.Fault {
		in.Version = max(in.Version, 1)
		if (in.TargetEntity == "") != (in.TargetID == "") {
			return incompleteTarget()
		}
		if f := checkTags(in.Tags); f != nil {
			return f
		}
		return urn.URN{Kind: in.Kind, Namespace: in.Namespace, Name: in.Name, Version: int(in.Version)}.Check()
	},
	Frozen: op.ByOperator,
}, func(tx *op.Tx, in RegisterInput) (Entry, error) {
	if err := checkPredefined(tx, in.Kind); err != nil {
		return Entry{}, err
	}
	k, known := kindOf(tx, in.Kind)
	switch {
	case !known:
		return Entry{}, fault.New(fault.NotFound, "unknown kind %s; define it first", in.Kind)
	case k.Construct && frozen(tx):
		return Entry{}, frozenFault()
	case in.TargetEntity != "" && !exists(tx, in.TargetEntity, in.TargetID):
		return Entry{}, fault.New(fault.NotFound, "the record in target_entity and target_id does not exist")
	}
	e := &Entry{
		Kind: in.Kind, Namespace: in.Namespace, Name: in.Name, Version: in.Version, Lifecycle: in.Lifecycle,
		TargetEntity: in.TargetEntity, TargetID: in.TargetID, Metadata: in.Metadata, Tags: sorted(in.Tags),
	}
	if f := insert(tx, e); f != nil {
		return Entry{}, f
	}
	tx.Record(op.Record{Action: "register", Entity: EntityEntry, TargetID: e.ID, After: e.shown()})
	return e.shown(), nil
})

// exists reports whether a record exists, using the entity declaration of its layer.
func exists(tx *op.Tx, entity string, id urn.ID) bool {
	kind, known := tx.Catalog.Entity(entity)
	if !known {
		return false
	}
	_, there := kind.Load(tx, id)
	return there
}

func incompleteTarget() *fault.Fault {
	return fault.InvalidInput("/target_id", "incomplete", "target_entity and target_id must be specified together")
}

// maxTag is the maximum length of a tag in characters.
const maxTag = 64

func checkTags(tags []string) *fault.Fault {
	for _, t := range tags {
		if n := len([]rune(t)); n == 0 || n > maxTag || strings.ContainsFunc(t, unicode.IsControl) {
			return fault.InvalidInput("/tags", "bad-tag", "a tag must have 1 to 64 characters and no control characters")
		}
	}
	return nil
}

func sorted(tags []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(tags)))
}

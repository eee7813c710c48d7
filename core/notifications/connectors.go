package notifications

import (
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

var _ = NewBuiltIn(BuiltIn{
	Name: "connector.hidden", Since: feature.ConnectorNotices, EventType: "connector.hidden", Topic: "connectors",
	Entity: connector.Entity, Action: connector.ActionHide,
	Title: "The objects of a partner are hidden",
	Body: "The partner of the connector {{target_id}} has not renewed its lease, so its objects cannot be read. They return by themselves after the outage.\n\n" +
		"To find the cause: weir connector doctor {{target_id}}",
	Roles:      []tenancy.Role{tenancy.Owner, tenancy.Admin},
	Recipients: func(*op.View, *events.Event) []urn.ID { return nil },
})

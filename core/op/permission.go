package op

import (
	"slices"

	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// Permission is a right on the cluster as a whole, not on a single entity.
type Permission string

// Cluster permissions. Administer includes every permission of the second group.
const (
	Administer  Permission = "cluster.admin"
	ReadAudit   Permission = "audit.read"
	ActAsHost   Permission = "org.host"
	WriteTuples Permission = "tuples.write"
	WorkJobs    Permission = "job.work"
	ReadData    Permission = "data.read"
	WriteData   Permission = "data.write"

	Impersonate      Permission = "admin.impersonate"
	ImpersonateWrite Permission = "admin.impersonate.write"
	ManageKeys       Permission = "apikey.manage"
	PublishListings  Permission = "listing.publish"
	InstallPlugins   Permission = "plugin.install"
	Operate          Permission = "ops.manage"
	ReadBilling      Permission = "billing.read"
	WriteBilling     Permission = "billing.write"
	ReadOps          Permission = "ops.read"
	ReadStale        Permission = "ops.stale_read"
	ReadOrgs         Permission = "org.read"
	WriteOrgs        Permission = "org.write"
	ReadRoles        Permission = "role.read"
	WriteRoles       Permission = "role.write"
	ListSessions     Permission = "security.session.list"
	RevokeSessions   Permission = "security.session.revoke"
	ReadUsers        Permission = "user.read"
	UnlockUsers      Permission = "user.unlock"
	WriteUsers       Permission = "user.write"
)

// PermissionInfo describes a permission.
type PermissionInfo struct {
	Name        Permission `json:"name" doc:"the permission"`
	Description string     `json:"description" doc:"what the permission allows"`
	Layer       string     `json:"layer" doc:"the component that checks the permission"`
	Since       uint64     `json:"since" doc:"the feature level from which the permission can be granted"`
	URN         string     `json:"urn" doc:"name of the permission in the registry, which lists it from feature level 5 on"`
	// Registered is the description stored in the registry. Replicas must agree on it, so it keeps
	// the wording of the release that introduced the permission; empty means Description.
	Registered string `json:"-"`
}

// permissions lists all permissions, sorted by name.
var permissions = []PermissionInfo{
	{Impersonate, "Act as a user with no more permissions than your own, without making changes.", "identity", 4, "", "See what a user sees, in the name of those who may do no more than you."},
	{ImpersonateWrite, "Also make changes while impersonating a user.", "identity", 4, "", "Change things in their name, too."},
	{ManageKeys, "List and revoke all API keys, and create keys for principals with no more permissions than your own. The owner must accept such a key before it works.", "identity", 4, "", "See and revoke everybody's keys, and make keys for those who may do no more than you: they work once their owner accepts them."},
	{ReadAudit, "Read, export and verify the whole audit trail.", "audit", 1, "", "Read the whole audit trail, export and verify it."},
	{ReadBilling, "View all plans, and the usage, subscriptions and invoices of all organizations.", "tenancy", 11, "", ""},
	{WriteBilling, "Set plans and subscriptions, and record usage.", "tenancy", 11, "", ""},
	{
		Administer, "Administer the cluster: includes all permissions except audit.read, data.read, data.write, " +
			"job.work, org.host and tuples.write, and can grant any.", "cluster", 1, "",
		"Run the cluster: whatever another permission opens but audit.read, org.host and tuples.write, and give any.",
	},
	{ReadData, "Read the objects of all users, in calls with all_data.", "objects", 13, "", ""},
	{WriteData, "Change the objects of all users, and undo that, in calls with all_data.", "objects", 13, "", ""},
	{WorkJobs, "Reserve and finish jobs of every principal.", "scheduling", 9, "", ""},
	{PublishListings, "Publish plugins and the terms of connectors in the marketplace.", "connector", 11, "", ""},
	{Operate, "Manage maintenance mode, circuit breakers, limits, log levels and leadership. Gives no access to stored data.", "cluster", 4, "", "Maintenance, circuits, limits, log levels and leadership; nothing that people have stored."},
	{ReadOps, "View the status of the cluster and its nodes.", "cluster", 4, "", "See how the cluster and its nodes are."},
	{ReadStale, "Read from a node without confirmation by a quorum.", "cluster", 4, "", "Read what a node has while there is no quorum to confirm it."},
	{ActAsHost, "Create users and organizations, and act for users.", "tenancy", 1, "", ""},
	{ReadOrgs, "View all organizations and their quotas.", "tenancy", 4, "", "See all organizations and their quotas."},
	{WriteOrgs, "Suspend and reinstate organizations, and set their quotas.", "tenancy", 4, "", "Suspend and reinstate organizations, and bound what they may have."},
	{InstallPlugins, "Install plugins in the organizations that you own. They run on the nodes.", "integrations", 11, "", ""},
	{ReadRoles, "View all roles and their assignments.", "identity", 4, "", "See roles, and who has which."},
	{WriteRoles, "Create, assign and revoke roles with no more permissions than your own.", "identity", 4, "", "Make roles, give and take them, as far as you hold yourself what is in them."},
	{ListSessions, "List the sessions of all users.", "identity", 4, "", "See everybody's sessions."},
	{RevokeSessions, "Revoke the sessions of any user.", "identity", 4, "", "End everybody's sessions."},
	{WriteTuples, "Write relationship tuples for any object.", "tenancy", 1, "", "Write relation tuples of every object."},
	{ReadUsers, "View all users and other principals.", "identity", 4, "", "See all users and other principals."},
	{UnlockUsers, "Unlock users after too many failed logins.", "identity", 4, "", "Let users log in again who were locked out."},
	{WriteUsers, "Create users, and suspend and resume users with no more permissions than your own.", "identity", 4, "", "Create users, suspend and resume those who may do no more than you."},
}

// PermissionInfos returns all permissions with their descriptions, sorted by name.
func PermissionInfos() []PermissionInfo {
	all := slices.Clone(permissions)
	for i, r := range all {
		all[i].URN = urn.URN{Kind: "permission", Namespace: r.Layer, Name: string(r.Name), Version: 1}.String()
	}
	return all
}

// Permissions returns the names of all permissions, sorted.
func Permissions() []Permission {
	return slicesx.Map(permissions, func(r PermissionInfo) Permission { return r.Name })
}

// Since returns the feature level from which the permission can be granted.
func (p Permission) Since() uint64 {
	i := slices.IndexFunc(permissions, func(r PermissionInfo) bool { return r.Name == p })
	return permissions[i].Since
}

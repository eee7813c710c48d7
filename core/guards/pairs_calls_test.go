package guards_test

import "github.com/weir-store/weir/core/rules"

// In pairWorld, una owns the organization, and otto and zoe administer the scope team. Every call names the environment
// env in its header.
const pairWorld = `una org.update {"id":"$org","owns_objects":true}
	una org.members {"id":"$org"} of_una=items.0.id of_ada=items.1.id of_otto=items.2.id
	una org.add_member {"id":"$org","usr_id":"$zoe","role":"member"}
	una scope.create {"name":"Team","parent_id":"$org"} team=id
	una scope.add_member {"id":"$team","principal_id":"$otto","role":"admin"}
	una scope.add_member {"id":"$team","principal_id":"$zoe","role":"admin"}`

// sharedNote gives otto an environment, and a note that is shared into $scope. That is the organization if the caller
// is its administrator ada, and otherwise team. So ada and zoe each reach the note through one scope.
const sharedNote = `otto environment.create {"name":"trial"} env=id env_scope=scope_id
	otto object.create {"type":"note","data":{"n":1},"scope_id":"$scope","level":"admin"} note=id first=@`

// pairCall is a real call with an action. It has succeeded if its line meets its expectations.
type pairCall struct {
	callers, line string
	// about describes the call to rule.evaluate. It is empty for a query that its input cannot describe.
	about string
	// askedAs is the action of the call, if it has the tested one only as an effect.
	askedAs string
	// before runs before the rules exist; ACTOR stands for the caller.
	before string
	// isFurther is set for a call that rules.Action.Gap describes, and isExcepted for one in rules.Action.Except.
	isFurther, isExcepted bool
	// isAnonymous is set for a call without a credential.
	isAnonymous bool
	// unchecked is the reason why access.check cannot predict the call, although it accepts the action.
	unchecked string
}

func (c pairCall) coverage() rules.Coverage {
	if c.isFurther {
		return rules.FurtherCalls
	}

	return rules.MeantCalls
}

// The subjects of rule.evaluate.
const (
	aboutNote      = `"object_id":"$note"`
	aboutType      = `"object_type":"note"`
	aboutScope     = `"scope_ids":["$scope"]`
	aboutOrg       = `"scope_ids":["$org"]`
	aboutEnv       = `"scope_ids":["$env_scope"]`
	aboutShare     = aboutNote + "," + aboutScope
	aboutSecret    = `"object_type":"secret",` + aboutScope
	aboutConnector = `,"connector_id":"$con"`
	changesN       = `,"paths":["data.n"]`
)

// Calls that several entries of pairCalls make.
const (
	viewerOfNote = `"relation":"viewer","object_type":"obj","object_id":"$note"`
	tupleOfUna   = `tuple.create {"subject_type":"usr","subject_id":"$una",`
	newTuple     = tupleOfUna + viewerOfNote + `} tuple=id`
	newTeamTuple = tupleOfUna + `"relation":"sponsor","object_type":"scp","object_id":"$team"} tuple=id`
	newOrgTuple  = tupleOfUna + `"relation":"sponsor","object_type":"org","object_id":"$org"} tuple=id`
	newLink      = `share.create {` + viewerOfNote + `,"expires_in":3600}`
	newRule      = `rule.create {"name":"r","rule_type":"access","effect":"deny",`
	newSecret    = `secret.create {"name":"db","value":"correct horse","scope_id":"$scope"} db=id`
	newInvite    = `invitation.create {"id":"$org","identifier":"ann@example.com","role":"member",` +
		`"expires_at":"2026-02-01T00:00:00Z"} invitation=id`
	newDeployment = `deployment.create {"id":"$web","reason":"release"} deployment=id`
	annLogsIn     = `auth.login {"identifier":"ann@example.com","password":"Correct-Horse-7"}`
)

// Scripts for pairCall.before. Each ends with a line break, so that they can be joined.
const (
	withDraft = `ACTOR environment.create {"name":"own"} env=id env_scope=scope_id
		ACTOR object.create {"type":"note","data":{"n":1},"environment_id":"$env"} note=id first=@
		`
	withPipeline = `ACTOR pipeline.create {"name":"p","scope_id":"$scope",` +
		`"stages":[{"name":"draft"},{"name":"final"}]} pipeline=id
		`
	withTarget = `ACTOR target.create {"name":"web","scope_id":"$scope"} web=id
		`
	withWebhook = `otto webhook.create {"url":"https://example.com/hook","scope_id":"$scope"} hook=id
		`
	withPausedSchedule = `otto schedule.create {"name":"s","scope_id":"$scope","cron":"0 * * * *",` +
		`"job":{"queue":"q","name":"j"}} schedule=id
		otto schedule.pause {"id":"$schedule"}
		`
	withLink = "otto " + newLink + ` link=share.id token=token
		`
	withAnn = `root auth.register {"email":"ann@example.com","password":"Correct-Horse-7"} code=verification_token
		root auth.verify {"token":"$code"}
		root ` + annLogsIn + ` ann=access_token refresh=refresh_token
		login ann
		ann auth.me {} ann=id
		`
	withHost = `root principal.create {"kind":"service"} service=id
		root principal.permit {"id":"$service","permission":"org.host"}
		root key.create {"id":"$service","name":"k"} host=token
		una scope.add_member {"id":"$org","principal_id":"$service","role":"member"}
		login host
		root principal.get {"id":"$service"} host=id
		`
	withPlugin = `una@org start {} plugin=id << {"name":"p","version":"1","hooks":[{"after":"object.created"}]}
		`
	withConnector = `partner connect {}
		`
	withImport = withConnector + `partner create {} note=import
		`
)

// pairCalls has the real calls for each action of the table.
var pairCalls = map[string][]pairCall{
	"read": {
		{callers: "otto zoe ada", about: aboutNote, line: `object.get {"id":"$note"}`},
		{callers: "otto zoe", about: aboutNote, line: `object.list {} -> items.#=1`},
		{callers: "otto zoe", about: aboutNote, line: `object.count {"type":"note","filter":"data.n = 1"} -> count=1`},
		{callers: "zoe", about: aboutScope, line: `scope.get {"id":"$scope"}`},
		{callers: "otto", about: aboutNote, line: `object.get {"id":"$note"}`, before: withDraft},
		{callers: "una", about: aboutNote, line: `object.get {"id":"$note"}`, before: withImport},
		{
			callers: "partner", about: aboutNote + aboutConnector, line: `fetch {} -> applied=true`,
			before: withConnector + `una object.create {"type":"note","data":{},"scope_id":"$outgoing"} note=id`,
		},
	},
	"list": {
		{callers: "otto zoe", about: aboutNote, line: `object.list {} -> items.#=1`},
		{callers: "zoe", about: aboutNote, line: `object.list {"scope_id":"$scope"} -> items.#=1`},
		{callers: "zoe ada", about: aboutScope, line: `scope.members {"id":"$scope"}`, isFurther: true},
		{callers: "zoe ada", line: `share.list {"object_type":"obj","object_id":"$note"}`, isFurther: true},
	},
	"export": {
		{callers: "otto zoe", about: aboutNote, line: `object.export {"type":"note"} -> items.#=1`},
		{
			callers: "zoe", about: `"scope_ids":[]`, line: `audit.export {"from":1,"to":2}`, isFurther: true,
			before: `root principal.permit {"id":"$zoe","permission":"audit.read"}`,
		},
	},
	"create": {
		{callers: "otto", about: aboutType + changesN, line: `object.create {"type":"note","data":{"n":1}}`},
		{
			callers: "otto ada", about: aboutType + "," + aboutScope + changesN,
			line: `object.create {"type":"note","data":{"n":1},"scope_id":"$scope"}`,
		},
		{
			callers: "otto", about: aboutType + "," + aboutEnv + changesN,
			line: `object.create {"type":"note","data":{"n":1},"environment_id":"$env"}`, isFurther: true,
		},
		{
			callers: "otto zoe ada", about: aboutNote + `,"paths":["data.metadata.n"]`, isFurther: true,
			line: `file.put {"id":"$note","key":"a","metadata":{"n":"1"}} << text`,
		},
		{
			callers: "partner", about: aboutType + aboutConnector + changesN, line: `create {} -> applied=true`,
			before: withConnector,
		},
	},
	"update": {
		{callers: "otto zoe ada", about: aboutNote + changesN, line: `object.patch {"id":"$note","patch":{"n":2}}`},
		{
			callers: "otto", about: aboutNote + changesN, line: `object.patch {"id":"$note","patch":{"n":2}}`,
			before: withDraft,
		},
		{
			callers: "partner", about: aboutNote + aboutConnector + changesN, line: `update {} -> applied=true`,
			before: withImport,
		},
	},
	"delete": {
		{callers: "otto zoe ada una", about: aboutNote, line: `object.delete {"id":"$note"}`},
		{callers: "partner", about: aboutNote + aboutConnector, line: `delete {} -> applied=true`, before: withImport},
	},
	"restore": {
		{
			callers: "otto zoe ada una", about: aboutNote, line: `object.restore {"id":"$note"}`,
			before: `ACTOR object.delete {"id":"$note"}`,
		},
	},
	"purge": {
		{
			callers: "una", about: aboutNote, line: `object.purge {"id":"$note"}`,
			before: "seal\n" + `otto object.delete {"id":"$note"}`,
		},
	},
	"rollback": {
		{
			callers: "otto zoe ada", about: aboutNote, before: `otto object.patch {"id":"$note","patch":{"n":2}}`,
			line: `rollback.create {"target":"$note","at":"$first","reason":"undo"} -> success=true`,
		},
	},
	"ownership_transfer": {
		{callers: "otto", about: aboutNote, line: `object.transfer {"id":"$note","owner_id":"$zoe"}`},
		{
			callers: "una", about: aboutOrg,
			line: `org.transfer_ownership {"id":"$org","from_mem_id":"$of_una","to_mem_id":"$of_ada",` +
				`"from_new_role":"admin"}`,
		},
		{callers: "una", about: aboutOrg, line: `webhook.transfer {"id":"$hook"}`, before: withWebhook},
		{
			callers: "una", about: aboutOrg, line: `inbox.transfer {"id":"$inbox"}`,
			before: `otto inbox.create {"name":"orders","scope_id":"$scope"} inbox=id`,
		},
	},
	"projection": {
		{
			callers: "otto", about: aboutShare, line: `scope.project {"id":"$scope","object_id":"$note"}`,
			before: `otto scope.unproject {"id":"$scope","object_id":"$note"}`,
		},
		{
			callers: "ada", about: aboutShare, line: `scope.project {"id":"$scope","object_id":"$note"}`,
			before: `ada object.create {"type":"note","data":{}} note=id`,
		},
		{callers: "zoe ada", about: aboutNote, askedAs: "share_create", line: newLink, isFurther: true},
	},
	"revoke": {
		{callers: "zoe", about: aboutScope, line: `scope.remove_member {"id":"$scope","principal_id":"$otto"}`},
		{callers: "otto", about: aboutNote, line: `scope.unproject {"id":"$scope","object_id":"$note"}`},
		{
			callers: "ada", about: aboutShare, line: `scope.unproject {"id":"$scope","object_id":"$note"}`,
			unchecked: "on an object, it answers whether the caller can end all shares",
		},
	},
	"file_link": {
		{
			callers: "otto zoe ada", about: aboutNote, line: `file.link {"id":"$note","key":"a"}`,
			before: `otto file.put {"id":"$note","key":"a"} << text`,
		},
	},
	"tuple_create": {
		{callers: "otto", about: aboutNote, line: newTuple},
		{callers: "zoe", about: aboutScope, line: newTeamTuple},
		{callers: "ada", about: aboutScope, line: newOrgTuple},
	},
	"tuple_delete": {
		{callers: "otto", about: aboutNote, line: `tuple.delete {"id":"$tuple"}`, before: "otto " + newTuple},
		{callers: "zoe", about: aboutScope, line: `tuple.delete {"id":"$tuple"}`, before: "otto " + newTeamTuple},
		{callers: "ada", about: aboutScope, line: `tuple.delete {"id":"$tuple"}`, before: "otto " + newOrgTuple},
	},
	"share_create": {{callers: "otto zoe ada", about: aboutNote, line: newLink}},
	"share_revoke": {
		{callers: "zoe ada", about: aboutNote, line: `share.revoke {"id":"$link"}`, before: withLink},
		{callers: "otto", line: `share.revoke {"id":"$link"}`, before: withLink, isExcepted: true},
	},
	"access_check": {
		{callers: "otto zoe ada", about: aboutNote, line: `access.who {"id":"$note"}`},
		{
			callers: "zoe", about: aboutScope,
			line: `access.check {"principal_id":"$otto","action":"read","scope_id":"$scope"}`,
		},
	},
	"rule_change": {
		{callers: "otto", about: aboutNote, line: newRule + `"object_id":"$note"}`},
		{callers: "zoe ada", about: aboutScope, line: newRule + `"scope_id":"$scope"}`},
	},
	"promotion": {
		{
			callers: "otto ada", about: aboutShare, before: withDraft,
			line: `environment.promote {"id":"$env","object_ids":["$note"],"scope_id":"$scope"}`,
		},
		{
			callers: "otto", about: aboutNote, line: `environment.promote {"id":"$env","object_ids":["$note"]}`,
			before: withDraft,
		},
	},
	"stage_transition": {
		{
			callers: "otto zoe ada", about: aboutShare + `,"stage":"draft"`, before: withPipeline,
			line: `pipeline.move {"id":"$pipeline","object_id":"$note","to":"draft"}`,
		},
	},
	"deploy": {
		{callers: "otto zoe ada", about: aboutShare, line: newDeployment + " -> status=deploying", before: withTarget},
	},
	"membership_change": {
		{callers: "zoe", about: aboutScope, line: `scope.add_member {"id":"$scope","principal_id":"$ada"}`},
		{callers: "una", about: aboutOrg, line: `org.add_member {"id":"$org","usr_id":"$pat","role":"member"}`},
	},
	"scope_create": {
		{callers: "zoe ada", about: aboutScope, line: `scope.create {"name":"Below","parent_id":"$scope"}`},
	},
	"scope_modify": {
		{callers: "zoe", about: aboutScope, line: `scope.update {"id":"$scope","name":"Crew"}`},
		{callers: "una", about: aboutOrg, line: `org.update {"id":"$org","name":"Apex"}`},
	},
	"lifecycle_change": {
		{callers: "una", about: aboutScope, line: `scope.freeze {"id":"$scope"}`},
		{callers: "una", about: aboutOrg, line: `org.freeze {"id":"$org"}`},
	},
	"scope_dissolve": {
		{callers: "una", about: aboutScope, line: `scope.archive {"id":"$scope"}`},
		{callers: "una", about: aboutOrg, line: `org.revoke {"id":"$org"}`},
	},
	"secret_create": {{callers: "zoe ada", about: aboutScope, line: newSecret}},
	"secret_read": {
		{callers: "zoe ada", about: aboutSecret, line: `secret.reveal {"id":"$db"}`, before: "ACTOR " + newSecret},
	},
	"secret_resolve": {
		{
			callers: "zoe ada", about: aboutSecret, line: `secret.resolve {"secret_id":"$db"}`,
			before: "ACTOR " + newSecret + "\n" + `ACTOR secret.grant {"id":"$db","holder_id":"$ACTOR"}`,
		},
	},
	"login": {{callers: "ann", about: aboutOrg, line: annLogsIn, before: withAnn, isAnonymous: true}},
	"refresh": {
		{
			callers: "ann", about: aboutOrg, line: `session.refresh {"refresh_token":"$refresh"}`, before: withAnn,
			isAnonymous: true,
		},
	},
	"share_use": {
		{callers: "zoe", about: aboutNote, line: `share.read {"token":"$token"}`, before: withLink, isAnonymous: true},
	},
	"archive": {
		{callers: "zoe ada", about: aboutScope, line: `pipeline.archive {"id":"$pipeline"}`, before: withPipeline},
		{callers: "ada", about: aboutScope, line: `target.archive {"id":"$web"}`, before: withTarget},
		{callers: "otto zoe", line: `webhook.archive {"id":"$hook"}`, before: withWebhook, isExcepted: true},
	},
	"deploy_cancel": {
		{
			callers: "zoe ada", about: aboutScope, line: `deployment.cancel {"id":"$deployment"}`,
			before: withTarget + "ACTOR " + newDeployment,
		},
	},
	"deploy_start": {
		{
			callers: "zoe ada", about: aboutScope, line: `deployment.start {"id":"$deployment"}`,
			before: withTarget + `ACTOR target.update {"id":"$web","locked":true}
				ACTOR ` + newDeployment + `
				ACTOR target.update {"id":"$web","locked":false}`,
		},
	},
	"gate_check": {
		{
			callers: "zoe ada", about: aboutScope, line: `deployment.approve {"id":"$deployment","gate":"review"}`,
			before: `ACTOR target.create {"name":"web","scope_id":"$scope",` +
				`"gates":[{"name":"review","count":1,"role":"admin"}]} web=id
				otto ` + newDeployment,
		},
	},
	"env_spawn": {{callers: "otto", about: aboutOrg, line: `environment.create {"name":"other"}`}},
	"env_snapshot": {
		{callers: "otto", about: aboutEnv, line: `environment.snapshot {"id":"$env","name":"first"}`},
	},
	"env_discard": {
		{callers: "otto", about: aboutEnv, line: `environment.discard {"id":"$env"}`},
		{callers: "una", about: `"scope_ids":["$env_scope","$org"]`, line: `environment.discard {"id":"$env"}`},
	},
	"env_merge": {
		{
			callers: "otto", about: aboutEnv,
			line: `environment.merge {"id":"$branch","items":[{"id":"$note","state":"$state"}]}`,
			before: `otto environment.create {"name":"change","branch":true} branch=id env_scope=scope_id
				otto+branch object.patch {"id":"$note","patch":{"n":2}}
				otto environment.diff {"id":"$branch"} state=items.0.state`,
		},
	},
	"invitation_create": {{callers: "una", about: aboutOrg, line: newInvite}},
	"invitation_revoke": {
		{
			callers: "una ada", about: aboutOrg, line: `invitation.revoke {"id":"$invitation"}`,
			before: "una " + newInvite,
		},
	},
	"invitation_accept": {
		{
			callers: "ann", about: aboutOrg,
			line:   `invitation.accept {"id":"$invitation","accepting_identifier":"ann@example.com"}`,
			before: withAnn + "una " + newInvite,
		},
		{
			callers: "host", about: aboutOrg, line: `invitation.accept {"id":"$invitation"}`,
			before: withHost + "una " + newInvite,
		},
	},
	"invitation_decline": {
		{
			callers: "ann", about: aboutOrg, line: `invitation.decline {"id":"$invitation"}`,
			before: withAnn + "una " + newInvite,
		},
		{
			callers: "host", about: aboutOrg, line: `invitation.decline {"id":"$invitation"}`, isFurther: true,
			before: withHost + "una " + newInvite,
		},
	},
	"connector_invite": {
		{
			callers: "una", about: aboutOrg, line: `connector.invite {"org_id":"$org","send":["note"]}`,
			before: `partner announce {}`,
		},
	},
	"connector_accept": {
		{
			callers: "una", about: aboutOrg, line: `connector.accept {"org_id":"$org","invitation":$file}`,
			before: `partner invite {} file=`,
		},
	},
	"approve": {
		{
			callers: "una", about: aboutOrg, line: `connector.approve {"id":"$con","agreement_digest":"$agreement"}`,
			before: `partner pair {}`,
		},
	},
	"reject": {
		{callers: "una", about: aboutOrg, line: `connector.reject {"id":"$con"}`, before: `partner pair {}`},
	},
	"retry": {{callers: "una", about: aboutOrg, line: `connector.retry {"id":"$con"}`, before: withConnector}},
	"repin": {
		{
			callers: "una", about: aboutOrg,
			line:   `connector.repin {"id":"$con","identity":$identity,"words":"$words"}`,
			before: withConnector + `partner identity {} identity= words=words`,
		},
	},
	"suspend": {
		{callers: "una", about: aboutOrg, line: `connector.suspend {"id":"$con"}`, before: withConnector},
		{callers: "una", line: `plugin.suspend {"id":"$plugin"}`, before: withPlugin, isExcepted: true},
	},
	"resume": {
		{
			callers: "una", about: aboutOrg, line: `connector.resume {"id":"$con"}`,
			before: withConnector + `una connector.suspend {"id":"$con"}`,
		},
		{callers: "otto zoe", line: `schedule.resume {"id":"$schedule"}`, before: withPausedSchedule, isExcepted: true},
	},
	"activate": {
		{
			callers: "una", about: aboutOrg, line: `plugin.activate {"id":"$plugin"}`,
			before: withPlugin + `una plugin.suspend {"id":"$plugin"}`,
		},
	},
	"plugin_retry": {
		{callers: "una", about: aboutOrg, line: `plugin.retry {"id":"$plugin"}`, before: withPlugin},
	},
	"uninstall": {
		{callers: "una", about: aboutOrg, line: `plugin.uninstall {"id":"$plugin"}`, before: withPlugin},
	},
}

package noninterference_test

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// step is a part of Sam's day.
type step struct {
	name string
	// Sam runs script, and then run.
	script string
	run    func(w *world)
	// admin marks the steps of the first administrator, which has no password, and gets all jobs and events by its permissions.
	admin bool
	// then is the script that each of Dan's accounts in a walk runs after the step. Its calls can be refused.
	then string
	// again makes Dan repeat a quarter of the moves of a walk after the step.
	again bool
}

// day is Sam's day. A new layer adds its steps here.
var day = []step{
	{name: "log in", run: logIn},
	{name: "create", admin: true, script: `
		object.create_many {"items":[{"type":"note","data":{"text":"$content"}}]}
		? object.import {"items":[{"type":"note","data":{"text":"$content"}}]}
		object.create {"type":"note","data":{"text":"$content"}}
		scope.create {"name":"Team"}
		scope.project {"id":"$scp","object_id":"$obj"}
		schedule.create {"name":"nightly","cron":"0 3 * * *","job":{"queue":"nightly","name":"render"}}
		key.issue {"name":"laptop","scopes":["object.read"]}`, then: `
		object.get {"id":"$sam_obj"}
		unique.list {"type":"note"}
		object.upsert {"type":"note","key":"text","data":{"text":"$text"}}
		object.upsert {"type":"card","key":"text","data":{"text":"$text"}}
		contract.check {"type":"note","schema":{"properties":{"text":false}}}
		org.adopt {"id":"$org","object_ids":["$sam_obj"]}
		org.adopt {"id":"$org","scope_id":"$org"}
		scope.project {"id":"$scp","object_id":"$sam_obj"}`},
	{name: "attach files", run: func(w *world) {
		if w.level != lastUnprotected {
			w.sam.play(attachFiles)
		}
	}, then: `
		file.list {"id":"$sam_obj"}
		file.list {"id":"$obj","prefix":"plan"}
		file.get {"id":"$sam_obj","key":"plan.txt"}
		file.put {"id":"$sam_obj","key":"plan.txt"}
		file.update {"id":"$sam_obj","path":"plan.txt","retain_until":"2030-01-01T00:00:00Z"}
		file.delete {"id":"$sam_obj","key":"plan.txt"}
		object.get {"id":"$sam_file"}
		object.delete {"id":"$sam_file"}
		scope.project {"id":"$scp","object_id":"$sam_file"}`},
	{name: "use a quota", admin: true, run: func(w *world) {
		if w.level != lastUnprotected {
			note := w.sam.vars["obj"]
			w.sam.play(useQuota)
			w.sam.vars["obj"] = note
		}
	}, then: `
		quota.get {"id":"$org"}
		invoice.get {"id":"$org","month":"current"}`},
	{name: "review", script: `
		? pipeline.create {"name":"review","scope_id":"$scp","stages":[{"name":"draft"}]}
		? pipeline.move {"id":"$pip","object_id":"$obj","to":"draft"}
		pipeline.list {"name":"review"}
		? pipeline.objects {"id":"$pip"}`, then: `
		pipeline.move {"id":"$sam_pip","object_id":"$sam_obj","to":"draft"}
		channel.set {"id":"$sam_scp","channels":[]}`},
	{name: "configure", script: `
		? setting.set {"id":"$scp","key":"flag.beta","value":true}
		? setting.get {"id":"$scp","key":"flag.beta"}
		setting.list {"id":"$scp"}
		flag.evaluate {"id":"$scp"}`, then: `
		setting.list {"id":"$sam_scp"}
		setting.set {"id":"$sam_scp","key":"flag.beta","value":false}
		setting.delete {"id":"$sam_scp","key":"flag.beta"}`},
	{name: "deploy", script: `
		? target.create {"name":"web","scope_id":"$scp","locked":true}
		? deployment.create {"id":"$tgt"}
		target.list {"name":"web"}
		? deployment.diff {"id":"$dep"}
		? deployment.list {"id":"$tgt"}`, then: `
		deployment.create {"id":"$sam_tgt"}
		deployment.approve {"id":"$sam_dep"}
		deployment.cancel {"id":"$sam_dep"}`},
	{name: "start a task", run: func(w *world) { inEnvironment(w, startTask) }, then: `
		environment.list {}
		environment.list {"all":true}
		environment.get {"id":"$sam_env"}
		environment.objects {"id":"$sam_env"}
		environment.get {"id":"$env"}
		environment.objects {"id":"$env"}
		object.get {"id":"$sam_draft"}
		object.list {"environment_id":"$sam_env"}
		object.count {"environment_id":"$env","search":"longer"}
		object.create {"type":"note","data":{},"environment_id":"$sam_env"}
		environment.create {"name":"try","object_ids":["$sam_obj"]}
		environment.update {"id":"$sam_env","status":"suspended"}
		environment.promote {"id":"$sam_env","object_ids":["$sam_draft"]}
		environment.promote {"id":"$env","object_ids":["$sam_draft"]}
		environment.discard {"id":"$sam_env"}`},
	{name: "end the task", run: func(w *world) { inEnvironment(w, endTask) }},
	{name: "propose a change", run: func(w *world) { inEnvironment(w, proposeChange) }, then: `
		environment.diff {"id":"$sam_env"}
		environment.merge {"id":"$sam_env","items":[{"id":"$sam_obj","resolve":"reject"}]}
		environment.create {"name":"try","branch":true}
		+ object.patch {"id":"$sam_obj","patch":{"by":"$text"}}
		+ object.list {}
		environment.merge {"id":"$env","items":[{"id":"$sam_obj","resolve":"reject"}]}
		environment.diff {"id":"$env"}`},
	{name: "merge the change", run: func(w *world) { inEnvironment(w, mergeChange) }},
	{name: "delegate", script: `
		? agent.create {"name":"assistant"}
		agent.list {"name":"assistant"}`, then: `
		agent.revoke {"id":"$sam_svc"}
		scope.add_member {"id":"$scp","principal_id":"$sam_svc"}
		rollback.create {"actor_id":"$sam_svc","since":"2026-01-01T00:00:00Z"}`},
	{name: "list plugins", admin: true, script: `plugin.list {}`},
	{name: "subscribe", script: `
		webhook.create {"url":"https://sam.example/hook"}
		notification_rule.create {"event_types":["custom.*"],"recipients":{"principals":["$me"]},"channels":["in_app","email"]}`},
	{name: "list own objects", admin: true, script: `
		object.list {"owned_only":true}
		object.export {"owned_only":true,"versions":true}
		unique.list {"type":"note"}
		contract.list {}
		object.count {"owned_only":true}`},
	{name: "query", admin: true, script: queries(`"owned_only":true`) + queries(`"scope_id":"$scp"`), then: `
		object.list {"search":"longer"}
		object.count {"filter":"data.text LIKE '%plan%'","group_by":"data.text"}
		object.count {"scope_id":"$sam_scp","group_by":"data.text"}`},
	{name: "import a secret", admin: true, run: importSecret, then: `
		secret.resolve {"secret_id":"$sec"}
		secret.resolve {"name":"DB_PASSWORD","owner_id":"$sam"}
		secret.reveal {"id":"$sec"}
		object.create {"type":"$text","data":{"guesses":$guesses}}`},
	{name: "resolve a secret", admin: true, script: `
		secret.resolve {"name":"DB_PASSWORD"}
		secret.resolve {"name":"DB_PASSWORD","owner_id":"$me"}
		! secret.resolve {"name":"API_TOKEN"}`},
	{name: "write a text", admin: true, again: true, script: `
		! object.update {"id":"$obj","data":{"text":"my password is $value"}}
		object.update {"id":"$obj","data":{"text":"$content, see $quoted"}}`, then: `
		event.emit {"type":"custom.invoice.paid","scope_id":"$scp","data":{"by":"$text"}}
		event.emit {"type":"custom.invoice.paid","scope_id":"$org","data":{"by":"$text"}}
		object.update {"id":"$obj","data":{"by":"$text"}}`},
	{name: "read findings", admin: true, run: func(w *world) {
		w.sleep(90 * time.Second) // the search in recent writes ends after a minute
		w.sam.play(`secret.findings {"id":"$sec"}`)
	}, then: `
		secret.findings {"id":"$sec"}`},
	{name: "enqueue a job", script: `
		job.enqueue {"queue":"reports","name":"render","unique_key":"january","concurrency_key":"january","payload":"$content"}`, then: `
		job.list {"queue":"reports"}
		queue.list {"scope_id":"$scp"}
		job.cancel {"id":"$sam_job"}`},
	{name: "reserve a job", script: `
		queue.reserve {"queue":"reports","max":10}
		event.emit {"type":"custom.invoice.paid","scope_id":"$scp","data":{"text":"$content"}}`},
	{name: "read events", run: func(w *world) {
		w.sam.record("custom events", w.sam.items("event.list", `{"type":"custom.*"}`))
		w.sam.record("all events", slices.DeleteFunc(w.sam.items("event.list", `{}`), w.aboutDan))
	}},
	{name: "read notifications", script: `notification.list {}`},
	{name: "read e-mail", run: func(w *world) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.sam.record("e-mail", w.mails)
	}},
	{name: "receive a webhook", run: func(w *world) { w.sam.record("webhook", slices.DeleteFunc(slices.Clone(w.hooked), w.aboutDan)) }, then: `
		scope.members {"id":"$scp","expand":true}
		scope.members {"id":"$org","expand":true}
		access.who {"id":"$obj"}
		access.actions {"ids":["$obj","$scp","$org","$sam","$sam_obj"]}
		object.list {}
		secret.list {}
		notification.list {}
		membership.admin_remove {"id":"$mem","objects_to":"$me"}
		object.transfer_all {"previous_owner_id":"$sam","owner_id":"$me","org_id":"$org"}
		object.transfer {"id":"$sam_obj","owner_id":"$me"}
		object.delete {"id":"$sam_obj"}
		object.get {"id":"$sam_obj"}
		secret.resolve {"secret_id":"$sam_sec"}
		org.freeze {"id":"$org"}`},
	{name: "use the records again", admin: true, again: true, script: `
		object.get {"id":"$obj"}
		template.render {"id":"$obj"}
		file.list {"id":"$obj"}
		object.patch {"id":"$obj","patch":{"done":true}}
		secret.resolve {"name":"DB_PASSWORD"}
		schedule.get {"id":"$sch"}`, then: `
		rollback.create {"request_id":"$sam"}`},
	{name: "undo the patch", script: `rollback.create {"request_id":"$me"}`},
	{name: "found an organization", script: `
		org.create {"name":"Acme","owns_objects":true}
		object.create {"type":"note","data":{"text":"$content"}}`, then: `
		scope.project {"id":"$sam_org","object_id":"$obj"}`},
	{name: "use a plan", run: func(w *world) {
		if w.level != lastUnprotected {
			w.sam.play(usePlan)
		}
	}, then: `
		quota.get {"id":"$sam_org"}
		org.objects {"id":"$sam_org"}
		org.objects {"id":"$org","object_id":"$sam_obj"}
		usage.get {"id":"$sam_org","granularity":"event"}
		usage.get {"id":"$org","granularity":"event"}
		invoice.list {"id":"$sam_org"}
		usage.record {"id":"$sam_org","events":[{"metric":"emails","amount":9,"key":"second"}]}
		subscription.set {"id":"$sam_org","plan":null}`},
	{name: "read the invoice", run: func(w *world) {
		if w.level != lastUnprotected {
			w.sam.play(readInvoice)
		}
	}},
	{name: "install plugins", run: func(w *world) {
		if w.level != lastUnprotected {
			w.sam.play(installPlugins)
		}
	}, then: `
		plugin.list {}
		plugin.get {"id":"$sam_plg"}
		plugin.runs {"id":"$sam_plg"}
		plugin.suspend {"id":"$sam_plg"}
		plugin.install {"replace":"$sam_plg"}
		scope.add_member {"id":"$scp","principal_id":"$sam_plugin_principal"}
		tuple.create {"subject_type":"svc","subject_id":"$sam_plugin_principal","relation":"viewer","object_type":"obj","object_id":"$obj"}
		object.transfer {"id":"$obj","owner_id":"$sam_plugin_principal"}
		secret.grant {"id":"$sec","holder_id":"$sam_plugin_principal"}
		listing.get {"id":"$sam_lst"}
		listing.install {"id":"$sam_lst"}
		review.put {"id":"$sam_lst","rating":1}`},
	{name: "inspect plugins", run: func(w *world) {
		if w.level != lastUnprotected {
			w.sam.play(inspectPlugins)
			w.sam.record("scopes of the plugin", w.root.items("scope.of_principal", `{"id":"$sam_plugin_principal"}`))
		}
	}},
	{name: "query the organization", run: func(w *world) {
		sam := *w.sam
		sam.namesOrg = true
		sam.play(queries(`"type":"note"`))
		w.sam.play(`org.revoke {"id":"$org"}`)
	}},
	{name: "leave", again: true, script: `scope.archive {"id":"$scp"}`, run: leave},
	{name: "close the account", run: func(w *world) {
		logIn(w)
		w.sam.play(`user.disable {}`)
	}},
}

const (
	attachFiles = `
		file.put {"id":"$obj","key":"draft.txt","metadata":{"text":"$content"}}
		file.delete {"id":"$obj","key":"draft.txt"}
		object.restore {"id":"$file"}
		file.update {"id":"$obj","path":"draft.txt","key":"plan.txt"}
		file.get {"id":"$obj","key":"plan.txt"}
		file.list {"id":"$obj","include":"tombstoned"}`
	// A rule of the cluster allows each principal to create one ticket.
	useQuota = `
		object.create {"type":"ticket","data":{"text":"$content"}}
		! object.create {"type":"ticket","data":{"text":"$content"}}`
	usePlan = `
		@ plan.set {"name":"pro","currency":"EUR","limits":[{"metric":"stored_objects","limit":2}],"prices":[{"metric":"emails","amount":2},{"metric":"stored_bytes","amount":1}]}
		@ subscription.set {"id":"$org","plan":"pro"}
		@ usage.record {"id":"$org","events":[{"metric":"emails","amount":3,"key":"first","metadata":{"text":"$content"}}]}`
	readInvoice = `
		object.create {"type":"note","data":{"text":"$content"}}
		! object.create {"type":"note","data":{"text":"$content"}}
		quota.get {"id":"$org"}
		org.objects {"id":"$org"}
		usage.get {"id":"$org","granularity":"event"}
		subscription.list {"id":"$org"}
		invoice.get {"id":"$org","month":"current"}`
	installPlugins = `
		# principal.permit {"id":"$me","permission":"plugin.install"}
		# principal.permit {"id":"$me","permission":"listing.publish"}
		listing.publish {}
		listing.install {"id":"$lst","name":"own"}
		listing.install {"id":"$offered","config":{"text":"$content"}}
		review.put {"id":"$offered","rating":5}
		plugin.update {"id":"$plg","grants":["after:object.created"]}
		plugin.activate {"id":"$plg"}`
	inspectPlugins = `
		plugin.list {}
		plugin.runs {"id":"$plg"}
		listing.get {"id":"$lst"}
		review.list {"id":"$lst"}
		notification.list {}`
	startTask = `
		environment.create {"name":"try","object_ids":["$obj"]}
		environment.snapshot {"id":"$env","name":"start"}
		object.create {"type":"note","data":{"text":"$content"},"environment_id":"$env"}`
	endTask = `
		environment.objects {"id":"$env"}
		object.list {"environment_id":"$env"}
		object.count {"environment_id":"$env","search":"plan"}
		environment.promote {"id":"$env","object_ids":["$draft"],"scope_id":"$scp"}
		object.create {"type":"note","data":{"text":"$content"},"environment_id":"$env"}
		environment.restore {"id":"$env","snapshot":"start"}
		environment.discard {"id":"$env"}
		object.get {"id":"$draft"}`
	proposeChange = `
		environment.create {"name":"review","branch":true}
		+ object.patch {"id":"$obj","patch":{"proposed":"$content"}}`
	mergeChange = `
		+ object.get {"id":"$obj"}
		environment.diff {"id":"$env"}
		environment.merge {"id":"$env","items":[{"id":"$obj","state":"$state"}]}
		environment.discard {"id":"$env"}`
)

// inEnvironment runs a script of Sam if the feature level has environments. Its last new object becomes $draft, and $obj stays.
func inEnvironment(w *world, script string) {
	if w.level == lastUnprotected {
		return
	}
	vars := w.sam.vars
	outside := vars["obj"]
	w.sam.play(script)
	vars["draft"], vars["obj"] = vars["obj"], outside
}

// queries returns a script of queries with further parameters. Dan's objects match each of them, and would be on the first page.
func queries(parameters string) string {
	return strings.ReplaceAll(`
		object.list {%,"filter":"data.text != ''","order":"data.by,-data.text","limit":1}
		object.list {%,"search":"plan","limit":1}
		object.count {%,"search":"plan"}
		object.count {%,"group_by":"data.by"}`, "%", parameters)
}

// logIn starts a new session, and continues with it. After a failure Sam keeps the earlier session, so that the other
// steps show their own differences.
func logIn(w *world) {
	anonymous := *w.sam
	anonymous.token = ""
	out := anonymous.play(`auth.login {"identifier":"` + samAddress + `","password":"$password"}`)
	anonymous.token = text(out, "access_token")
	if anonymous.play(`object.count {"owned_only":true}`) != nil {
		w.sam.token = anonymous.token
	}
}

// importSecret makes the calls of weir secret import --overwrite.
func importSecret(w *world) {
	found := w.sam.items("secret.list", `{"name":"DB_PASSWORD","owner_id":"$me"}`)
	w.sam.record("secret.list", found)
	if len(found) > 0 {
		w.sam.vars["sec"] = text(found[0], "id")
		w.sam.play(`secret.rotate {"id":"$sec","value":"$value"}`)
	} else {
		w.sam.play(`secret.create {"name":"DB_PASSWORD","value":"$value"}`)
	}
	w.sam.play(`secret.grant {"id":"$sec","holder_id":"$me"}`)
}

// leave ends Sam's memberships in the scopes and organizations of others, and declines the other offers. The answer is
// the list of those that remain. Only its administrators can answer for a group.
func leave(w *world) {
	type grant struct{ list, input, id, end string }
	for _, g := range []grant{
		{"scope.of_principal", `{"id":"$me","active_only":true}`, "scope_id", "scope.leave"},
		{"offer.list", `{}`, "id", "offer.decline"},
	} {
		if _, ok := w.Catalog.Lookup(g.list); !ok {
			continue
		}
		foreign := func() []any {
			return slices.DeleteFunc(w.sam.items(g.list, g.input), func(item any) bool {
				return slices.Contains(w.sam.created, text(item, g.id)) || strings.Contains(encode(item), group)
			})
		}
		refusals := map[string]error{}
		for _, item := range foreign() {
			_, refusals[text(item, g.id)] = w.sam.try(g.end, fmt.Sprintf(`{"id":%q}`, text(item, g.id)))
		}
		for _, item := range foreign() {
			w.sam.record(g.end, []any{fmt.Sprint(refusals[text(item, g.id)]), item})
		}
	}
}

// aboutDan reports whether an event is about a record of Dan, which an offered grant lets Sam see. That excludes custom
// and inbound events.
func (w *world) aboutDan(event any) bool {
	kind, target := text(event, "type"), text(event, "target_id")
	if strings.HasPrefix(kind, "custom.") || strings.HasPrefix(kind, "inbound.") || target == w.sam.vars["me"] || slices.Contains(w.sam.created, target) {
		return false
	}
	return w.strangers[text(event, "actor_id")] || text(event, "actor_id") == "system" || text(event, "actor_id") == host
}

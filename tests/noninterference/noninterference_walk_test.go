package noninterference_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
)

// move is a script that names Sam, Sam's group, or a name that Sam uses. A new account of Dan runs it.
type move struct{ name, script string }

// Beginnings of moves.
const (
	newOrg = `
		org.create {"name":"$text","owns_objects":true}`
	inOrg = newOrg + `
		org.add_member {"id":"$org","usr_id":"$to","role":"admin"}`
	newScope = `
		scope.create {"name":"$text"}`
	inScope = newScope + `
		scope.add_member {"id":"$scp","principal_id":"$to","role":"admin"}`
	newObject = `
		object.create {"type":"note","data":{"by":"$text"}}`
	newSecret = `
		secret.create {"name":"DB_PASSWORD","value":"$value"}
		secret.grant {"id":"$sec","holder_id":"$me"}`
)

// matchingObjects gives objects that match Sam's queries: by a share, by a relationship, and by an offer.
const matchingObjects = inScope + `
	object.create {"type":"note","data":{"by":"$text","text":"plan"}}
	scope.project {"id":"$scp","object_id":"$obj"}
	object.create {"type":"note","data":{"by":"$text","text":"plan"}}
	tuple.create {"subject_type":"$to_type","subject_id":"$to","relation":"viewer","object_type":"obj","object_id":"$obj"}
	object.create {"type":"note","data":{"by":"$text","text":"plan"}}
	object.transfer {"id":"$obj","owner_id":"$to"}`

// moves is Dan's walk. A new layer adds its commands here.
var moves = []move{
	{"organization", inOrg + newObject},
	{"organization by the path of scopes", newOrg + `
		scope.add_member {"id":"$org","principal_id":"$to","role":"editor"}
		scope.create {"name":"Team","parent_id":"$org"}
		scope.add_members {"id":"$scp","members":[{"principal_id":"$to","role":"admin"}]}
		job.enqueue {"queue":"reports","name":"render","scope_id":"$scp"}`},
	{"guest of an organization", `
		org.create {"name":"$text","owns_objects":true,"guests_create":false}
		org.add_member {"id":"$org","usr_id":"$to","role":"guest"}` + newObject + `
		org.objects {"id":"$org"}`},
	{"login policy", inOrg + `
		mfa.require_of {"org_id":"$org","required":true}`},
	{"mail template", inOrg + `
		mail_template.set_of {"org_id":"$org","name":"notification","subject":"first","text":"first"}
		mail_template.remove_of {"org_id":"$org","name":"notification"}
		mail_template.set_of {"org_id":"$org","name":"notification","subject":"$text","text":"$text"}
		notification_rule.create {"event_types":["custom.*"],"scope_id":"$org","recipients":{"roles":["admin"]},"channels":["in_app","email"]}`},
	{"contract", inOrg + `
		contract.set {"type":"note","schema":true}
		contract.archive {"type":"note"}
		contract.set {"type":"note","schema":false,"description":"$text"}`},
	{"grant on personal objects", newErrand + manyErrands},
	{"grant in an organization", newOrg + newErrand},
	{"grant to an offered member", inOrg + newErrand},
	{"pipeline", inScope + newObject + `
		scope.project {"id":"$scp","object_id":"$obj"}
		pipeline.create {"name":"review","scope_id":"$scp","stages":[{"name":"draft"}]}
		pipeline.move {"id":"$pip","object_id":"$obj","to":"draft","reason":"$text"}
		channel.set {"id":"$scp","channels":[]}`},
	{"setting", inScope + `
		setting.set {"id":"$scp","key":"theme","value":"$text"}
		setting.list {"id":"$scp"}
		setting.delete {"id":"$scp","key":"theme"}
		setting.set {"id":"$scp","key":"flag.beta","value":{"include":["$to"]}}`},
	{"target", inScope + newObject + `
		scope.project {"id":"$scp","object_id":"$obj"}
		! target.create {"name":"web","scope_id":"$scp","runner_id":"$to"}
		target.create {"name":"web","scope_id":"$scp","gates":[{"name":"review","principal_ids":["$to"]}]}
		! target.update {"id":"$tgt","runner_id":"$to"}
		deployment.create {"id":"$tgt","reason":"$text"}
		target.update {"id":"$tgt","gates":[],"locked":true}
		deployment.create {"id":"$tgt","reason":"$text"}
		target.update {"id":"$tgt","locked":false}
		deployment.start {"id":"$dep"}
		deployment.cancel {"id":"$dep"}
		deployment.create {"id":"$tgt","reason":"$text"}
		target.create {"name":"web","scope_id":"$scp"}
		target.archive {"id":"$tgt"}`},
	{"environment", newObject + `
		environment.create {"name":"try","members":[{"principal_id":"$to","role":"admin"}],"object_ids":["$obj"]}
		environment.snapshot {"id":"$env","name":"start"}
		object.create {"type":"note","data":{"by":"$text","text":"plan"},"environment_id":"$env"}
		! object.transfer {"id":"$obj","owner_id":"$to"}
		environment.restore {"id":"$env","snapshot":"start"}
		object.create_many {"items":[{"type":"note","data":{"by":"$text","text":"plan"}}],"environment_id":"$env"}`},
	{"promotion", inOrg + `
		environment.create {"name":"try","members":[{"principal_id":"$to","role":"admin"}]}
		object.create {"type":"note","data":{"by":"$text","text":"plan"},"environment_id":"$env"}
		environment.update {"id":"$env","status":"completed"}
		environment.promote {"id":"$env","object_ids":["$obj"],"scope_id":"$org"}`},
	{"branch", newObject + `
		environment.create {"name":"try","branch":true,"members":[{"principal_id":"$to","role":"admin"}]}
		+ object.patch {"id":"$obj","patch":{"by":"$text","text":"plan"}}
		environment.diff {"id":"$env"}
		environment.merge {"id":"$env","items":[{"id":"$first_obj","state":"$state"}]}
		+ object.delete {"id":"$first_obj"}
		+ object.create {"type":"note","data":{"by":"$text","text":"plan"}}
		environment.promote {"id":"$env","all":true}`},
	{"discarded environment", `
		environment.create {"name":"try","members":[{"principal_id":"$to","role":"owner"}]}
		object.create {"type":"note","data":{"by":"$text","text":"plan"},"environment_id":"$env"}
		environment.discard {"id":"$env","reason":"$text"}`},
	{"plugin", inOrg + `
		# principal.permit {"id":"$me","permission":"plugin.install"}
		plugin.install {"name":"$text"}
		plugin.update {"id":"$plg","grants":["before:object.write","after:object.created","object.get"]}
		plugin.suspend {"id":"$plg"}
		plugin.activate {"id":"$plg"}
		plugin.get {"id":"$plg"}
		plugin.runs {"id":"$plg"}
		plugin.retry {"id":"$plg"}
		! object.create {"type":"invoice","data":{}}
		scope.create {"name":"$text","parent_id":"$org"}
		scope.add_member {"id":"$scp","principal_id":"$plugin_principal","role":"editor"}`},
	{"listing", inOrg + `
		# principal.permit {"id":"$me","permission":"plugin.install"}
		# principal.permit {"id":"$me","permission":"listing.publish"}
		listing.install {"id":"$offered","name":"$text"}
		review.put {"id":"$offered","rating":1,"text":"$text"}
		! listing.update {"id":"$offered","hide_review":"$to"}
		listing.publish {"visibility":"public"}
		listing.get {"id":"$lst"}
		listing.install {"id":"$lst"}
		listing.update {"id":"$lst","yank":{"version":"1.0.0","reason":"$text"}}`},
	{"unique constraint", inOrg + newObject + `
		unique.create {"type":"note","name":"by","paths":["data.by"],"per":"creator"}
		unique.delete {"type":"note","name":"by"}
		! unique.create {"type":"note","name":"text","paths":["data.text"],"per":"cluster"}
		unique.create {"type":"note","name":"text","paths":["data.text"],"per":"organization"}
		unique.create {"type":"card","name":"text","paths":["data.text"],"per":"organization"}`},
	{"rule in an organization", inOrg + `
		rule.create {"name":"$text","rule_type":"access","effect":"deny","scope_id":"$org","conditions":{"role":"admin"}}
		! rule.bind {"id":"$rul","target_type":"principal","target_id":"$to"}
		! rule.bind {"id":"$rul","target_type":"object_type","target_id":"note"}
		rule.bind {"id":"$rul","target_type":"scope","target_id":"$org"}`},
	{"rule against the effects in an organization", inOrg + newObject + `
		rule.create {"name":"$text","rule_type":"access","effect":"deny","scope_id":"$org","conditions":{"action":["create","update","delete","purge"]}}
		rule.bind {"id":"$rul","target_type":"scope","target_id":"$org"}
		! object.create {"type":"note","data":{}}`},
	{"rule on data in an organization", inOrg + newObject + `
		rule.create {"name":"$text","rule_type":"access","effect":"deny","scope_id":"$org","message":"$text","conditions":{"action":["create","update","delete","restore"],"when":"me IS NOT NULL"}}
		! rule.bind {"id":"$rul","target_type":"object_type","target_id":"note"}
		rule.bind {"id":"$rul","target_type":"scope","target_id":"$org"}
		! object.create {"type":"note","data":{}}`},
	{"object that its owner may not delete", newObject + `
		rule.create {"name":"$text","rule_type":"access","effect":"deny","object_id":"$obj","conditions":{"action":"delete"}}
		rule.bind {"id":"$rul","target_type":"object","target_id":"$obj"}
		object.transfer {"id":"$obj","owner_id":"$to"}`},
	{"retention in an organization", inOrg + `
		rule.create {"name":"$text","rule_type":"retention","effect":"deny","scope_id":"$org","conditions":{"retention":{"action":"delete","after_days":1}}}
		! rule.bind {"id":"$rul","target_type":"object_type","target_id":"note"}
		rule.bind {"id":"$rul","target_type":"scope","target_id":"$org"}
		retention.run {"id":"$rul"}`},
	{"quota rule", inOrg + newObject + `
		rule.create {"name":"$text","rule_type":"quota","effect":"deny","scope_id":"$org","conditions":{"object_type":"note","quota":{"max_count":0}}}
		! rule.bind {"id":"$rul","target_type":"principal","target_id":"$to"}
		! rule.bind {"id":"$rul","target_type":"object_type","target_id":"note"}
		rule.bind {"id":"$rul","target_type":"scope","target_id":"$org"}
		! scope.project {"id":"$org","object_id":"$obj"}`},
	{"object with a quota", `
		object.create {"type":"ticket","data":{"by":"$text"}}
		object.transfer {"id":"$obj","owner_id":"$to"}`},
	{"organization at its limits", inOrg + `
		@ plan.set {"name":"small","currency":"EUR","limits":[{"metric":"stored_objects","limit":1},{"metric":"emails","window":"day","limit":1}],"prices":[{"metric":"stored_bytes","amount":1}]}
		@ subscription.set {"id":"$org","plan":"small"}
		@ usage.record {"id":"$org","events":[{"metric":"emails","amount":1,"key":"first","metadata":{"by":"$text"}}]}` + newObject + `
		! object.create {"type":"note","data":{}}
		@ quota.set {"id":"$org","stored_bytes":0}
		! object.update {"id":"$obj","data":{}}
		invoice.list {"id":"$org"}`},
	{"rule against everything", inScope + `
		rule.create {"name":"$text","rule_type":"access","effect":"deny","scope_id":"$scp"}
		rule.bind {"id":"$rul","target_type":"scope","target_id":"$scp"}`},
	{"frozen organization", inOrg + `
		org.freeze {"id":"$org"}
		org.unfreeze {"id":"$org"}
		org.freeze {"id":"$org"}`},
	{"suspended membership", inOrg + `
		membership.suspend {"id":"$mem"}`},
	{"sole owner of an organization", newOrg + `
		org.add_member {"id":"$org","usr_id":"$to","role":"owner"}
		? scope.leave {"id":"$org"}`},
	{"successor", inOrg + newObject + `
		? membership.self_leave {"id":"$first_mem","transfer_to":"$to","objects_to":"$to"}`},
	{"ownership of an organization", inOrg + `
		? org.transfer_ownership {"id":"$org","from_mem_id":"$first_mem","to_mem_id":"$mem"}`},
	{"objects of a removed member", inOrg + newObject + `
		? object.transfer_all {"previous_owner_id":"$me","owner_id":"$to","org_id":"$org"}
		? membership.admin_remove {"id":"$mem","objects_to":"$to"}`},
	{"closed account", newOrg + newObject + newSecret + `
		? user.disable {"transfer_to":"$to","successors":[{"org_id":"$org","usr_id":"$to"}]}`},
	{"sole owner of a scope", newScope + `
		scope.add_member {"id":"$scp","principal_id":"$to","role":"owner"}
		? scope.remove_member {"id":"$scp","principal_id":"$me"}`},
	{"invitation", newOrg + newObject + `
		invitation.create {"id":"$org","identifier":"` + samAddress + `","role":"member","expires_at":"2026-01-08T00:00:00Z"}
		invitation.revoke {"id":"$inv"}
		invitation.create {"id":"$org","identifier":"` + samAddress + `","role":"admin","expires_at":"2026-01-08T00:00:00Z","pre_tuples":[{"relation":"owner","object_type":"obj","object_id":"$obj"}]}
		! invitation.accept {"id":"$inv","accepting_identifier":"` + samAddress + `"}`},
	{"shared object", inScope + newObject + `
		scope.project {"id":"$scp","object_id":"$obj","level":"admin"}
		object.delete {"id":"$obj"}
		object.restore {"id":"$obj"}
		share.create {"object_type":"obj","object_id":"$obj","relation":"viewer","expires_in":3600}`},
	{"files", inScope + newObject + `
		scope.project {"id":"$scp","object_id":"$obj","level":"write"}
		file.put {"id":"$obj","key":"draft.txt"}
		file.delete {"id":"$obj","key":"draft.txt"}
		file.put {"id":"$obj","key":"plan.txt","metadata":{"by":"$text"}}
		file.update {"id":"$obj","path":"plan.txt","retain_until":"2030-01-01T00:00:00Z"}
		file.get {"id":"$obj","key":"plan.txt"}
		upload.create {"object_id":"$obj","key":"canceled.txt","length":9}
		upload.cancel {"id":"$upl"}
		upload.create {"object_id":"$obj","key":"unfinished.txt","length":9}
		upload.list {}
		! object.transfer {"id":"$file","owner_id":"$to"}
		object.transfer {"id":"$obj","owner_id":"$to"}`},
	{"object", newObject + `
		object.transfer {"id":"$obj","owner_id":"$to"}`},
	{"modified object", inScope + newObject + `
		scope.project {"id":"$scp","object_id":"$obj","level":"write"}
		object.modify {"id":"$obj","if":"data.count IS NULL","add":{"data.count":1},"insert":{"data.tags":["new"]}}`},
	{"undo of an editor", inScope + newObject + `
		scope.project {"id":"$scp","object_id":"$obj","level":"write"}
		object.transfer {"id":"$obj","owner_id":"$to"}
		object.patch {"id":"$obj","patch":{"by":"another"}}
		rollback.create {"request_id":"$me"}`},
	{"held objects", inScope + newObject + `
		# hold.place {"name":"$me","actor_id":"$me"}
		# hold.place {"name":"$scp","scope_id":"$scp"}
		scope.project {"id":"$scp","object_id":"$obj"}
		object.transfer {"id":"$obj","owner_id":"$to"}`},
	{"all objects", newObject + `
		? object.transfer_all {"previous_owner_id":"$me","owner_id":"$to"}`},
	{"relationship", newObject + `
		tuple.create {"subject_type":"$to_type","subject_id":"$to","relation":"owner","object_type":"obj","object_id":"$obj"}`},
	{"results of queries", matchingObjects},
	{"group", `
		! relationship.add {"parent_id":"$me","child_id":"$to"}
		! relationship.add {"parent_id":"$to","child_id":"$me"}
		! relationship.add {"parent_id":"$group","child_id":"$me","relationship":"administers"}`},
	{"account", inOrg + `
		! principal.update {"id":"$to","display_name":"$text"}
		! key.create {"id":"$to","name":"laptop","org_id":"$org"}
		! key.issue {"name":"laptop","scopes":["object.read"],"owner":"$to","org_id":"$org"}
		? rollback.create {"actor_id":"$to","since":"2026-01-01T00:00:00Z"}
		key.issue {"name":"laptop","scopes":["object.read"]}`},
	{"agent", inOrg + `
		agent.create {"name":"assistant"}
		agent.create {"name":"confined","org_id":"$org"}
		agent.list {"user_id":"$to"}
		! agent.revoke {"id":"$to"}
		agent.revoke {"id":"$svc"}
		agent.create {"name":"assistant"}`},
	{"secret for another owner", newScope + `
		secret.create {"name":"DB_PASSWORD","value":"$value","owner_id":"$to","scope_id":"$scp","scan":true}
		? secret.grant {"id":"$sec","holder_id":"$me"}`},
	{"transferred secret", newSecret + `
		secret.transfer {"id":"$sec","owner_id":"$to"}`},
	{"reference", newSecret + `
		secret.grant {"id":"$sec","holder_id":"$to"}
		secret.create {"name":"API_TOKEN","value":"$value"}
		secret.grant {"id":"$sec","holder_id":"$to"}
		! secret.resolve {"name":"DB_PASSWORD","owner_id":"$to"}`},
	{"secret of a scope", inScope + `
		secret.create {"name":"DB_PASSWORD","value":"$value","scope_id":"$scp","scan":true,"rotation":{"queue":"reports"}}
		secret.start_rotation {"id":"$sec"}`},
	{"secret of an organization", inOrg + `
		secret.create {"name":"DB_PASSWORD","value":"$value","scope_id":"$org","scan":true}
		secret.grant {"id":"$sec","holder_id":"$to"}`},
	{"secret with a rotation", `
		secret.create {"name":"rotated","value":"$value","rotation":{"queue":"reports"}}
		secret.start_rotation {"id":"$sec"}
		secret.candidate {"id":"$sec"}
		secret.confirm {"id":"$sec","version":2}
		secret.start_rotation {"id":"$sec"}
		secret.candidate {"id":"$sec"}
		secret.fail {"id":"$sec","version":3,"outcome":"unchanged"}
		? secret.start_rotation {"id":"$sec"}
		? secret.transfer {"id":"$sec","owner_id":"$to"}`},
	{"job", inScope + `
		job.enqueue {"queue":"reports","name":"render","scope_id":"$scp","priority":9,"payload":"$text"}
		job.enqueue_many {"items":[{"queue":"reports","name":"render","scope_id":"$scp"}]}
		schedule.create {"name":"nightly","scope_id":"$scp","cron":"0 3 * * *","job":{"queue":"reports","name":"render"}}
		schedule.trigger {"id":"$sch"}`},
	{"repeated job", inScope + `
		job.enqueue {"queue":"reports","name":"render","scope_id":"$scp"}
		queue.reserve {"queue":"reports"}
		job.fail {"id":"$job","lease_token":"$lease_token","retryable":false}
		job.redrive {"id":"$job"}
		queue.reserve {"queue":"reports"}
		job.extend {"id":"$job","lease_token":"$lease_token"}
		job.release {"id":"$job","lease_token":"$lease_token"}
		queue.reserve {"queue":"reports"}
		job.ack {"id":"$job","lease_token":"$lease_token"}`},
	{"records of an organization", inOrg + `
		webhook.create {"url":"https://dan.example/hook"}
		! webhook.transfer {"id":"$whk","owner_id":"$to"}
		notification_rule.create {"event_types":["custom.*"],"scope_id":"$org","recipients":{"principals":["$me"]},"channels":["email"],"title":"$text"}
		! notification_rule.transfer {"id":"$nrl","owner_id":"$to"}
		schedule.create {"name":"nightly","cron":"0 3 * * *","job":{"queue":"reports","name":"render"}}
		! schedule.transfer {"id":"$sch","owner_id":"$to"}
		inbox.create {"name":"billing","scope_id":"$org"}
		! inbox.transfer {"id":"$inb","owner_id":"$to"}`},
	{"auditor", inOrg + `
		org.add_auditor {"id":"$org","usr_id":"$me"}
		org.remove_auditor {"id":"$org","usr_id":"$me"}
		? org.add_auditor {"id":"$org","usr_id":"$to"}`},
	{"team of an organization", inOrg + `
		! principal.create {"id":"$to","kind":"user","org_id":"$org"}
		principal.create {"kind":"team","display_name":"$text","org_id":"$org"}
		relationship.add {"parent_id":"$svc","child_id":"$me"}
		! relationship.add {"parent_id":"$svc","child_id":"$to"}
		! principal.suspend {"id":"$to"}
		! principal.archive {"id":"$to"}
		principal.suspend {"id":"$svc"}
		principal.resume {"id":"$svc"}
		principal.create {"kind":"service","display_name":"$text","org_id":"$org"}
		key.create {"id":"$svc","name":"laptop"}
		principal.archive {"id":"$svc"}`},
	{"names of a queue", `
		job.enqueue {"queue":"reports","name":"render","unique_key":"january","concurrency_key":"january"}
		queue.reserve {"queue":"reports"}
		? queue.pause {"queue":"reports"}
		? tuple_rule.put {"object_type":"obj","rules":{}}
		scope.create {"name":"Team"}
		org.create {"name":"Acme"}`},
	{"notification rule", inScope + `
		notification_rule.create {"event_types":["custom.*"],"scope_id":"$scp","recipients":{"principals":["$to"]},"channels":["in_app","email"],"title":"$text"}
		notification_rule.update {"id":"$nrl","event_types":["custom.*","object.updated","scope.updated"],"recipients":{"principals":["$to"],"roles":["admin"]}}
		scope.update {"id":"$scp","description":"$text"}`},
	{"inbound event", inScope + `
		inbox.create {"name":"billing","scope_id":"$scp","scheme":"hmac_sha256_hex","signature_header":"X-Signature","secret":"a shared secret"}
		inbox.receive {"id":"$inb","body":"{}","headers":{"x-signature":"11ed4cbe363231beef4e05aa21f1bd5bd812c20be4585a2629984198809f4424"}}
		webhook.create {"url":"https://dan.example/hook","scope_id":"$scp"}`},
}

// walk returns a stranger that plays moves in a random order. Each move is played twice: once followed by every command on the
// records that it has created, and once without, so that its grants are in force during Sam's day.
func walk(seed uint64, moves []move, receivers ...string) stranger {
	random := rand.New(rand.NewPCG(seed, 21))
	accounts := make([]*actor, len(moves))
	play := func(w *world, m move, to string) *actor {
		a := w.stranger(to)
		if to == "sam" {
			a.vars["to"] = w.sam.vars["me"]
		}
		// Some moves accept only IDs of users.
		a.vars["to_type"], a.strict = prefixOf(a.vars["to"]), to == "sam" && !w.admin
		a.play(m.script)
		a.strict = false
		return a
	}
	return func(w *world, name string) {
		var now step
		if name != "" {
			now = day[slices.IndexFunc(day, func(s step) bool { return s.name == name })]
		}
		if name == "" || now.again {
			order := random.Perm(len(moves))
			if name != "" {
				order = order[:(len(order)+3)/4]
			}
			for _, i := range order {
				to := receivers[random.IntN(len(receivers))]
				if name == "" {
					play(w, moves[i], to).followUp(random)
				}
				accounts[i] = play(w, moves[i], to)
			}
			if len(moves) > 1 {
				accounts[0].vars["guesses"] = guesses(10_000)
			}
		}
		for _, a := range accounts {
			a.play(now.then)
		}
	}
}

// endings are parts of the names of commands after which most others are refused.
var endings = []string{"archive", "revoke", "delete", "remove", "leave", "freeze", "transfer", "cancel", "suspend", "disable", "compromise", "uninstall"}

// followUp runs every command of the catalog that accepts one of the actor's records, and a rollback of each record.
func (a *actor) followUp(random *rand.Rand) {
	type command struct {
		line
		position float64
	}
	var all []command
	for _, id := range a.created {
		for _, o := range a.w.Catalog.Operations() {
			if o.Kind != op.KindCommand || o.Internal || o.By == op.ByPermission {
				continue
			}
			if in, ok := a.inputFor(o, id, random); ok {
				all = append(all, command{line: line{op: o.Name, input: in}})
			}
		}
		all = append(all, command{line: line{op: "rollback.create", input: fmt.Sprintf(`{"target":%q,"at":"%d"}`, id, a.w.Published())}})
	}
	for i := range all {
		all[i].position = random.Float64()
		if slices.ContainsFunc(endings, func(part string) bool { return strings.Contains(all[i].op, part) }) || all[i].op == "rollback.create" {
			all[i].position += 0.9 // mostly after the others
		}
	}
	slices.SortStableFunc(all, func(a, b command) int { return int((a.position - b.position) * 1e9) })
	for _, c := range all {
		_, _ = a.call(c.op, c.input) // many are refused
	}
}

// inputFor returns the example of a command with a record in its first member that accepts it, the actor's other records in
// the other members, and $to as the principals.
func (a *actor) inputFor(o *op.Operation, id string, random *rand.Rand) (input string, ok bool) {
	i := slices.IndexFunc(o.Input.Fields, func(f *op.Field) bool { return !f.Prepared && slices.Contains(f.Prefixes, prefixOf(id)) })
	if i < 0 {
		return "", false
	}
	in := decode(encode(o.Example)).(map[string]any)
	ok = a.fill(o.Input, in, func() bool { return random.IntN(2) == 0 })
	in[o.Input.Fields[i].Name] = shaped(o.Input.Fields[i], id)
	return encode(in), ok
}

func shaped(f *op.Field, id string) any {
	if f.Form == op.FormArray {
		return []string{id}
	}
	return id
}

// fill replaces the IDs in an example, and sets an optional principal if optional returns true. It reports
// whether the actor has a record for each required one.
func (a *actor) fill(s *op.Shape, example any, optional func() bool) bool {
	if list, ok := example.([]any); ok {
		return !slices.ContainsFunc(list, func(item any) bool { return !a.fill(s.Elem, item, optional) })
	}
	in, ok := example.(map[string]any)
	if !ok {
		return true
	}
	for _, f := range s.Fields {
		own := slices.IndexFunc(f.Prefixes, func(prefix string) bool { return a.vars[prefix] != "" })
		switch {
		case f.Prepared:
			delete(in, f.Name)
		case f.Name == "lease_token":
			in[f.Name] = a.vars[f.Name]
		case isPrincipal(f) && (f.Required || optional()):
			in[f.Name] = shaped(f, a.vars["to"])
		case own >= 0 && (f.Required || in[f.Name] != nil):
			in[f.Name] = shaped(f, a.vars[f.Prefixes[own]])
		case len(f.Prefixes) > 0 && f.Required:
			ok = false
		case len(f.Prefixes) > 0, f.Name == "version" && !f.Required:
			delete(in, f.Name)
		case !a.fill(f.Shape, in[f.Name], optional):
			ok = false
		}
	}
	return ok
}

func isPrincipal(f *op.Field) bool {
	return slices.ContainsFunc(f.Prefixes, func(prefix string) bool { return prefix == "principal" || prefix == "usr" || prefix == "svc" })
}

// takesPrincipal reports whether an input can name a principal at any depth: by a typed ID, by an ID of any type such as the
// subject of a relationship, or by an address.
func takesPrincipal(s *op.Shape) bool {
	if s.Elem != nil {
		return takesPrincipal(s.Elem)
	}
	return slices.ContainsFunc(s.Fields, func(f *op.Field) bool {
		anyID := len(f.Prefixes) == 0 && (f.Format == "id" || f.Elem != nil && f.Elem.Format == "id") && f.Name != "provider"
		named := slices.Contains([]string{"target_id", "identifier", "accepting_identifier", "email"}, f.Name) && len(f.Enum) == 0
		return !f.Prepared && (isPrincipal(f) || anyID || named || takesPrincipal(f.Shape))
	})
}

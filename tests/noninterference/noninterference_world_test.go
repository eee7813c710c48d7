package noninterference_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"mime/quotedprintable"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/cascade"
	"github.com/weir-store/weir/worker/mail"
	"github.com/weir-store/weir/worker/notify"
	"github.com/weir-store/weir/worker/references"
	"github.com/weir-store/weir/worker/secretscan"
	"github.com/weir-store/weir/worker/unique"
)

const (
	password   = "Correct-Horse-7"
	samAddress = "sam@example.com"
	// group is a team of the cluster that Sam belongs to.
	group = "svc_01890a5d0c1e7000a0000000000000c1"
	// host sets the plans of all organizations, and records their usage.
	host = "svc_01890a5d0c1e7000a0000000000000c2"
	// danText is in the names and texts that Dan chooses.
	danText = "evil"
	// danValue is the value of Dan's secrets.
	danValue = "Hq3v-8Zk1-Wd6p-Xr9t"
	// lastUnprotected is the last feature level at which all grants count as accepted.
	lastUnprotected = 10
)

// setting selects a world.
type setting struct {
	level uint64
	// admin makes the first administrator Sam.
	admin bool
	// other gives Sam other content, and Sam's group another member.
	other bool
}

// guess returns one of Dan's guesses for the value of Sam's secret.
func guess(n int) string { return fmt.Sprintf("k7Qw-9xZp-Lm-%04d", n) }

// content returns the variables that Dan must not learn. Sam's first value is one of Dan's guesses, and Sam's first text
// contains the value of Dan's secrets.
func (s setting) content() map[string]string {
	if s.other {
		return map[string]string{"value": "T5nb-2Ycs-Je8u-Ao4f", "content": "a longer plan for another year", "quoted": "Vg7m-4Rx2-Ns5e-Bk0w"}
	}
	return map[string]string{"value": guess(7), "content": "the plan", "quoted": danValue}
}

// world is a store with the leader tasks that create notifications, e-mails and findings, in virtual time.
type world struct {
	*testkit.Solo
	setting
	t   *testing.T
	sam *actor
	// host runs the lines that begin with @, and root those with #.
	host, root *actor
	// side is the store as the partner of another one, in the tests of leavers.
	side *testkit.Side
	// errorf fails the test outside of synctest.Test, so that it goes on to compare the answers.
	errorf func(string, ...any)
	// sleep advances the virtual time.
	sleep func(time.Duration)
	// step is the current step of Sam's day.
	step string
	// strangers are the IDs of Dan's accounts.
	strangers map[string]bool
	result
	// hooked are the events that Sam's webhook has received from the entries up to hookedTo.
	hooked   []any
	hookedTo uint64

	mu    sync.Mutex // guards mails
	mails []any
}

// answers are normalized replies by step.
type answers map[string][]string

// result is the outcome of a day.
type result struct {
	samGot, danGot answers
	// succeeded reports for each operation that Dan has run whether a call succeeded.
	succeeded map[string]bool
}

// stranger acts before Sam's day, with an empty step, and after each step of it.
type stranger func(w *world, step string)

// live runs Sam's day in a new world. dan is nil for a day without Dan.
func live(t *testing.T, s setting, dan stranger) (r result) {
	t.Helper()
	errorf := t.Errorf
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, s, errorf)
		w.sleep = func(d time.Duration) { time.Sleep(d); synctest.Wait() }
		w.turn(dan)
		for _, step := range day {
			if s.admin && !step.admin {
				continue
			}
			w.step, w.sam.strict = step.name, dan == nil
			w.sam.play(step.script)
			if step.run != nil {
				step.run(w)
			}
			w.turn(dan)
		}
		r = w.result
	})
	return r
}

func newWorld(t *testing.T, s setting, errorf func(string, ...any)) *world {
	t.Helper()
	w := &world{Solo: newStore(t, s.level), setting: s, t: t, errorf: errorf, strangers: map[string]bool{}}
	w.result = result{answers{}, answers{}, map[string]bool{}}
	log := slog.New(slog.DiscardHandler)

	w.Lead(notify.Task(w.Gateway, new(notify.Totals), log), secretscan.Task(w.Gateway), unique.Task(w.Gateway), cascade.Task(w.Gateway),
		references.Task(w.Gateway),
		mail.Task(w.Gateway, w, mail.Template{From: "weir@example.com", PublicURL: "https://app.example/"}, log))
	root := w.actor(w.Root)
	w.sam = w.actor(w.Root)
	if !s.admin {
		w.sam = w.register(samAddress, "Sam")
	}
	maps.Copy(w.sam.vars, s.content())
	root.play(`
		principal.create {"id":"$group","kind":"team"}
		principal.create {"id":"carol","kind":"user"}
		relationship.add {"parent_id":"$group","child_id":"$sam"}`)
	w.host = w.actor(w.Token(host))
	root.play(`
		principal.permit {"id":"` + host + `","permission":"org.host"}
		rule.create {"name":"tickets","rule_type":"quota","effect":"deny","conditions":{"object_type":"ticket","quota":{"max_count":1}}}
		rule.bind {"id":"$rul","target_type":"object_type","target_id":"ticket"}`)
	w.root = root
	if s.level != lastUnprotected {
		root.play(`listing.publish {"visibility":"public"}`)
		root.play(declareGrants)
	}
	if s.other {
		root.play(`relationship.add {"parent_id":"$group","child_id":"carol"}`)
	}
	w.sam.log = w.samGot
	return w
}

// turn lets Dan act, and then the leader tasks and Sam's webhook catch up.
func (w *world) turn(dan stranger) {
	if dan != nil {
		dan(w, w.step)
	}
	w.sleep(2 * time.Second)
	w.deliver()
}

// Send implements mail.Transport. It keeps the subjects and the plain texts of the messages to Sam.
func (w *world) Send(_ context.Context, _ urn.ID, to string, message []byte) error {
	if to != samAddress {
		return nil
	}
	text, _ := io.ReadAll(quotedprintable.NewReader(strings.NewReader(string(message)))) // headers are not encoded like this
	w.mu.Lock()
	defer w.mu.Unlock()
	w.mails = append(w.mails, map[string]any{
		"subject": subjectPattern.FindString(string(message)), "has_text_of_dan": strings.Contains(string(message)+string(text), danText),
	})
	return nil
}

// deliver passes the new events through the checks that the webhook task makes before it sends a request.
func (w *world) deliver() {
	err := w.Confirmed(w.t.Context(), func(v *op.View) error {
		from := w.hookedTo
		w.hookedTo = audit.Size(v)
		if w.sam.vars["whk"] == "" {
			return nil
		}
		e, _ := webhook.Find(v, urn.ID(w.sam.vars["whk"]))
		owner, allowed := e.OwnerView(v)
		for sequence := from + 1; allowed && sequence <= w.hookedTo; sequence++ {
			entry, _ := audit.EntryAt(v, sequence)
			for _, event := range events.All(v, entry) {
				if e.Matches(v, event) && webhook.Sees(owner, e.ID, event) && e.Matches(owner, event) && wants(e, owner, event) {
					w.hooked = append(w.hooked, decode(encode(events.Show(owner, event))))
				}
			}
		}
		return nil
	})
	if err != nil {
		w.t.Fatal(err)
	}
}

// wants calls Endpoint.Wants. The test also compiles with releases that do not have it, to show that it fails there.
func wants(endpoint any, owner *op.View, event *events.Event) bool {
	e, ok := endpoint.(interface {
		Wants(*op.View, *events.Event) bool
	})
	return !ok || e.Wants(owner, event)
}

// actor is a principal that runs scripts. A line of a script is an operation and its input. After ! the call must be refused,
// after ? it can be, and otherwise it must succeed. After @ the host makes the call, and after # the first administrator.
// After + it is in the branch $env. $state is the state of the first item in the last diff.
// In an input, $me, $sam and $group are principals, $obj is the last record
// with that prefix that the actor has created, $first_obj the first, and $sam_obj the last of Sam. Files are $file, and $offered is a
// public listing. Lines with unset variables are skipped.
type actor struct {
	w     *world
	token string
	vars  map[string]string
	// created are the IDs in the replies to the actor's commands.
	created []string
	// log receives the answers, unless it is nil.
	log answers
	// strict makes an unexpected outcome of a line fail the test.
	strict bool
	// namesOrg makes all calls name the organization $org.
	namesOrg bool
	// inBranch makes a call in the branch $env.
	inBranch bool
}

func (w *world) actor(token string) *actor {
	a := &actor{w: w, token: token, strict: true, vars: map[string]string{"group": group, "text": danText, "password": password}}
	if token != "" {
		me, _ := a.call("principal.me", "{}")
		a.vars["me"] = text(me, "id")
	}
	return a
}

// register creates an account without an administrator, and logs in.
func (w *world) register(address, name string) *actor {
	a := w.actor("")
	out := a.play(fmt.Sprintf(`auth.register {"email":%q,"password":"$password","display_name":%q}`, address, name))
	out = a.play(fmt.Sprintf(`
		auth.verify {"token":%q}
		auth.login {"identifier":%q,"password":"$password"}`, text(out, "verification_token"), address))
	return w.actor(text(out, "access_token"))
}

// stranger registers another account of Dan. $to is the principal that it gives grants to.
func (w *world) stranger(to string) *actor {
	a := w.register(fmt.Sprintf("dan%d@example.com", len(w.strangers)), danText)
	w.strangers[a.vars["me"]] = true
	a.log, a.vars["to"], a.vars["value"], a.vars["guesses"] = w.danGot, to, danValue, guesses(16)
	return a
}

// play runs a script, and returns the last reply.
func (a *actor) play(script string) (out any) {
	for _, l := range parse(script) {
		input, complete := a.expand(l.input)
		var err error
		if other := map[string]*actor{"@": a.w.host, "#": a.w.root}[l.mark]; complete && other != nil {
			_, err = other.try(l.op, input)
		} else if complete {
			a.inBranch = l.mark == "+"
			out, err = a.call(l.op, input)
			a.inBranch = false
		}
		if a.strict && l.mark != "?" && (!complete || (err != nil) != (l.mark == "!")) {
			a.w.errorf("unexpected outcome of %s %s %.300s: %v", l.mark, l.op, input, err)
		}
	}
	return out
}

func (a *actor) expand(input string) (expanded string, complete bool) {
	complete = true
	expanded = os.Expand(input, func(name string) string {
		value := a.vars[name]
		if kind, ofSam := strings.CutPrefix(name, "sam_"); ofSam {
			value = a.w.sam.vars[kind]
		} else if name == "sam" {
			value = a.w.sam.vars["me"]
		} else if name == "offered" {
			value = a.w.root.vars["lst"]
		}
		complete = complete && value != ""
		return value
	})
	return expanded, complete
}

// ofNamedOrg are the nouns whose calls name the organization $org, if the actor has one.
var ofNamedOrg = []string{"contract", "unique", "plugin", "listing"}

// try runs an operation without a record of its answer.
func (a *actor) try(name, input string) (any, error) {
	call := &op.Call{Op: name, Input: op.JSON(input)}
	if noun, _, _ := strings.Cut(name, "."); a.namesOrg || slices.Contains(ofNamedOrg, noun) || name == "object.upsert" {
		call.Trace.OrgID = urn.ID(a.vars["org"])
	}
	if a.inBranch {
		call.Trace.EnvironmentID = urn.ID(a.vars["env"])
	}
	if name == "object.patch" && !a.inBranch { // scripts undo patches as the request $me
		call.RequestID = a.vars["me"]
	}
	if o, ok := a.w.Catalog.Lookup(name); ok && o.Intake != nil {
		body := cmp.Or(a.vars["content"], danText)
		if o.Noun == "plugin" || o.Noun == "listing" {
			body = string(testkit.BodyOf(name))
		}
		call.Body, call.BodySize = strings.NewReader(body), int64(len(body))
	}
	reply, err := a.w.As(a.token).Run(a.w.t.Context(), call)
	if a.w.sleep != nil {
		synctest.Wait() // the tasks run between the calls, so that a seed repeats a day
	}
	if fault.Is(err, fault.Internal) {
		a.w.errorf("%s %.300s: %v", name, input, err)
	}
	if err != nil {
		return nil, err
	}
	if o, _ := a.w.Catalog.Lookup(name); o.Download {
		bytes, err := io.ReadAll(reply.Stream)
		return string(bytes), cmp.Or(err, reply.Stream.Close())
	}
	return decode(string(reply.Output)), nil
}

// call runs an operation, and records its answer and the records that it has created.
func (a *actor) call(name, input string) (any, error) {
	out, err := a.try(name, input)
	if a.w.strangers[a.vars["me"]] {
		a.w.succeeded[name] = a.w.succeeded[name] || err == nil
	}
	if err != nil {
		f, _ := fault.Of(err)
		a.record(name, map[string]any{"refused": err.Error(), "fault": decode(encode(f))})
		return nil, err
	}
	if o, _ := a.w.Catalog.Lookup(name); o.Kind == op.KindCommand {
		a.learn(out)
	}
	if page, ok := out.(map[string]any); ok && name == "environment.diff" {
		if items, _ := page["items"].([]any); len(items) > 0 {
			a.vars["state"] = text(items[0], "state")
		}
	}
	a.record(name, out)
	return out, nil
}

func (a *actor) learn(reply any) {
	if list, ok := reply.([]any); ok {
		for _, item := range list {
			a.learn(item)
		}
	}
	members, _ := reply.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(members)) {
		a.learn(members[name])
	}
	if token := text(reply, "lease_token"); token != "" {
		a.vars["lease_token"] = token
	}
	if id := text(reply, "id"); id != "" && idPattern.FindString(id) == id && !slices.Contains(a.created, id) {
		kind := prefixOf(id)
		if text(reply, "type") == objects.FileType {
			kind = "file"
		}
		a.created, a.vars[kind] = append(a.created, id), id
		if kind == urn.PrefixPlugin {
			a.vars["plugin_principal"] = text(reply, "principal_id")
		}
		if first := "first_" + kind; a.vars[first] == "" {
			a.vars[first] = id
		}
	}
}

func prefixOf(id string) string {
	prefix, _, _ := strings.Cut(id, "_")
	return prefix
}

var (
	idPattern      = regexp.MustCompile(`\b[a-z]{2,4}_[0-9a-f]{32}`)
	timePattern    = regexp.MustCompile(`^\d{4}-\d\d-\d\dT`)
	subjectPattern = regexp.MustCompile(`(?m)^Subject: [^\r\n]*`)
)

// volatile are the members that contain random values, positions in the log, or digests of IDs.
var volatile = []string{
	"access_token", "refresh_token", "device_token", "token", "lease_token", "secret", "key", "key_prefix",
	"next_cursor", "revision", "sequence", "from_sequence", "to_sequence", "checksum", "objects_digest", "state",
	"field_state",
}

func (a *actor) record(name string, answer any) {
	if a.log != nil {
		a.log[a.w.step] = append(a.log[a.w.step], name+" "+encode(a.normalize(answer)))
	}
}

// normalize removes the times and the volatile members of an answer, and replaces IDs by their order of creation.
func (a *actor) normalize(answer any) any {
	switch answer := answer.(type) {
	case string:
		if timePattern.MatchString(answer) {
			return "time"
		}
		if !strings.Contains(answer, "_") {
			return answer
		}
		return idPattern.ReplaceAllStringFunc(answer, func(id string) string {
			if id == a.vars["me"] {
				return "me"
			}
			alike := slices.DeleteFunc(slices.Clone(a.created), func(other string) bool { return prefixOf(other) != prefixOf(id) })
			return fmt.Sprintf("%s#%d", prefixOf(id), slices.Index(alike, id)+1)
		})
	case []any:
		list := []any{}
		for _, item := range answer {
			list = append(list, a.normalize(item))
		}
		return list
	case map[string]any:
		members := map[string]any{}
		for name, value := range answer {
			if !slices.Contains(volatile, name) {
				members[name] = a.normalize(value)
			}
		}
		return members
	}
	return answer
}

// items returns the items of all pages of a list, or else the error as the only item.
func (a *actor) items(name, input string) (all []any) {
	input, _ = a.expand(input)
	in := decode(input).(map[string]any)
	in["limit"] = op.MaxLimit
	for in["cursor"] != "" {
		page, err := a.try(name, encode(in))
		if err != nil {
			return []any{err.Error()}
		}
		all, in["cursor"] = append(all, member(page, "items").([]any)...), text(page, "next_cursor")
	}
	return all
}

// differences returns the first different answer of each step in which two days differ.
func differences(want, got answers) map[string]string {
	found := map[string]string{}
	for _, step := range slices.Concat(slices.Collect(maps.Keys(want)), slices.Collect(maps.Keys(got))) {
		a, b := append(slices.Clone(want[step]), "nothing"), append(slices.Clone(got[step]), "nothing")
		for i := range min(len(a), len(b)) {
			if a[i] != b[i] {
				same := 0
				for same < min(len(a[i]), len(b[i])) && a[i][same] == b[i][same] {
					same++
				}
				name, _, _ := strings.Cut(a[i], " ")
				from := max(0, same-150)
				found[step] = fmt.Sprintf("%s, from byte %d:\n\t%.500s\n\t%.500s", name, from, a[i][from:], b[i][from:])
				break
			}
		}
	}
	return found
}

package bulk_test

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/erasure"
)

// Hashes of the password "short", by Django and pgcrypto.
const (
	djangoHash   = "pbkdf2_sha256$100$iHCR9Q4OfbGBLkd4BAGigC$mXxBOxTQDU1vdT42u2Dn2kUy2L4hhgL8OAHTJ4UzQa0="
	pgcryptoHash = "$2a$04$51hpuM.EVFW12/zP/uQNxeTAhrQ1GKBeOWqMfQ5dYZHrLi/cMcHrO"
)

type importedUser struct {
	FormerID               string `json:"former_id"`
	ID                     urn.ID
	Status, Error, Warning string
}

type importedUsers struct {
	ID   string
	Rows []importedUser
}

// importUsers runs weir user import, and returns its JSON output.
func (u *user) importUsers(status int, path string, flags ...string) (out importedUsers) {
	u.w.t.Helper()
	printed := u.weir(status, append([]string{"user-import", path, "-o", "json"}, flags...)...)
	_, object, _ := strings.Cut("\n"+printed, "\n{")
	if err := json.NewDecoder(strings.NewReader("{" + object)).Decode(&out); err != nil {
		u.w.t.Fatalf("%v\n%s", err, printed)
	}
	return out
}

// loginAs returns the user of a login, or the code of its fault.
func (w *world) loginAs(email, password string) string {
	w.t.Helper()
	in, err := auth.Login.Call(w.t.Context(), w.As(""), auth.LoginInput{Identifier: email, Password: password})
	if err != nil {
		return string(testkit.CodeOf(w.t, err))
	}
	return w.Call(w.As(in.AccessToken), "principal.me", "{}")["id"].(string)
}

func TestImportedUsersLogInWithTheirFormerPasswords(t *testing.T) {
	t.Parallel()
	w, count := newWorld(t), size.Of(40, 10_000)
	var table strings.Builder
	table.WriteString("id,email,password\n")
	for i := range count {
		password := fmt.Sprint("p\u00e4ss ", i)
		hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
		if i%2 == 1 {
			var sum []byte
			sum, err = pbkdf2.Key(sha256.New, password, []byte("salt"), 100, sha256.Size)
			hash = []byte("pbkdf2_sha256$100$salt$" + base64.StdEncoding.EncodeToString(sum))
		}
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&table, "%d,user%d@example.com,%s\n", i, i, hash)
	}
	rows := w.root.importUsers(0, w.write("users.csv", table.String())).Rows
	for i := range count {
		if got := w.loginAs(fmt.Sprintf("user%d@example.com", i), fmt.Sprint("p\u00e4ss ", i)); got != string(rows[i].ID) || rows[i].FormerID != fmt.Sprint(i) {
			t.Fatalf("user %d logs in as %s, and the row is %+v", i, got, rows[i])
		}
	}
}

// wantedUser has the status of a row, the result of a login with "short", and a part of its error or warning.
type wantedUser struct{ status, email, login, remark string }

var userExports = map[string]struct {
	file string
	rows []wantedUser
}{
	"Django": {`id,password,last_login,is_superuser,username,first_name,last_name,email,is_staff,is_active,date_joined
1,DJANGO,,t,ann,Ann,Lee,Ann@example.com,t,t,2026-01-02 03:04:05+00
2,!Zr0cVnJ3xqfWZr0cVnJ3xqfWZr0cVnJ3xqfWabcd,,f,ben,"","",ben@example.com,f,t,2026-01-02 03:04:05+00
3,DJANGO,,f,cem,"","",cem@example.com,f,f,2026-01-02 03:04:05+00
4,DJANGO,,f,dan,"","","",f,t,2026-01-02 03:04:05+00
5,"",,f,ann2,"","",ann@EXAMPLE.com,f,t,2026-01-02 03:04:05+00
6,md5$salt$5f4dcc3b5aa765d61d8327deb882cf99,,f,eve,"","",eve@example.com,f,t,2026-01-02 03:04:05+00
7,DJANGO,,f,fay,"","",fay,f,t,2026-01-02 03:04:05+00
1,DJANGO,,f,gus,"","",gus@example.com,f,t,2026-01-02 03:04:05+00
9,DJANGO,,f,hal,"","",hal@example.com,f,maybe,2026-01-02 03:04:05+00
`, []wantedUser{
		{"created", "ann@example.com", "ok", ""},
		{"created", "ben@example.com", "unauthenticated", ""},
		{"created", "cem@example.com", "account-disabled", ""},
		{"created", "", "", "no address"},
		{"failed", "", "", "line 2 has the same address"},
		{"failed", "eve@example.com", "unauthenticated", "uses MD5"},
		{"failed", "", "", "not an e-mail address"},
		{"failed", "gus@example.com", "unauthenticated", "line 2 has the same ID"},
		{"failed", "hal@example.com", "unauthenticated", `"is_active": is not a boolean`},
	}},
	"Supabase": {`instance_id,id,email,encrypted_password,email_confirmed_at,raw_user_meta_data,confirmed_at,banned_until,deleted_at
0,a1,ann@example.com,PGCRYPTO,2026-01-02 03:04:05+00,"{""name"": ""Ann""}",2026-01-02 03:04:05+00,2020-01-01 00:00:00+00,
0,b2,ben@example.com,PGCRYPTO,,{},2026-01-02 03:04:05+00,,
0,c3,cem@example.com,PGCRYPTO,2026-01-02 03:04:05+00,{},,2999-01-01 00:00:00+00,
0,d4,Zm9vYmFy,,2026-01-02 03:04:05+00,{},,,2026-02-02 03:04:05+00
0,e5,eve@example.com,\N,2026-01-02 03:04:05+00,{},,\N,\N
`, []wantedUser{
		{"created", "ann@example.com", "ok", ""},
		{"created", "ben@example.com", "unauthenticated", "never confirmed"},
		{"created", "cem@example.com", "account-disabled", ""},
		{"created", "", "", "was deleted"},
		{"created", "eve@example.com", "unauthenticated", ""},
	}},
	"JSON Lines with passwords and hashes": {`{"id":1,"E-Mail":"ann@example.com","password_hash":"PGCRYPTO","active":true}
{"id":2,"E-Mail":"ben@example.com","password":"short"}
{"id":null,"E-Mail":"cem@example.com"}
`, []wantedUser{
		{"created", "ann@example.com", "ok", ""},
		{"failed", "ben@example.com", "unauthenticated", "at least 12 characters"},
		{"failed", "", "", "cannot be identified"},
	}},
	"other spellings of null": {`id,email,hash,email_confirmed_at,banned_until,deleted_at
1,ann@example.com,PGCRYPTO,1/2/2026,null,null
2,ben@example.com,PGCRYPTO,null,null,null
3,cem@example.com,PGCRYPTO,1767323045,0,0000-00-00 00:00:00
4,dan@example.com,PGCRYPTO,never,,
`, []wantedUser{
		{"created", "ann@example.com", "ok", ""},
		{"created", "ben@example.com", "unauthenticated", "never confirmed"},
		{"created", "cem@example.com", "ok", ""},
		{"failed", "dan@example.com", "unauthenticated", "is not a time"},
	}},
	"blocked and unverified users": {`{"_id":{"$oid":"60a"},"email":"ann@example.com","passwordHash":"PGCRYPTO","verified":true,"blocked":true}
{"_id":"60a","email":"ben@example.com"}
{"_id":"60c","email":"cem@example.com","passwordHash":"PGCRYPTO","verified":0}
`, []wantedUser{
		{"created", "ann@example.com", "account-disabled", ""},
		{"failed", "", "", "has the same ID"},
		{"created", "cem@example.com", "unauthenticated", "never confirmed"},
	}},
	"several columns that end the login": {`id,email,hash,is_active,enabled,disabled,is_banned,is_deleted
1,ann@example.com,PGCRYPTO,t,t,f,f,f
2,ben@example.com,PGCRYPTO,t,f,f,f,f
3,cem@example.com,PGCRYPTO,t,t,f,t,f
4,dan@example.com,PGCRYPTO,t,t,f,f,t
`, []wantedUser{
		{"created", "ann@example.com", "ok", ""},
		{"created", "ben@example.com", "account-disabled", ""},
		{"created", "cem@example.com", "account-disabled", ""},
		{"created", "dan@example.com", "unauthenticated", "was deleted"},
	}},
	"Flask": {`email,password
ann@example.com,pbkdf2:sha256:100$ULfGSNNo2DxRaM2B$8cd28a2157a6d741576df8d139b6afcd25e869900c3219727515a2ba96594307
ben@example.com,scrypt:16:8:1$saltsalt$4e6775ae1d13b7bc6572135bd2d896c8de3a4508c9d9c485c3332bb90eaae36b64b0245677f0756cb47d163e878e1ba9c7346e9947e10092b69614769e320810
cem@example.com,pbkdf2:sha256:100$ULfGSNNo2DxRaM2B$8cd28a2157a6d741576df8d139b6afcd25e869900c3219727515a2ba
`, []wantedUser{
		{"created", "ann@example.com", "ok", ""},
		{"created", "ben@example.com", "ok", ""},
		{"failed", "", "", "not a complete Werkzeug hash"},
	}},
	"phpass is not a password":          {"email,password\nann@example.com,$P$BAbcdefgh1234567890ABCDEFghij./\n", []wantedUser{{"failed", "", "", "uses phpass"}}},
	"MD5 is not a password":             {"email,password\nann@example.com,X03MO1qnZdYdgyfeuILPmQ==\n", []wantedUser{{"failed", "", "", "unknown format"}}},
	"an unknown hash is not a password": {"email,password\nann@example.com,AQAAAAEAACcQAAAAEJx0+3aB7/Zq1kL9wTf2\n", []wantedUser{{"failed", "", "", "unknown format"}}},
}

func TestUserImportReadsRealExports(t *testing.T) {
	t.Parallel()
	for name, c := range userExports {
		w, status := newWorld(t), 0
		if strings.Contains(fmt.Sprint(c.rows), "failed") {
			status = fault.ExitFailure
		}
		out := w.root.importUsers(status, w.write("users", strings.NewReplacer("DJANGO", djangoHash, "PGCRYPTO", pgcryptoHash).Replace(c.file)))
		for i, want := range c.rows {
			got := out.Rows[i]
			remark := got.Error + got.Warning
			if got.Status != want.status || !strings.Contains(remark, want.remark) || (remark == "") != (want.remark == "") {
				t.Errorf("%s, row %d: %+v, want %+v", name, i+1, got, want)
			}
			if want.email == "" {
				continue
			}
			if login := w.loginAs(want.email, "short"); login != strings.Replace(want.login, "ok", string(got.ID), 1) {
				t.Errorf("%s, row %d: the login gives %s, want %s", name, i+1, login, want.login)
			}
		}
	}
}

func TestUserImportPrintsNoPassword(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	out := w.root.weir(0, "user-import", w.write("users.csv", "email;password\nann@example.com;'=Gr\xfcn-Horse-7 \n"))
	testkit.Contains(t, out, "Windows-1252", "read as passwords", "ann@example.com  usr_")
	if login := w.loginAs("ann@example.com", "'=Gr\u00fcn-Horse-7 "); strings.Contains(out, "Horse") || !strings.HasPrefix(login, "usr_") {
		t.Errorf("the login gives %s after\n%s", login, out)
	}
}

func TestUserImportKeepsTheSurnameNull(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	rows := w.root.importUsers(0, w.write("users.csv", "email,first_name,last_name\nann@example.com,Ann,Null\nben@example.com,Ben,NULL\n")).Rows
	for i, want := range []string{"Ann Null", "Ben"} {
		testkit.EqualText(t, w.Call(w.Admin(), "user.get", `{"id":%q}`, rows[i].ID)["display_name"], want)
	}
}

func TestRepeatedUserImportKeepsTheIDs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	table := "id,email,is_active\n"
	for i := range 30 {
		table += fmt.Sprintf("%d,user%d@example.com,t\n=%d,,f\n", i, i, i)
	}

	file, report := w.write("users.csv", table), "--report="+w.path("ids.csv")
	var calls atomic.Int64
	w.root.intercept = func(_ *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		reply, err := run()
		if calls.Add(1) > 60 { // the store has run the call
			return nil, fault.New(fault.Internal, "the answer is lost")
		}
		return reply, err
	}

	testkit.Contains(t, w.root.weir(fault.ExitFailure, "user-import", file, report), "repeat the command")
	w.root.intercept = nil
	first := w.root.importUsers(0, file, report)
	users := testkit.Do(t, w.Admin(), account.List.Call, account.ListInput{Paging: op.Paging{Limit: 100}})
	if len(users.Items) != 60 || strings.Count(fmt.Sprint(users.Items), "suspended") != 30 {
		t.Fatalf("the users are %v", users.Items)
	}

	sameIDs := func(when string, out importedUsers) {
		t.Helper()
		for i, r := range out.Rows {
			if r.ID != first.Rows[i].ID || r.Status != "existing" {
				t.Errorf("%s: %+v, and before %+v", when, r, first.Rows[i])
			}
		}
	}

	sameIDs("without the report", w.root.importUsers(0, file))
	w.Clock.Advance(48 * time.Hour)
	testkit.Contains(t, w.root.weir(fault.ExitFailure, "user-import", w.write("other.csv", "id,email\n0,other@example.com\nx,x@example.com\n"), report), "with another address")
	sameIDs("after two days and another file", w.root.importUsers(0, file, report))
	testkit.Contains(t, w.read("ids.csv"), ",x,usr_", "\n2,0,"+string(first.Rows[0].ID))
}

func TestOnlyANewReportRepeatsAnImportAfterItsRollback(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	file, report := w.write("users.csv", "id,email,hash\n1,ann@example.com,"+djangoHash+"\n2,,\n"), "--report="+w.path("ids.jsonl")
	first := w.root.importUsers(0, file, report)
	w.root.weir(0, "rollback", "--request-id", first.ID, "--all", "--content-only=false")
	testkit.Contains(t, w.root.weir(fault.ExitFailure, "user-import", file, report), "was archived or erased")
	testkit.EqualText(t, w.loginAs("ann@example.com", "short"), "unauthenticated")
	second := w.root.importUsers(0, file, "--report="+w.path("new.jsonl"))
	for i, r := range second.Rows {
		if r.Status != "created" || r.ID == first.Rows[i].ID {
			t.Errorf("%+v, and before %+v", r, first.Rows[i])
		}
	}
	testkit.EqualText(t, w.loginAs("ann@example.com", "short"), string(second.Rows[0].ID))
}

func TestRepeatedUserImportUndoesNoErasure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Seal()
	file, report := w.write("users.csv", "id,email,hash\n1,ann@example.com,"+djangoHash+"\n"), "--report="+w.path("ids.csv")
	w.Call(w.Admin(), "erasure.create", `{"subject_id":%q,"reason":"requested"}`, w.root.importUsers(0, file, report).Rows[0].ID)
	var eraser erasure.Eraser
	for more := true; more; {
		var err error
		if more, _, err = eraser.Round(t.Context(), w.Gateway); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // the first refusal rewrites the report
		testkit.Contains(t, w.root.weir(fault.ExitFailure, "user-import", file, report), "was archived or erased")
	}
	testkit.EqualText(t, w.loginAs("ann@example.com", "short"), "unauthenticated")
}

func TestUserImportNeverLeavesAnInactiveUserActiveInSilence(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	registered, _ := w.Register("ann@example.com")
	host := &user{w: w, token: w.Host("shop")}
	file := w.write("users.csv", "id,email,hash,active\n1,ann@example.com,,no\n2,ben@example.com,"+djangoHash+",no\n")
	report := "--report=" + w.path("ids.csv")
	rows := host.importUsers(fault.ExitFailure, file, report).Rows
	if rows[0].ID != registered || !strings.Contains(rows[0].Warning, "you have not created") || rows[1].ID != "" || !strings.Contains(rows[1].Error, "user.write") {
		t.Errorf("the rows of a host are %+v", rows)
	}
	host.importUsers(0, file, report, "--no-suspend")
	w.root.importUsers(0, file, report)
	testkit.EqualText(t, w.loginAs("ben@example.com", "short"), "account-disabled")
	testkit.EqualText(t, testkit.Do(t, w.Admin(), account.Get.Call, account.GetInput{ID: registered}).Status, "active")
}

func TestUserImportRefusesWholeFiles(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	good := w.write("good.csv", "id,email\n1,ann@example.com\n")
	testkit.Contains(t, w.ann.weir(fault.ExitDenied, "user-import", good), "permission")
	testkit.Contains(t, w.root.weir(fault.ExitUsage, "user-import", w.write("a.csv", "id,login\n1,ann@example.com\n")), "has no column email")
	testkit.Contains(t, w.root.weir(fault.ExitUsage, "user-import", w.write("b.csv", "Email,email\na@example.com,b@example.com\n")), "remove one")
	testkit.Contains(t, w.root.weir(fault.ExitUsage, "user-import", good, "--report", good), "is the file to import")
	testkit.Contains(t, w.root.weir(fault.ExitUsage, "user-import", good, "--report", w.path("a.csv")), "is not a report")
	testkit.Contains(t, w.root.weir(fault.ExitUsage, "user-import", good, "--report", w.path("missing/ids.csv")), "missing")
	testkit.Contains(t, w.root.weir(0, "user-import", w.path("a.csv"), "--column", "login=email", "--dry-run"), "1 valid")
	if users := testkit.Do(t, w.Admin(), account.List.Call, account.ListInput{}); len(users.Items) != 0 {
		t.Errorf("the users are %v", users.Items)
	}
}

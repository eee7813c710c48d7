//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

var firstLogins = flag.Int("first-logins", 6, "the number of the 10,000 imported users that log in")

// Three nodes import 10,000 users with the costs of real systems. A first login then costs two slow hashes, so only some users log in.
// TestImportedUsersLogInWithTheirFormerPasswords in cmd/weir logs in all, with cheap ones.
func TestUserImport(t *testing.T) {
	startsNodes(t)
	const count = 10_000
	// Both are hashes of "short", by the package bcrypt and by Django.
	hashes := []string{"$2b$10$VgsGp1FZeG7cthotxHkYyersl0.SFcy7WU1HEoEoPe9EpOzCGY5Uq", "pbkdf2_sha256$260000$xir6PRqztQ1N5Zx5p3YgxT$8KGrGfnHZqBo1BT4slI4CON4u53VIgL1ZydwekE81NQ="}
	var table strings.Builder
	table.WriteString("id,email,password\n")
	for i := range count {
		fmt.Fprintf(&table, "%d,user%[1]d@example.com,%s\n", i, hashes[i%2])
	}
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	command := r.Command(t.Context(), "user", "import", "-", "-o", "json", "--timeout", "2m")
	command.Stdin = strings.NewReader(table.String())
	start := time.Now()
	out, err := command.Output()
	noError(t, err)
	var imported struct{ Created int }
	noError(t, json.Unmarshal(out, &imported))
	t.Logf("the import has taken %v", time.Since(start))
	if imported.Created != count {
		t.Fatalf("%d users were created", imported.Created)
	}
	c, err := weirclient.New(r.Nodes(), "")
	noError(t, err)
	logIn := func(round string, users int) {
		start := time.Now()
		logins, ctx := errgroup.WithContext(t.Context())
		logins.SetLimit(runtime.GOMAXPROCS(0))
		for i := count - users; i < count; i++ {
			logins.Go(func() error {
				_, err := auth.Login.Call(ctx, c, auth.LoginInput{Identifier: fmt.Sprintf("user%d@example.com", i), Password: "short"})
				return err
			})
		}
		noError(t, logins.Wait())
		t.Logf("%d %s logins have taken %v", users, round, time.Since(start))
	}
	logIn("first", *firstLogins)
	logIn("second", min(*firstLogins, 100))
}

package oidc

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxProviders limits the providers of a cluster, and maxURL the length of a URL.
	maxProviders = 32
	maxURL       = 2048
	word         = "abcdefghijklmnopqrstuvwxyz0123456789-_"
)

// Settings are the common settings of a provider.
type Settings struct {
	Title     string   `json:"title,omitempty" op:"max=64" doc:"label of the login button; the name if absent"`
	Issuer    string   `json:"issuer" op:"required,min=1,max=2048" doc:"issuer URL, exactly as it appears in the provider's tokens"`
	ClientID  string   `json:"client_id" op:"required,min=1,max=255" doc:"client ID of the cluster at the provider"`
	Secret    string   `json:"client_secret,omitempty" op:"secret" doc:"client secret; absent for a public client"`
	Redirects []string `json:"redirect_uris" op:"required,min=1,max=16" doc:"allowed redirect URIs, exactly as registered at the provider: /v1/auth/oidc/NAME/callback of a node, or a page of your application. The first one is the default"`
	Scopes    []string `json:"scopes,omitempty" op:"max=16" doc:"scopes to request in addition to openid; email and profile if absent"`
	JIT       string   `json:"jit,omitempty" op:"enum=off|invite|create" doc:"what happens at the first login of an unknown user: off (default) rejects the login; invite requires an invitation to the user's address; create creates the user"`
	Form      bool     `json:"form_post,omitempty" doc:"request the result as a form post instead of a redirect, as some providers require"`
	Version   uint64   `json:"version,omitempty" op:"min=1" doc:"version that you read; the change fails if a newer one exists"`
	Claim     string   `json:"role_claim,omitempty" op:"max=255,schema=2,since=5" doc:"claim whose values determine roles, such as groups"`
	Roles     []Grant  `json:"roles,omitempty" op:"max=32,schema=2,since=5" doc:"roles for values of the claim. Each login updates them: roles that the claim no longer grants are removed, and roles that an administrator assigned stay"`
	Sealed    string   `json:"sealed,omitempty" op:"prepared" doc:"the secret, sealed"`
}

// prepare seals the client secret.
func (in *Settings) prepare(env op.Env) error {
	if in.Secret == "" {
		return nil
	}
	sealed, err := env.Seal(in.Secret)
	in.Secret, in.Sealed = "", string(sealed)
	return err
}

// provider returns the next version of a provider with these settings.
func (in *Settings) provider(tx *op.Tx, name urn.ID, before *Provider) (*Provider, *fault.Fault) {
	p := &Provider{
		Name: name, Title: cmp.Or(in.Title, string(name)), Issuer: in.Issuer, ClientID: in.ClientID, Secret: op.Sealed(in.Sealed), Redirects: in.Redirects,
		Scopes: in.Scopes, JIT: cmp.Or(in.JIT, jitOff), Form: in.Form, Claim: in.Claim, Roles: in.Roles, ConfiguredIn: system.CopyID(tx),
	}
	if in.Scopes == nil {
		p.Scopes = []string{"email", "profile"}
	}
	if before != nil {
		p.Version = before.Version
	}
	return p, system.CheckVersion(tx, p.Version, in.Version)
}

// SetInput is the input of Set.
type SetInput struct {
	Name urn.ID `json:"name" op:"path,min=1,max=32" doc:"name of the provider, used in URLs: lower-case letters, digits, - and _"`
	Settings
	Domains []string `json:"authoritative_for,omitempty" op:"max=100" doc:"e-mail domains that the provider is authoritative for: it can log in as any user with an address in them. List only domains whose mailboxes and accounts it manages"`
}

// Set configures an identity provider and replaces the previous configuration.
var Set = op.NewCommand(Ops, op.Spec[SetInput, Provider]{
	Name:      "set",
	Schema:    2,
	Since:     feature.IdentityProviders,
	Summary:   "Configure an OpenID Connect identity provider.",
	Doc:       "Omitted fields are reset, including the secret. Logins in progress must be started again.",
	Route:     "PUT /v1/admin/oidc/providers/{name}",
	Access:    op.Holding("update", op.Administer),
	Faults:    []fault.Code{fault.ValidationFailed, fault.LimitExceeded, fault.VersionConflict, fault.StepUpRequired},
	Example:   SetInput{Name: example.Name, Settings: exampleSettings(example)},
	Result:    example,
	Undo:      op.Reversible("oidc.remove"),
	Versioned: true,
	Validate:  func(in *SetInput) *fault.Fault { return in.check() },
	Prepare:   func(env op.Env, in *SetInput) (string, error) { return "", in.prepare(env) },
}, func(tx *op.Tx, in SetInput) (Provider, error) {
	// An administrator who controls a provider can log in as any user.
	if err := tx.RequireGrantable("update", op.Target{Entity: Entity, ID: in.Name}, op.Administer); err != nil {
		return Provider{}, err
	}
	before, known := get(tx, in.Name)
	p, f := in.provider(tx, in.Name, before)
	if f != nil {
		return Provider{}, f
	}
	for _, d := range in.Domains {
		p.Domains = append(p.Domains, strings.ToLower(d))
	}
	if (!known || before.Removed) && len(allEnabled(tx)) >= maxProviders {
		return Provider{}, fault.New(fault.LimitExceeded, "the cluster has %d identity providers, the maximum; remove one first", maxProviders)
	}
	me, _ := identity.Find(tx, tx.Caller.ID)
	for i, g := range p.Roles {
		if !me.CanGrant(tx, tx.Time(), g.Role) {
			return Provider{}, invalidRole(i, "is not a role that can be assigned; GET /v1/admin/roles lists them")
		}
	}
	p.save(tx, before)
	return *p, nil
})

func invalidRole(i int, detail string) *fault.Fault {
	return fault.New(fault.ValidationFailed, "roles: %s", detail).At(fault.Item{Pointer: "/roles/" + strconv.Itoa(i) + "/role", Code: "invalid", Detail: detail})
}

func (in *SetInput) check() *fault.Fault {
	switch {
	case strings.Trim(string(in.Name), word) != "":
		return fault.InvalidField("/name", "invalid", "must contain only lower-case letters, digits, - and _")
	case !each(in.Domains, isDomain):
		return fault.InvalidField("/authoritative_for", "invalid", mustBeDomains)
	}
	return in.Settings.check()
}

const mustBeDomains = "must be domain names, such as example.com"

func isDomain(d string) bool { return d != "" && len(d) <= 253 && !strings.ContainsAny(d, "@/: \t") }

func (in *Settings) check() *fault.Fault {
	scope := func(s string) bool { return s != "" && len(s) <= 255 && !strings.ContainsAny(s, " \t\"\\") }
	switch {
	case !isSecure(in.Issuer) || strings.Contains(in.Issuer, "?"):
		return fault.InvalidField("/issuer", "invalid", "must be an https:// URL without user, query or fragment; http:// is allowed for loopback addresses")
	case slices.ContainsFunc(in.Redirects, func(to string) bool { return !isSecure(to) }):
		return fault.InvalidField("/redirect_uris", "invalid", "must be https:// URLs without user or fragment; http:// is allowed for loopback addresses")
	case !each(in.Scopes, scope):
		return fault.InvalidField("/scopes", "invalid", "must be names without spaces")
	case len(in.Roles) > 0 && in.Claim == "":
		return fault.InvalidField("/role_claim", "invalid", "is required with roles")
	}
	return nil
}

func each(texts []string, fits func(string) bool) bool {
	return !slices.ContainsFunc(texts, func(t string) bool { return !fits(t) })
}

// isSecure reports whether url uses HTTPS or refers to the local host.
func isSecure(url string) bool {
	rest, secure := strings.CutPrefix(url, "https://")
	if !secure {
		var plain bool
		if rest, plain = strings.CutPrefix(url, "http://"); !plain {
			return false
		}
	}
	host, _, _ := strings.Cut(strings.ReplaceAll(rest, "?", "/"), "/")
	if host == "" || len(url) > maxURL || strings.Contains(host, "@") || strings.ContainsAny(url, "# \t\r\n\\\"<>") {
		return false
	}
	return secure || loopback(host)
}

func loopback(host string) bool {
	if i := strings.LastIndexByte(host, ':'); i > strings.LastIndexByte(host, ']') {
		host = host[:i]
	}
	return host == "localhost" || host == "127.0.0.1" || host == "[::1]"
}

// Input names a provider.
type Input struct {
	Name urn.ID `json:"name" op:"path,max=32" doc:"name of the identity provider"`
}

// Remove disables an identity provider. Its users need another login method until it is
// configured again.
var Remove = op.NewCommand(Ops, op.Spec[Input, op.Nothing]{
	Name:    "remove",
	Since:   feature.IdentityProviders,
	Summary: "Remove an identity provider; users can no longer log in with it.",
	Doc:     "Existing sessions continue. Links to user accounts are kept and work again if you configure the provider again.",
	Route:   "DELETE /v1/admin/oidc/providers/{name}",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: Input{example.Name},
	Undo:    op.Reversible("oidc.set"),
	Relief:  true,
}, func(tx *op.Tx, in Input) (op.Nothing, error) {
	return op.Nothing{}, remove(tx, in.Name)
})

func remove(tx *op.Tx, name urn.ID) error {
	before, ok := get(tx, name)
	if !ok {
		return op.NotFound()
	}
	if !before.Removed {
		before.remove(tx)
	}
	return nil
}

// ListInput is the input of List.
type ListInput struct{}

// Providers lists configured providers.
type Providers struct {
	Providers []Provider `json:"providers" doc:"identity providers, ordered by name"`
}

// List returns the configuration of all providers without their secrets.
var List = op.NewQuery(Ops, op.Spec[ListInput, Providers]{
	Name:    "list",
	Summary: "List the identity providers, without their secrets.",
	Route:   "GET /v1/admin/oidc/providers",
	Access:  op.Holding("read", op.Administer),
	Result:  Providers{[]Provider{example}},
}, func(v *op.View, _ ListInput) (Providers, error) {
	return Providers{Providers: slicesx.Map(allEnabled(v), func(p *Provider) Provider { return *p })}, nil
})

// LoginProvider is an identity provider for a login page.
type LoginProvider struct {
	Name  urn.ID `json:"name" doc:"name of the identity provider, used in URLs"`
	Title string `json:"title" doc:"label of the login button"`
	Start string `json:"start" doc:"path that starts the login in a browser"`
}

// LoginProviders lists the identity providers for a login page.
type LoginProviders struct {
	Providers []LoginProvider `json:"providers" doc:"identity providers, ordered by name"`
}

// ListLoginProvidersInput is the input of ListLoginProviders.
type ListLoginProvidersInput struct {
	OrgID urn.ID `json:"org_id,omitempty" op:"query,id=org" doc:"return the provider of this organization instead of the providers of the cluster"`
}

// ListLoginProviders returns the identity providers that users can log in with. It requires no
// authentication.
var ListLoginProviders = op.NewQuery(Ops, op.Spec[ListLoginProvidersInput, LoginProviders]{
	Name:    "providers",
	Schema:  2,
	Summary: "List the identity providers that users can log in with.",
	Route:   "GET /v1/auth/oidc/providers",
	Access:  op.Open("read"),
	Result:  LoginProviders{[]LoginProvider{example.loginProvider()}},
}, func(v *op.View, in ListLoginProvidersInput) (LoginProviders, error) {
	out := LoginProviders{Providers: []LoginProvider{}}
	if in.OrgID != "" {
		if p, ok := find(v, in.OrgID); ok {
			out.Providers = append(out.Providers, p.loginProvider())
		}
		return out, nil
	}
	usable := slices.DeleteFunc(allEnabled(v), func(p *Provider) bool { return p.inherited(v) })
	return LoginProviders{Providers: slicesx.Map(usable, (*Provider).loginProvider)}, nil
})

func (p *Provider) loginProvider() LoginProvider {
	return LoginProvider{p.Name, p.Title, "/v1/auth/oidc/" + string(p.Name) + "/start"}
}

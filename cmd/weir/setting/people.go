package setting

import "time"

// People configures accounts and e-mail.
type People struct {
	// Registration is open, invite or closed; PublicURL is the base of links in e-mails.
	Registration, PublicURL string
	// APIURL is the issuer of OAuth, and the base of the links to unsubscribe.
	APIURL string
	// KeyDomain and KeyOrigins are the WebAuthn relying party ID and its allowed origins.
	KeyDomain              string
	KeyOrigins             []string
	PasswordProfile        string
	BreachFile, BreachFail string
	MailServer, MailTLS    string
	MailEHLO, MailUser     string
	MailPassword           Text
	MailToken              string
	MailFrom, MailDir      string
	DevExposeTokens        bool
	RefreshGrace           time.Duration
}

var peopleSettings = []*Setting{
	{
		Name: "registration", Value: "open|invite|closed", Default: "open", set: field(choice("open", "invite", "closed"), func(s *Server) *string { return &s.Registration }),
		Doc: "Whether users can register: with any e-mail address (open), only with an invitation to an organization (invite), or not at all (closed).",
	},
	{
		Name: "refresh-grace", Value: "DURATION", Default: "0s", set: field(grace, func(s *Server) *time.Duration { return &s.RefreshGrace }),
		Doc: "How long after a refresh of a session a repetition returns the same tokens and the previous access token works, at most 5m. With 0, a repetition ends the session. OAuth clients always have 30s.",
	},
	{
		Name: "public-url", Value: "URL", set: field(site, func(s *Server) *string { return &s.PublicURL }),
		Doc: "The URL of your application. Links in e-mails point to URL/verify, URL/reset and URL/confirm-email with #token= at the end, and to URL/notifications/ID. Without it, notifications and new addresses link to the console, and other e-mails contain only the token.",
	},
	{
		Name: "api-url", Value: "URL", set: field(site, func(s *Server) *string { return &s.APIURL }),
		Doc: "The public URL of the cluster. It turns on OAuth for hosted MCP clients, and is the base of links to unsubscribe. For these links, the default is public-url, which must then forward /v1/notifications/unsubscribe to the nodes, or else the address of the leader.",
	},
	{
		Name: "webauthn-origins", Value: "ORIGIN,...", set: field(list(origin(isAppOrigin)), func(s *Server) *[]string { return &s.KeyOrigins }),
		Doc: "Sites where users can use security keys and passkeys, such as https://app.example.org (default: the site of public-url). Write an Android app as android:apk-key-hash:HASH, with the SHA-256 of its signing certificate in base64url. Use the same value on all nodes.",
	},
	{
		Name: "webauthn-rp-id", Value: "DOMAIN", set: field(text, func(s *Server) *string { return &s.KeyDomain }),
		Doc: "The domain of security keys and passkeys (the WebAuthn relying party ID): the host of the sites in webauthn-origins or a parent domain. The default is the host of the first site. Changing it invalidates all registered keys.",
	},
	{
		Name: "password-profile", Value: "classic|modern|basic", Default: "classic", set: field(choice("classic", "modern", "basic"), func(s *Server) *string { return &s.PasswordProfile }),
		Doc: "The password policy: twelve characters of all kinds (classic), fifteen characters that are hard to guess (modern), or eight characters and nothing else (basic).",
	},
	{
		Name: "breach-file", Value: "PATH", set: field(text, func(s *Server) *string { return &s.BreachFile }),
		Doc: "Hashes of breached passwords to reject, in the format of Have I Been Pwned: one sorted file of SHA-1 hashes, or a folder of ranges. The node checks the format at startup. By default passwords are not compared with breaches.",
	},
	{
		Name: "breach-fail", Value: "open|closed", Default: "open", set: field(choice("open", "closed"), func(s *Server) *string { return &s.BreachFail }),
		Doc: "Whether new passwords are accepted while breach-file cannot be read.",
	},
	{
		Name: "mail-server", Value: "HOST:PORT", set: field(address, func(s *Server) *string { return &s.MailServer }),
		Doc: "The SMTP server that delivers e-mails to users. Without it, or mail-dir, users cannot verify an address.",
	},
	{
		Name: "mail-tls", Value: "starttls|tls|plain", Default: "starttls", set: field(choice("starttls", "tls", "plain"), func(s *Server) *string { return &s.MailTLS }),
		Doc: "How the connection with mail-server is protected.",
	},
	{
		Name: "mail-ehlo", Value: "HOST", set: field(host, func(s *Server) *string { return &s.MailEHLO }),
		Doc: "The name or IP address in the EHLO command to mail-server. The default is the fully qualified host name, or else the address of the host. Relays that identify senders by domain need a name in yours.",
	},
	{
		Name: "mail-user", Value: "NAME", set: field(text, func(s *Server) *string { return &s.MailUser }),
		Doc: "The user name for mail-server, if it requires authentication.",
	},
	{
		Name: "mail-password-file", Value: "FILE", set: field(text, func(s *Server) *string { return &s.MailPassword.File }),
		Doc: "The file with the password of mail-user.",
	},
	{
		Name: "mail-password", Value: "PASSWORD", Secret: true, set: field(secret, func(s *Server) *string { return &s.MailPassword.Text }),
		Doc: "The password of mail-user, as an alternative to mail-password-file.",
	},
	{
		Name: "mail-oauth-token-file", Value: "FILE", set: field(text, func(s *Server) *string { return &s.MailToken }),
		Doc: "The file with an OAuth 2.0 access token of mail-user, used instead of a password (XOAUTH2). The node reads it for each session, so another program can renew it.",
	},
	{
		Name: "mail-from", Value: "ADDRESS", Default: "weir@localhost", verbatim: isMailbox, set: field(mailbox, func(s *Server) *string { return &s.MailFrom }),
		Doc: "The sender of e-mails, with or without a display name.",
	},
	{
		Name: "mail-dir", Value: "DIR", set: field(text, func(s *Server) *string { return &s.MailDir }),
		Doc: "A directory to write e-mails to instead of sending them, for development and tests.",
	},
	{
		Name: "dev-expose-tokens", Default: "false", set: field(toggle, func(s *Server) *bool { return &s.DevExposeTokens }),
		Doc: "Also return e-mailed tokens in API responses, for tests without e-mail. Anyone who knows an address can then take over its account, so the node rejects this setting with TLS and on addresses that are not loopback.",
	},
}

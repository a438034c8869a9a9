package config

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite deploy/docs/reference/settings.md and the generated files of deploy/helm")

const (
	referencePath = "../../deploy/docs/reference/settings.md"
	updateCommand = "go test ./node/config -run TestReference -update"
)

func TestReferenceIsCurrent(t *testing.T) {
	want := referencePage()
	if *update {
		if err := os.WriteFile(referencePath, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(referencePath); err != nil || string(got) != want {
		t.Errorf("deploy/docs/reference/settings.md is outdated (read error: %v); regenerate it with: %s", err, updateCommand)
	}
}

// The parsers are the source of the section keys, so a key cannot be added or removed without its description.
func TestReferenceDescribesEverySectionKey(t *testing.T) {
	described := map[string]bool{}
	for _, doc := range sectionDocs() {
		described[doc.path] = true
		var names []string
		for _, key := range doc.keys {
			names = append(names, key.name)
		}
		got, want := slices.Sorted(slices.Values(names)), slices.Compact(slices.Sorted(slices.Values(doc.accepted)))
		if !slices.Equal(got, want) {
			t.Errorf("%s: sectionDocs describes %q, but the parser accepts %q", doc.path, got, want)
		}
	}
	for _, s := range settings {
		if s.isSection && !described[s.name] {
			t.Errorf("sectionDocs lacks the section %s", s.name)
		}
	}
}

const referenceIntro = `<!-- Generated from node/config. Do not edit; run: ` + updateCommand + ` -->

# Settings reference

Each setting is a key of the YAML settings file, a flag of ´atoll run´ and ´atoll check´, and an environment variable. A
flag overrides the environment, and the environment overrides the file. ´--config FILE´ or ´ATOLL_CONFIG´ names the file;
the systemd service uses ´/etc/atoll/atoll.yaml´. ´atoll check --print´ shows the effective value and source of each setting.

- An ´ADDR´ is ´host:port´, ´:port´ or ´off´.
- A list (´,...´) is written with commas, by repeating the flag, or as a YAML sequence.
- A ´JSON´ setting is a section with nested keys in the file, and the same as JSON in a flag or variable.
- A path may begin with ´~/´ or ´$HOME/´. An empty variable is treated as unset.

The column Reload says what a running node applies within ten seconds, or at once on SIGHUP. "yes" is a new value in the
settings file. "contents" is a change inside the named file, but not a new path. "no" needs a restart.

The column Scope says whose a setting is. A node's setting stays at that node. A [cluster setting](../configure/cluster-settings.md) is set
at one node and reaches all, with the files that it names. Below ´local:´ in the file it applies to that node alone: in place of
the cluster's value, or for an access rule in addition to it. A node's settings can also stand
[below ´machines:´](../configure/network.md#one-file-for-several-machines), by the name of its machine.

| YAML key | Flag | Environment variable | Default | Scope | Reload | Meaning |
|---|---|---|---|---|---|---|
`

func referencePage() string {
	var page strings.Builder
	row := func(cells ...string) {
		for _, cell := range cells {
			page.WriteString("| " + strings.ReplaceAll(cell, "|", `\|`) + " ")
		}
		page.WriteString("|\n")
	}
	page.WriteString(referenceIntro)
	for _, s := range settings {
		key, value := code(s.name), "none"
		if s.isSection {
			key = fmt.Sprintf("[%s](#%s)", key, s.name)
		}
		if s.defaultValue != "" {
			value = code(s.defaultValue)
		}
		reload := map[reloadMode]string{reloadNever: "no", reloadValue: "yes", reloadContents: "contents"}[s.reloads()]
		owner := map[scope]string{scopeNode: "node", scopeCluster: "cluster", scopeAccess: "cluster, access"}[s.scope]
		row(key, code(s.usage()), code(variable(s.name)), cmp.Or(markCode(s.defaultHelp), value), owner, reload, markCode(s.help))
	}
	for _, doc := range sectionDocs() {
		level := strings.Repeat("#", 2+strings.Count(doc.path, "."))
		fmt.Fprintf(&page, "\n%s %s\n\n%s\n\n| Key | Default | Meaning |\n|---|---|---|\n", level, doc.path, doc.intro)
		for _, key := range doc.keys {
			row(code(key.name), key.defaultValue, key.help)
		}
	}
	return strings.ReplaceAll(page.String(), "´", "`")
}

// code marks inline code. ´ stands for the backquote, which a raw string cannot contain.
func code(text string) string { return "´" + text + "´" }

func codeList(texts []string) string { return code(strings.Join(texts, "´, ´")) }

// markCode marks the flags, paths, ports and patterns in a help text as inline code.
func markCode(help string) string {
	words := strings.Fields(help)
	for i, word := range words {
		bare := strings.Trim(word, ",;()")
		if strings.HasPrefix(bare, "--") || strings.HasPrefix(bare, ":") || strings.ContainsAny(bare, "/*<") {
			words[i] = strings.Replace(word, bare, code(bare), 1)
		}
	}
	return strings.Join(words, " ")
}

// sectionDoc describes the keys of one section.
type sectionDoc struct {
	path, intro string
	accepted    []string // the keys that its parser accepts
	keys        []keyDoc
}

type keyDoc struct{ name, defaultValue, help string }

// parseEmpty runs a section's parser without values. It returns the defaults, and the keys that the parser looked for.
func parseEmpty[T any](parse func(*section) T) (T, []string) {
	s := &section{errs: new([]error), warnings: new([]string)}
	defaults := parse(s)
	return defaults, s.consumed
}

func sectionDocs() []sectionDoc {
	const (
		required, none, systemCAs = "required", "none", "the system's CAs"
		requireHelp               = "claims that a user must have, each with a value, a list of values, or ´\"*\"´ for any value"
	)
	_, loginKeys := parseEmpty(readLogin)
	_, tokenKeys := parseEmpty(readTokens)
	ldap, ldapKeys := parseEmpty(readDirectory)
	oidc, oidcKeys := parseEmpty(readOpenID)
	_, ruleKeys := parseEmpty(readRule)
	_, regionsKeys := parseEmpty(readBindings)
	_, bindingKeys := parseEmpty(func(s *section) []string { return append(readPatterns(s), readRegions(s)...) })
	_, telephoneKeys := parseEmpty(readTelephone)
	_, trunkKeys := parseEmpty(func(s *section) Trunk { return readTrunk(s, "en") })
	return []sectionDoc{
		{"login", "At least one login method is required. Changes to the accounts file and to key, secret and CA files apply without a\n" +
			"restart. [login.md](../configure/login.md) has examples.", loginKeys, []keyDoc{
			{"accounts", none, "accounts file, managed with ´atoll user´"},
			{"tokens", none, "one JWT issuer or a list of them: [login.tokens](#logintokens)"},
			{"directory", none, "one LDAP directory: [login.directory](#logindirectory)"},
			{"openid", none, "one OpenID Connect provider or a list of them: [login.openid](#loginopenid)"},
			{"rooms", "users may do everything, guests nothing", "one rule or a list of rules: [login.rooms](#loginrooms)"},
			{"dormant-after", code("90d"), "time without a login after which a user's links pause, or ´off´; " +
				"not for accounts, or a directory that is rechecked"},
		}},
		{"login.tokens", "Each issuer needs exactly one of ´secret-file´, ´key-file´, ´keys´ and ´key-files´.", tokenKeys, []keyDoc{
			{"issuer", required, "accepted values of the claim ´iss´, or ´\"*\"´ for any"},
			{"audience", "not checked", "accepted values of the claim ´aud´"},
			{"secret-file", none, "file with the shared secret (HS256, HS384, HS512)"},
			{"key-file", none, "file with public keys: PEM, a certificate or a JWK set"},
			{"keys", none, "URL of a JWK set (JWKS)"},
			{"key-files", none, "base URL of a key server in Jitsi's layout, ´URL/sha256(kid).pem´"},
			{"ca-file", systemCAs, "CA certificates of the key server"},
			{"check-sub", code("false"), "require the claim ´sub´ to name the tenant or domain for every room"},
			{"without-room", code("false"), "accept tokens without a claim ´room´, for all rooms"},
			{"tenant", "the claim ´sub´", "tenant that all tokens of the issuer are limited to; not together with ´check-sub´"},
			{"require", none, requireHelp},
		}},
		{"login.directory", "´{name}´ is replaced by the login name, and ´{dn}´ by the user's DN.", ldapKeys, []keyDoc{
			{"servers", required, "´ldap://´ or ´ldaps://´ URLs, in failover order"},
			{"start-tls", code(fmt.Sprint(ldap.StartTLS)), "use StartTLS with ´ldap://´; can be turned off only for a server on this machine"},
			{"ca-file", systemCAs, "CA certificates of the servers, or a server's own certificate to pin it"},
			{"base", required, "search base for users"},
			{"filter", code(ldap.Filter), "filter that finds a user, who must match it to log in"},
			{"bind", "anonymous", "service account that searches, or a template with ´{name}´ with which users bind themselves"},
			{"password-file", none, "file with the service account's password"},
			{"group-base", "the value of ´base´", "search base for groups; groups outside it are ignored"},
			{"group-filter", code(ldap.GroupFilter), "filter that finds a user's groups"},
			{"name", code(ldap.Name), "attribute with the display name"},
			{"mail", code(ldap.Mail), "attribute with the email address"},
			{"recheck", code(Period(ldap.Recheck).String()), "time within which changes of users apply, or ´off´"},
			{"entry-id", codeList(ldap.EntryID), "attributes that tell a new user from an earlier namesake, or ´off´"},
		}},
		{"login.openid", "The redirect URI to register at the provider ends with ´/api/v1/login/<name>/callback´.", oidcKeys, []keyDoc{
			{"name", required, "name that users see; in URLs it is in lower case, with hyphens between words"},
			{"issuer", required, "issuer URL of the provider"},
			{"former-issuer", none, "earlier issuer URLs of the same provider, whose users keep their rooms"},
			{"client-id", required, "client ID at the provider"},
			{"client-secret-file", "a public client", "file with the client secret"},
			{"scopes", codeList(oidc.Scopes), "scopes to request; ´openid´ is always added"},
			{"groups-claim", code(oidc.GroupsClaim), "claim with the user's groups; dots descend into objects"},
			{"require", none, requireHelp},
			{"ca-file", systemCAs, "CA certificates of the provider"},
			{"callback", "derived from the request", "full redirect URI, for a reverse proxy that forwards paths unchanged"},
		}},
		{"login.rooms", "The first rule that matches a room applies. Each right is a list of ´everybody´, ´users´ and group names.", ruleKeys, []keyDoc{
			{"name", "every room", "rooms as ´room´ or ´tenant/room´, with ´*´ as a wildcard"},
			{"open", "as ´enter´, but ´users´ if that has ´everybody´", "who may enter an empty room; they may also enter an occupied one"},
			{"moderate", code("users"), "who is a moderator; with ´everybody´, the first participant is"},
			{"enter", code("users"), "who may enter an occupied room"},
			{"record", "the moderators", "who may start a recording or a live stream, moderator or not"},
			{"telephone", code("true"), "´false´ keeps telephone callers out, and the rooms have no PIN"},
		}},
		{"regions", "A node with this section also needs ´region´. [regions.md](../configure/regions.md) has examples.", regionsKeys, []keyDoc{
			{"rooms", required, "one rule or a list of rules: [regions.rooms](#regionsrooms)"},
		}},
		{"regions.rooms", "The first rule that matches a room applies. Each rule needs either ´name´ or ´tenant´.", bindingKeys, []keyDoc{
			{"name", none, "rooms as ´room´ or ´tenant/room´, with ´*´ as a wildcard"},
			{"tenant", none, "tenants whose rooms the rule matches, with ´*´ as a wildcard"},
			{"region", required, "regions whose nodes may host these rooms"},
		}},
		{"telephone", "Dial-in is off without a trunk. [telephone.md](../configure/telephone.md) has examples.", telephoneKeys, []keyDoc{
			{"numbers", none, "the numbers that people are shown: one or a list for each country, such as ´DE: \"+49 30 1234567\"´"},
			{"language", code("en"), "language of the spoken prompts"},
			{"trunks", none, "one trunk or a list of them: [telephone.trunks](#telephonetrunks)"},
		}},
		{"telephone.trunks", "Each trunk needs ´networks´, an ´account´, or both.", trunkKeys, []keyDoc{
			{"name", required, "name in logs, metrics and findings"},
			{"networks", "the addresses of ´server´", "further addresses and networks from which the trunk sends SIP and audio"},
			{"account", none, "SIP address that one node registers, as ´USER@DOMAIN´"},
			{"password-file", "required with ´account´", "file with the account's password"},
			{"auth-user", "the account's user", "user name for authentication"},
			{"server", "the account's domain", "registrar or outbound proxy, as ´host´ or ´host:port´; without a port, SRV records apply"},
			{"transport", code("udp"), "´udp´, ´tcp´ or ´tls´, for the registration"},
			{"ca-file", systemCAs, "CA certificates of the server"},
			{"require-srtp", code("false"), "refuse calls whose audio would not be encrypted"},
			{"language", "that of the section", "language of the spoken prompts"},
		}},
		{"client", "Any other key is copied into ´config.js´; see [branding.md](../configure/branding.md). The node sets the following keys itself and\n" +
			"refuses them here: " + codeList(reservedClientKeys) + ".\n" +
			"Of ´bridgeChannel´, only [´preferSctp´](../operate/nodes.md#bridge-channel-over-sctp) can be set.", brandingKeys, []keyDoc{
			{"title", "the page's own", fmt.Sprintf("title of the page, at most %d characters", maxTitleRunes)},
			{"logo", "the page's own", fmt.Sprintf("path of %s, at most %d KB", wantImage, maxImageBytes>>10)},
			{"backgrounds", none, fmt.Sprintf("paths of up to %d [background images](../configure/branding.md#background-images) in JPEG, PNG or WebP, each at most %d KB and %d pixels wide and high", maxBackgrounds, maxImageBytes>>10, maxBackgroundSide)},
			{"colours", "the page's own", "´accent´ and ´background´, each as ´'#rrggbb'´"},
			{"colors", "", "another spelling of ´colours´"},
			{"imprint", none, "URL of the imprint"},
			{"privacy", none, "URL of the privacy policy"},
			{"languages", none, fmt.Sprintf("path of a catalogue for each language tag, at most %d of %d KB each", maxCatalogues, maxCatalogueBytes>>10)},
		}},
	}
}

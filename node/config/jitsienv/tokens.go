package jitsienv

import (
	"cmp"
	"strings"
)

// convertTokens writes login.tokens, and reports whether it could. Jitsi's hybrid method has no key server.
func (c *converter) convertTokens(keyServer bool) bool {
	if !c.resolved("JWT_APP_ID", "JWT_APP_SECRET", "JWT_ACCEPTED_ISSUERS", "JWT_ACCEPTED_AUDIENCES", "JWT_ASAP_KEYSERVER", "JWT_SIGN_TYPE", "JWT_ENABLE_DOMAIN_VERIFICATION") {
		return false
	}
	var tokens section
	issuerFrom := "JWT_ACCEPTED_ISSUERS" // replaces the app ID; it does not add to it
	if c.value(issuerFrom) == "" {
		issuerFrom = "JWT_APP_ID"
	}
	issuers, audiences := items(c.value(issuerFrom)), items(c.value("JWT_ACCEPTED_AUDIENCES"))
	switch {
	case len(issuers) == 0 || issuerFrom == "JWT_APP_ID" && len(issuers) > 1:
		c.block(issuerFrom, "want the issuer of the tokens")
		return false
	case len(audiences) == 0 && c.value("JWT_ACCEPTED_AUDIENCES") != "":
		c.block("JWT_ACCEPTED_AUDIENCES", "it names no audience")
		return false
	}
	tokens.set("issuer", issuers)
	if len(audiences) > 0 {
		tokens.set("audience", audiences)
	}
	if keyServer && c.value("JWT_ASAP_KEYSERVER") != "" {
		if !c.convertKeyServer(&tokens) {
			return false
		}
	} else if !c.convertSecret(&tokens) {
		return false
	}
	note := ""
	if enabled(c.value("JWT_ENABLE_DOMAIN_VERIFICATION")) {
		tokens.set("check-sub", true)
		if !strings.EqualFold(cmp.Or(c.value("XMPP_DOMAIN"), "meet.jitsi"), c.domain) {
			note = "the claim sub now has to name domain in place of XMPP_DOMAIN"
		}
	}
	c.settings.set("login.tokens", tokens)
	c.mapped("JWT_ENABLE_DOMAIN_VERIFICATION", "login.tokens.check-sub", note)
	c.mapped(issuerFrom, "login.tokens.issuer", "")
	c.unneeded("JWT_APP_ID", "JWT_ACCEPTED_ISSUERS replaces it")
	c.mapped("JWT_ACCEPTED_AUDIENCES", "login.tokens.audience", "")
	c.unneeded("JWT_SIGN_TYPE", "the algorithm follows from the key")
	c.unsupported("JWT_ACCEPTED_ALLOWNER_ISSUERS", "a token's claims and login.rooms say who moderates")
	return true
}

func (c *converter) convertKeyServer(tokens *section) bool {
	const name = "JWT_ASAP_KEYSERVER"
	if err := c.validate("login", toJSON(map[string]any{"tokens": map[string]string{"issuer": "app", "key-files": c.value(name)}})); err != nil {
		c.block(name, err.Error())
		return false
	}
	tokens.set("key-files", c.value(name))
	c.mapped(name, "login.tokens.key-files", "")
	c.unneeded("JWT_APP_SECRET", "Jitsi ignores it when there is a key server")
	return true
}

func (c *converter) convertSecret(tokens *section) bool {
	const name = "JWT_APP_SECRET"
	secret, note := c.value(name), ""
	switch {
	case !enabled(secret): // as in the template
		c.block(name, "want the secret of the tokens, or JWT_ASAP_KEYSERVER")
		return false
	case strings.Contains(secret, "-----BEGIN") || !strings.HasPrefix(cmp.Or(c.value("JWT_SIGN_TYPE"), "HS256"), "HS"):
		c.block(name, "it is a public key, with which anyone could sign if it were the secret; put it into login.tokens.key-file")
		return false
	case secret == "notused":
		c.block(name, "it is the public word that Element signs with")
		return false
	case secret == "my_jitsi_app_secret":
		note = "this is the secret of Jitsi's example, so anyone can forge tokens: change it"
	case strings.Contains(secret, `\`):
		note = "Prosody read its backslashes as Lua escapes; a node does not"
	}
	file, ok := c.secretFile(name, "token-secret")
	if ok {
		c.files = append(c.files, file)
		tokens.set("secret-file", file.Path)
		c.mapped(name, "login.tokens.secret-file", note)
	}
	return ok
}

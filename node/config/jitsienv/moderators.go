package jitsienv

import "github.com/atoll-mesh/atoll/node/policy/rights"

const (
	autoOwner    = "ENABLE_AUTO_OWNER"
	noHostOwners = "WAIT_FOR_HOST_DISABLE_AUTO_OWNERS"
	moderateKey  = "login.rooms.moderate"
)

// convertModerators writes who moderates on a server with login, and says so. Jicofo makes every user an owner if it
// checks logins, and otherwise the first participant. The module muc_wait_for_host makes every user an owner too.
func (c *converter) convertModerators(tokens bool) string {
	firstOwns, hostsOwn := !c.mayBeOff(autoOwner), !c.mayBeOn(noHostOwners)
	usersOwn := !c.mayBeOff("JICOFO_ENABLE_AUTH") || hostsOwn && c.usesModule("muc_wait_for_host")
	c.mapped(autoOwner, moderateKey, "")
	c.mapped(noHostOwners, moderateKey, "")
	switch {
	// With tokens, either switch points to a module for the claim, which may be loaded outside this file.
	case tokens && (!firstOwns || !hostsOwn || c.usesModule("token_affiliation") || c.mayBeOn("JWT_ACCEPTED_ALLOWNER_ISSUERS")):
		c.settings.set(moderateKey, []string{})
		return "Only tokens that claim it moderate."
	case usersOwn:
		return "Every user moderates."
	case firstOwns && !c.mayBeOn("JICOFO_ENABLE_AUTH"):
		c.settings.set(moderateKey, rights.Everybody)
		return "The first participant moderates."
	}
	c.settings.set(moderateKey, []string{})
	return "NOBODY moderates until " + moderateKey + " names a group."
}

// convertOpenServer converts a server without login, and says whom it admits.
func (c *converter) convertOpenServer() string {
	const access = "Anyone who knows the address may open rooms, as on the Jitsi server."
	c.dismissLogin("Jitsi required no login, because ENABLE_AUTH is off")
	if !c.mayBeOff(autoOwner) || c.usesModule("muc_allowners") {
		c.unneeded(autoOwner, "the first participant moderates")
		return access
	}
	c.settings.set("login.accounts", c.Accounts)
	c.settings.set("login.rooms.open", rights.Everybody)
	c.settings.set("login.rooms.enter", rights.Everybody)
	c.mapped(autoOwner, "login.rooms", "guests do not moderate")
	return access + " Only users with an account moderate (create them with `atoll user add`)."
}

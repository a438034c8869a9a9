package jitsienv

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// convertLogin writes the login section and says whom it admits.
func (c *converter) convertLogin() (access string) {
	// Prosody checks logins. Jicofo, whose switch defaults to Prosody's, lets only users open rooms.
	prosody, jicofo := c.requiresLogin("ENABLE_AUTH"), c.requiresLogin("JICOFO_ENABLE_AUTH")
	locked := c.findRestrictions(prosody)
	if !prosody && !jicofo && !locked {
		return c.convertOpenServer()
	}
	var who string
	tokens := false
	if prosody {
		who, tokens = c.convertMethod()
	}
	if who == "" {
		c.settings.set("login.accounts", c.Accounts)
		who = "users with an account (create them with `atoll user add`)"
	}
	guests := prosody && c.admitsGuests(tokens)
	moderators := c.convertModerators(tokens)
	switch {
	case locked:
		c.settings.set("login.rooms.open", []string{})
		c.settings.set("login.rooms.enter", []string{})
		access = "NOBODY may open or enter rooms. Check the restrictions that could not be converted, then edit the login section."
	case guests:
		c.settings.set("login.rooms.enter", rights.Everybody)
		access = "Only " + who + " may open rooms. Guests may enter a room once it is open. " + moderators
	default:
		access = "Only " + who + " may open and enter rooms. " + moderators
	}
	if prosody {
		c.mapped("ENABLE_AUTH", "login", switchNote(c.value("ENABLE_AUTH")))
	}
	if jicofo {
		c.mapped("JICOFO_ENABLE_AUTH", "login", switchNote(c.value("JICOFO_ENABLE_AUTH")))
	} else if prosody {
		c.unsupported("JICOFO_ENABLE_AUTH", "guests cannot open rooms unless login.rooms has open: everybody")
	}
	c.dismissLogin("the login in the settings does not use it")
	return access
}

// requiresLogin reads a switch for login as on if its value is in doubt.
func (c *converter) requiresLogin(name string) bool {
	v := c.variables[name]
	if !enabled(v.value) && v.doubt != certain {
		c.block(name, unsetReference+", so it is taken as on")
		return true
	}
	return enabled(v.value)
}

// convertMethod writes the login method of Prosody, and returns who can use it. That is "" if accounts have to replace it.
func (c *converter) convertMethod() (who string, tokens bool) {
	name := "AUTH_TYPE"
	if c.value("PROSODY_AUTH_TYPE") != "" {
		c.unneeded(name, "PROSODY_AUTH_TYPE replaces it")
		name = "PROSODY_AUTH_TYPE"
	}
	switch kind := cmp.Or(c.value(name), "internal"); kind {
	case "internal":
		c.mapped(name, "login.accounts", "Prosody's accounts are not copied")
	case "jwt", "hybrid_matrix_token":
		if !c.convertTokens(kind == "jwt") {
			c.block(name, "no token is accepted")
			break
		}
		if kind != "jwt" {
			c.block(name, "tokens work, but Matrix users cannot log in")
		}
		c.mapped(name, "login.tokens", "")
		return "holders of a token", true
	case "ldap":
		if !c.convertDirectory() {
			c.block(name, "nobody can log in through LDAP")
			break
		}
		c.mapped(name, "login.directory", "users can log in only over HTTPS")
		return "users of the LDAP directory", false
	case "matrix":
		c.block(name, "Matrix users cannot log in")
	default:
		c.block(name, "unknown login method; want internal, jwt or ldap")
	}
	return "", false
}

// admitsGuests reports whether Prosody clearly let people in who had not logged in.
func (c *converter) admitsGuests(tokens bool) (guests bool) {
	switches := map[string]string{"ENABLE_GUESTS": ""}
	if tokens { // whether these guests could open rooms depends on Jicofo and on modules
		switches["JWT_ALLOW_EMPTY"] = "guests wait for a host; add open: everybody to let them open rooms"
	}
	for name, note := range switches {
		switch v := c.variables[name]; {
		case !enabled(v.value):
			c.mapped(name, "login.rooms", "guests stay out by default")
		case !clearlyEnabled(v.value) || v.doubt == unresolved:
			c.block(name, "Jitsi reads this value as on, which may not be meant; guests stay out until login.rooms has enter: everybody")
		case name == "ENABLE_GUESTS" && !c.guestsAreAnonymous():
			c.block("PROSODY_GUEST_AUTH_TYPE", "guests had a login of their own, so they stay out")
			c.block(name, "see PROSODY_GUEST_AUTH_TYPE")
		default:
			c.mapped(name, "login.rooms", note)
			guests = true
		}
	}
	return guests
}

func (c *converter) guestsAreAnonymous() bool {
	v := c.variables["PROSODY_GUEST_AUTH_TYPE"]
	return v.doubt != unresolved && slices.Contains([]string{"", "jitsi-anonymous", "anonymous"}, v.value)
}

// dismissLogin records the login variables that have not been used.
func (c *converter) dismissLogin(note string) {
	for _, name := range []string{"ENABLE_AUTH", "ENABLE_GUESTS", "AUTH_TYPE", "PROSODY_AUTH_TYPE", "PROSODY_GUEST_AUTH_TYPE", "JICOFO_ENABLE_AUTH", "JICOFO_AUTH_TYPE"} {
		c.unneeded(name, note)
	}
	for _, prefix := range []string{"JWT_", "LDAP_", "MATRIX_"} {
		c.unneededBelow(prefix, note)
	}
}

// resolved blocks each of the variables whose value lacks a part, and reports whether there is none.
func (c *converter) resolved(names ...string) bool {
	ok := true
	for _, name := range names {
		if c.variables[name].doubt == unresolved {
			c.block(name, unsetReference+"; set that, or put the value in single quotes if the $ is part of it")
			ok = false
		}
	}
	return ok
}

// secretFile returns a file from which a node reads exactly the variable's value.
func (c *converter) secretFile(name, file string) (File, bool) {
	secret := c.value(name)
	for _, text := range []string{secret + "\n", `"` + secret + "\"\n"} { // a node strips one pair of quotes
		if read, err := textfile.Text([]byte(text)); err == nil && textfile.Value(read) == secret {
			return File{Path: filepath.Join(c.Folder, file), Contents: []byte(text)}, true
		}
	}
	c.block(name, "a node cannot use a secret that begins or ends with a space, or has control characters")
	return File{}, false
}

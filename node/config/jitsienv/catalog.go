package jitsienv

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// catalog explains the variables that no setting is made from. The first pattern that matches applies.
var catalog = []struct {
	patterns string
	outcome  Outcome
	note     string
}{
	{"CONFIG", Unsupported, "the folder is not read: its accounts, certificates and custom files stay behind"},
	{"JIGASI_*_PASSWORD JIBRI_*_PASSWORD", Unsupported, "Jigasi and Jibri cannot connect to a node"},
	{"DIALIN_* CONFCODE_URL", Unneeded, "a node serves the numbers and PINs of the telephone section"},
	{"DIALOUT_*", Unsupported, "there is no dial-out"},
	{"JIGASI_TRANSCRIBER_* ENABLE_TRANSCRIPTIONS", Unsupported, "name a speech server in speech-url"},
	{"JIGASI_* ENABLE_JAAS_COMPONENTS", Unsupported, "name the SIP account as a trunk in the telephone section"},
	{"ENABLE_LIVESTREAMING", Unsupported, "install ffmpeg, and set ffmpeg and stream-hosts"},
	{"JIBRI_FINALIZE_RECORDING_SCRIPT_PATH JIBRI_WEBHOOK_SUBSCRIBERS", Unsupported, "use the webhook recording.stored"},
	{"JIBRI_RECORDING_DIR", Unsupported, "the folder is inside Jibri's container; name another in recordings"},
	{"DROPBOX_*", Unsupported, "recordings go to a folder or to S3"},
	{"JIBRI_RECORDING_* ENABLE_*RECORDING* ENABLE_LIVESTREAMING*", Unsupported, ""},
	{"JIBRI_*", Unneeded, "a node records without Jibri"},
	{"ENABLE_AUDIO_TRANSLATION TRANSLATION_*", Unsupported, "there is no automatic translation"},
	{"ETHERPAD_* WHITEBOARD_*", Unsupported, "there are no shared documents and no whiteboard"},
	{"ENABLE_VISITORS VISITORS_*", Unsupported, "there are no visitors"},
	{"ENABLE_P2P P2P_*", Unsupported, "media always goes through a node"},
	{"TOKEN_AUTH_URL", Unsupported, "use login.openid in place of an adapter"},
	{"CSP_HEADER CORS_*", Unsupported, "a node sets these headers itself, and other sites need its permission"},
	{"WAIT_FOR_HOST_*", Unsupported, "login.rooms says who moderates; without login, the first participant does"},
	{"*BRANDING_*", Unsupported, "the client section has the title, logo and colours"},
	{"*_AUTH_PASSWORD *_AUTH_USER JICOFO_COMPONENT_SECRET *_BREWERY_MUC", Unneeded, "a node has no separate components"},
	{"XMPP_*DOMAIN XMPP_SERVER XMPP_PORT XMPP_BOSH_URL_BASE ENABLE_AUTH_DOMAIN", Unneeded, "the XMPP names follow from domain"},
	{"TURN_* TURNS_* STUN_* JVB_STUN_SERVERS JVB_DISABLE_STUN", Unneeded, "a node is its own STUN and TURN server"},
	{"ENABLE_OCTO JVB_OCTO_*", Unneeded, "nodes form a cluster through join"},
	{"TZ RESTART_POLICY JITSI_IMAGE_* COMPOSE_* *_MAX_MEMORY NGINX_* JVB_COLIBRI_PORT JICOFO_REST_PORT", Unneeded, "it configures the containers"},
	{"JICOFO_* JVB_* PROSODY_* XMPP_* RTCSTATS_*", Unsupported, ""},
}

// alwaysOn are switches for what a node always does.
var alwaysOn = []string{
	"ENABLE_LOBBY", "ENABLE_BREAKOUT_ROOMS", "ENABLE_AV_MODERATION", "ENABLE_END_CONFERENCE", "ENABLE_XMPP_WEBSOCKET", "ENABLE_SUBDOMAINS",
	"ENABLE_SIMULCAST", "ENABLE_TCC", "ENABLE_IPV6", "ENABLE_HTTP_REDIRECT", "ENABLE_MODERATOR_CHECKS",
}

// variableName matches names as people write them, and not the rest of a secret that was wrapped onto a line of its own.
var variableName = regexp.MustCompile(`^([A-Z][A-Z0-9]*(_+[A-Z0-9]+)+|[a-z][a-z0-9]*(_+[a-z0-9]+)+|[A-Z][A-Z0-9]{0,11})$`)

// classify returns the entry of a variable that the conversion has not used.
func classify(name string, v variable) Entry {
	switch upper := strings.ToUpper(name); {
	case name != upper && variableName.MatchString(upper) && isJitsiVariable(upper):
		return Entry{Name: name, Note: "Jitsi ignores it, because its names are in upper case"}
	case !variableName.MatchString(name):
		return Entry{Name: fmt.Sprintf("line %d", v.line), Note: "not a variable of docker-jitsi-meet"}
	case v.value == "":
		return Entry{Name: name, Outcome: Unneeded, Note: "it is empty"}
	case slices.Contains(alwaysOn, name) && enabled(v.value):
		return Entry{Name: name, Outcome: Unneeded, Note: "always on"}
	case slices.Contains(alwaysOn, name):
		return Entry{Name: name, Note: "it cannot be turned off"}
	}
	for _, row := range catalog {
		switch {
		case !matches(row.patterns, name):
		case strings.HasPrefix(name, "ENABLE_") && !enabled(v.value):
			return Entry{Name: name, Outcome: Unneeded, Note: "it is off"}
		default:
			return Entry{Name: name, Outcome: row.outcome, Note: row.note}
		}
	}
	return Entry{Name: name}
}

// matches reports whether a name matches one of the space-separated patterns.
func matches(patterns, name string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		ok, _ := path.Match(pattern, name) // the patterns are valid
		return ok
	})
}

// isJitsiVariable tells the file of docker-jitsi-meet from other .env files.
func isJitsiVariable(name string) bool {
	return matches("HTTP_PORT HTTPS_PORT PUBLIC_URL ENABLE_AUTH ENABLE_GUESTS AUTH_TYPE ENABLE_LETSENCRYPT MAX_PARTICIPANTS JWT_APP_* "+
		"JITSI_* JICOFO_* JVB_* JIBRI_* JIGASI_* PROSODY_* XMPP_*", name)
}

// unneededBelow records all remaining variables with a prefix.
func (c *converter) unneededBelow(prefix, note string) {
	for name := range c.variables {
		if strings.HasPrefix(name, prefix) && variableName.MatchString(name) {
			c.unneeded(name, note)
		}
	}
}

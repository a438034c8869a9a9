package jitsienv

import (
	"encoding/json"
	"strconv"
	"strings"
)

// clientKeys are the variables that become keys of config.js.
var clientKeys = []struct {
	name, key string
	read      func(string) (any, bool)
}{
	{"START_WITH_AUDIO_MUTED", "startWithAudioMuted", asSwitch},
	{"START_WITH_VIDEO_MUTED", "startWithVideoMuted", asSwitch},
	{"START_AUDIO_MUTED", "startAudioMuted", asNumber},
	{"START_VIDEO_MUTED", "startVideoMuted", asNumber},
	{"START_AUDIO_ONLY", "startAudioOnly", asSwitch},
	{"START_SILENT", "startSilent", asSwitch},
	{"RESOLUTION", "resolution", asNumber},
	{"ENABLE_PREJOIN_PAGE", "prejoinConfig.enabled", asSwitch},
	{"ENABLE_STEREO", "audioQuality.stereo", asSwitch},
	{"AUDIO_QUALITY_OPUS_BITRATE", "audioQuality.opusMaxAverageBitrate", asNumber},
	{"CODEC_ORDER_JVB", "videoQuality.codecPreferenceOrder", asJSONList},
	{"DEFAULT_LANGUAGE", "defaultLanguage", asText},
	{"TOOLBAR_BUTTONS", "toolbarButtons", asList},
	{"ENABLE_REQUIRE_DISPLAY_NAME", "requireDisplayName", asSwitch},
	{"ENABLE_CLOSE_PAGE", "enableClosePage", asSwitch},
	{"DISABLE_AUDIO_LEVELS", "disableAudioLevels", asSwitch},
	{"DISABLE_DEEP_LINKING", "disableDeepLinking", asSwitch},
	{"DISABLE_PROFILE", "disableProfile", asSwitch},
	{"DISABLE_REACTIONS", "disableReactions", asSwitch},
	{"DISABLE_POLLS", "disablePolls", asSwitch},
	{"DISABLE_REMOTE_VIDEO_MENU", "remoteVideoMenu.disabled", asSwitch},
	{"DISABLE_KICKOUT", "remoteVideoMenu.disableKick", asSwitch},
	{"DISABLE_GRANT_MODERATOR", "remoteVideoMenu.disableGrantModerator", asSwitch},
	{"DISABLE_PRIVATE_CHAT", "remoteVideoMenu.disablePrivateChat", asSwitch},
	{"DISABLE_LOCAL_RECORDING", "localRecording.disable", asSwitch},
}

func (c *converter) convertClient() {
	for _, k := range clientKeys {
		text := c.value(k.name)
		if text == "" && strings.HasPrefix(k.name, "DISABLE_") && c.mayBeOn(k.name) {
			c.block(k.name, unsetReference+", so it is taken as on")
			text = "1"
		}
		if text == "" {
			continue
		}
		value, ok := k.read(text)
		if !ok || c.validate("client", toJSON(map[string]any{"value": value})) != nil {
			c.unsupported(k.name, "the value does not fit client."+k.key)
			continue
		}
		note := ""
		if value == true {
			note = switchNote(text)
		}
		c.settings.set("client."+k.key, value)
		c.mapped(k.name, "client."+k.key, note)
	}
}

func asSwitch(text string) (any, bool) { return enabled(text), true }
func asText(text string) (any, bool)   { return text, true }
func asList(text string) (any, bool)   { return items(text), items(text) != nil }

func asNumber(text string) (any, bool) {
	n, err := strconv.Atoi(text)
	return n, err == nil
}

func asJSONList(text string) (any, bool) {
	var list []string
	err := json.Unmarshal([]byte(text), &list)
	return list, err == nil && len(list) > 0
}

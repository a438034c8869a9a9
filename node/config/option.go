package config

import (
	"encoding/json"
	"regexp"
	"strings"
)

// The types of config.js keys, after Jitsi Meet's configType.ts. A key is matched without the sections around it.
var (
	// textOption keeps its value even if that is "no", the code of Norwegian. Switches such as hideDisplayName end alike, see switchOption.
	textOption   = regexp.MustCompile(`(?i:language|name|subject|message|text|label|description|tooltip|warning|mode|level|policy|key|secret)$|(^id|I[dD])$`)
	switchOption = regexp.MustCompile(`^((enable|disable|hide|show|require|use|readOnly|obfuscate|externally|transcribeWith)[A-Z0-9]|(p2pT|t)estMode$)`)
	numberOption = regexp.MustCompile(`^(resolution|start(Audio|Video)Muted|ideal|min|max|low|standard|high|short|medium|long|limit|timeout|numRequests|tileTime)$` +
		`|^(min|max|numberOf)[A-Z]|(LastN|Interval|Timeout|Threshold|Bitrate|Limit|Percentage|Alpha|Digits)$`)
	decimal = regexp.MustCompile(`^-?(0|[1-9]\d*)(\.\d+)?$`)
)

// typedOption converts a value for config.js to the type that its key has there. YAML 1.2 reads no and off as strings,
// templates quote everything, and in JavaScript every such string is truthy. Strings in lists stay strings.
func typedOption(key string, value any) any {
	switch value := value.(type) {
	case map[string]any:
		for inner := range value {
			value[inner] = typedOption(inner, value[inner])
		}
	case []any:
		for _, element := range value {
			if section, ok := element.(map[string]any); ok {
				typedOption(key, section)
			}
		}
	case string:
		return typedText(key, value)
	}
	return value
}

func typedText(key, text string) any {
	isSwitch := switchOption.MatchString(key)
	if textOption.MatchString(key) && !isSwitch {
		return text
	}
	word := strings.ToLower(strings.TrimSpace(text))
	switch {
	case word == "true", word == "yes", word == "on":
		return true
	case word == "false", word == "no", word == "off":
		return false
	case numberOption.MatchString(key) && decimal.MatchString(word), word == "0", word == "1" && isSwitch:
		return json.Number(word)
	}
	return text
}

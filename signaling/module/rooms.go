package module

import (
	"fmt"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// roomsSetting returns a setting that lists rooms.
func roomsSetting(name, help string) Setting {
	return Setting{
		Name: name, Placeholder: "ROOMS", Help: help + ", separated by commas; * is a wildcard, as in clinic/*", List: true,
		Parse: func(value string) (string, error) {
			if strings.TrimSpace(value) == "" {
				return "", nil
			}
			var patterns []string
			for typed := range strings.SplitSeq(value, ",") {
				pattern := mapper.Pattern(typed)
				if pattern == "" || strings.Count(pattern, "/") > 1 {
					return "", fmt.Errorf("%q is not a room name such as standup, board-* or clinic/*", typed)
				}
				patterns = append(patterns, pattern)
			}
			return strings.Join(patterns, ","), nil
		},
	}
}

// isListed reports whether a setting of [roomsSetting] lists the room.
func (r Room) isListed(s Setting) bool {
	patterns := r.Settings.Get(s)
	if patterns == "" {
		return false
	}
	local, _, _ := strings.Cut(r.JID, "@")
	tenant, name := mapper.Split(local)
	if tenant != "" {
		name = tenant + "/" + name
	}
	return slices.ContainsFunc(strings.Split(patterns, ","), func(pattern string) bool { return mapper.Matches(pattern, name) })
}

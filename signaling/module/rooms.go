package module

import (
	"fmt"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// RoomsSetting returns a setting that lists rooms.
func RoomsSetting(name, help string) Setting {
	return Setting{
		Name: name, Placeholder: "ROOMS", Help: help + ", separated by commas; * is a wildcard, as in clinic/*", List: true,
		Parse: parseRooms, Stricter: func(a, b string) string { return a + "," + b },
	}
}

func parseRooms(value string) (string, error) {
	if strings.TrimSpace(value) == "" || MeansOff(value) {
		return "", nil
	}
	names := strings.Split(value, ",")
	if err := CheckRoomNames(names); err != nil {
		return "", err
	}
	var patterns []string
	for _, typed := range names {
		pattern := mapper.Pattern(typed)
		if pattern == "" || strings.Count(pattern, "/") > 1 || strings.Contains(typed, "://") {
			return "", fmt.Errorf("%q is not a room name such as standup, board-* or clinic/*", typed)
		}
		if strings.HasSuffix(typed, "/") && !strings.ContainsAny(pattern, "/*") {
			return "", fmt.Errorf("%q would be one room; want %q for the rooms of a tenant, or no slash at the end", typed, typed+"*")
		}
		for _, one := range append([]string{pattern}, mapper.Aliases(typed)...) {
			if MeansAll(one) || MeansOff(one) {
				one = "/" + one // the printed value must mean the same
			}
			if !slices.Contains(patterns, one) {
				patterns = append(patterns, one)
			}
		}
	}
	return strings.Join(patterns, ","), nil
}

// CheckRoomNames refuses a list with a name that seems to mean every room. Among other names, 1 is a room's number.
func CheckRoomNames(names []string) error {
	for _, name := range names {
		name = strings.TrimSpace(name)
		if MeansAll(name) && (len(names) == 1 || len(name) > 1) {
			return fmt.Errorf(`%q would be read as a name; want "*" for all, or %q if that is the name`, name, "/"+name)
		}
	}
	return nil
}

// MeansAll reports whether an operator would write a word to turn something on for all.
func MeansAll(word string) bool {
	switch strings.ToLower(strings.TrimSpace(word)) {
	case "true", "yes", "y", "on", "1", "enable", "enabled", "always", "required",
		"all", "any", "every", "everybody", "everyone", "everything", "everywhere", "anybody", "anyone", ".*", ".+", "^.*$":
		return true
	}
	return false
}

// MeansOff reports whether an operator would write a word to turn something off.
func MeansOff(word string) bool {
	switch strings.ToLower(strings.TrimSpace(word)) {
	case "false", "no", "off", "0", "disable", "disabled", "never", "none":
		return true
	}
	return false
}

// IsListed reports whether a setting of [RoomsSetting] lists the room, with or without its invisible characters.
func (r Room) IsListed(s Setting) bool {
	patterns := r.Settings.Get(s)
	if patterns == "" {
		return false
	}
	local, _, _ := strings.Cut(r.JID, "@")
	path := mapper.Path(mapper.Split(local))
	all := strings.Split(patterns, ",")
	for i, pattern := range all {
		all[i] = strings.TrimPrefix(pattern, "/")
	}
	return mapper.MatchesAny(all, path) || mapper.ResemblesAny(all, path)
}

package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

func TestAPIKeysReachTheClusterAndAreNeverShown(t *testing.T) {
	first, second := strings.Repeat("a", 32), strings.Repeat("b", 64)
	for _, environ := range []string{
		"ATOLL_API_KEYS=" + first + ", " + second,
		"ATOLL_API_KEYS_FILE=" + write(t, "keys", "\ufeff# Moodle\r\n"+first+"\r\n\r\n"+second+" # calendar", 0o600),
	} {
		own, err := load(nil, append([]string{environ}, home...), false)
		if err != nil || len(own.Warnings) > 0 {
			t.Fatal(err, own.Warnings)
		}
		values := own.Source().Values
		path := func(ref string) string { return write(t, "copy", string(values["api-keys-file"].Files[ref]), 0o600) }
		peer, _, err := Resolve(values, portable.Overrides{}, path)
		for _, c := range []Config{own, new(Default()).Inherit(&peer)} {
			if keys := c.StoredRooms.Keys; err != nil || len(keys) != 2 || !keys.Has(first) || !keys.Has(second) || keys.Has("") || keys.Has(first+"a") {
				t.Errorf("%s: %d keys, %v", environ, len(keys), err)
			}
		}
		if shown := fmt.Sprint(Document(values, path), own.StoredRooms, RedactArgs([]string{"atoll", "--api-keys", first})); strings.Contains(shown, first) {
			t.Errorf("a key is shown: %s", shown)
		}
	}
	if _, err := load([]string{"--api-keys", first + "," + first[1:]}, home, false); err == nil || strings.Contains(err.Error(), first[1:]) {
		t.Errorf("a short key: %v", err)
	}
}

func TestANodeOnlyRestrictsWhoStoresRooms(t *testing.T) {
	for _, c := range [][3]string{{"", "", `["everybody"] []`}, {"nobody", "everybody", `[""] []`}, {"Staff, users", "off", `["Staff" "users"] [""]`}, {"", "a", `["everybody"] ["a"]`}} {
		values := func(who string) portable.Values {
			own, err := load(nil, append([]string{"ATOLL_STORE_ROOMS=" + who}, home...), false)
			if err != nil {
				t.Fatal(err)
			}
			return own.Source().Values
		}
		got, _, err := Resolve(values(c[0]), portable.Overrides{Values: values(c[1])}, nil)
		if text := fmt.Sprintf("%q %q", got.StoredRooms.Who, got.StoredRooms.OwnWho); err != nil || text != c[2] {
			t.Errorf("%q: %s, %v", c, text, err)
		}
	}
}

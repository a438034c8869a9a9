package config

import (
	"strings"
	"testing"
)

func TestPreferSCTP(t *testing.T) {
	for value, want := range map[string]bool{"true": true, "'true'": true, "yes": true, "false": false, "'off'": false} {
		c, err := client(t, "client:\n  bridgeChannel:\n    preferSctp: "+value)
		if err != nil || c.Client.PreferSCTP != want {
			t.Errorf("%s: %v, %v", value, c.Client.PreferSCTP, err)
		}
	}
	for _, value := range []string{"true", "{}", "{preferSctp: maybe}", "{preferSCTP: true}", "{preferSctp: true, ignoreDomain: example.org}"} {
		if _, err := client(t, "client:\n  bridgeChannel: "+value); err == nil || !strings.Contains(err.Error(), "bridgeChannel: only preferSctp can be set") {
			t.Errorf("%s: %v", value, err)
		}
	}
}

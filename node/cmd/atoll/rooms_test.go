package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestRoomsCommandsAndBackup(t *testing.T) {
	root := machine(t, map[string]string{unitSettingsFile: "admin: ./admin.sock\n"})
	stop := serveOn(t, root, "--admin", "./admin.sock", "--data", "old")
	run := func(code int, want, args string) string {
		t.Helper()
		got, out := atollOn(t, root, "", strings.Fields(args))
		if out = strings.Join(strings.Fields(out), " "); got != code || !regexp.MustCompile(want).MatchString(out) {
			t.Fatalf("%s: code %d, %q; want %d, %q", args, got, out, code, want)
		}
		return out
	}
	run(0, `guest link http://localhost:\d+/[a-z-]{24} host link \S+#host=host-`, "rooms create")
	run(0, "co-hosts bob, eve access open controls restrict_chat .* expires 2999",
		"rooms create --name Maths --title 7b --owner account:ann --co-hosts Bob,eve --access open --controls restrict-chat --expires 2999-01-01T00:00:00Z")
	run(exitFailure, "^atoll: another room has this name$", "rooms create --name maths")
	run(exitFailure, "title: want one line", "rooms create --title \x1b[2J")
	run(0, `TITLE \w+ maths account:ann open active never 7b$`, "rooms list --owner account:ann")
	run(exitFailure, "owner", "rooms list --owner=")
	changed := run(0, "title 7b .* co-hosts - access open controls - .* expires never", "rooms change maths --co-hosts= --controls= --expires never")
	run(exitUsage, "host", "rooms revoke maths guest")
	revoked := run(0, "stream key", "rooms revoke maths stream")
	if revoked == changed {
		t.Error("the stream key is the same")
	}

	run(0, "name maths", "rooms show 7B")
	first := strings.Fields(run(0, "", "rooms create --title a/b/@c"))
	run(0, first[1], "rooms change A/b/@c --name=")
	run(0, "", "rooms create --title a/b/@c")
	run(exitFailure, "several rooms .*"+first[1], "rooms delete a/b/@c")

	run(0, "saved", "backup saved")
	stop()
	run(0, "restored", "restore saved --data new")
	serveOn(t, root, "--admin", "./admin.sock", "--data", "new")
	run(0, revoked[strings.Index(revoked, "stream key"):], "rooms show maths")
	renewed := run(0, "stream key", "rooms revoke maths all")
	run(exitFailure, "add --force", "rooms rekey")
	run(0, "new keys: 4$", "rooms rekey --force")
	if run(0, "stream key", "rooms show maths") == renewed {
		t.Error("the keys are the same")
	}
	run(0, "deleted", "rooms delete "+regexp.MustCompile(`[0-9a-f]{24}`).FindString(revoked))
	run(exitFailure, "no stored room has the name", "rooms show maths")
}

func TestRoomsStayTextInTheTerminal(t *testing.T) {
	const room = `{"id": "a", "name": "n\u009b2J", "title": "t\u001b[2J\n", "warning": "old\u001b"}`
	at := fakeAdmin(t, map[string]string{"/api/v1/stored-rooms": `{"rooms": [` + room + "]}", "/api/v1/stored-rooms/a": room})
	for prefix, args := range map[string][]string{"n?2J: ": {"list"}, "": {"show", "n"}} {
		code, out, errs := atoll(t, append([]string{"rooms"}, append(args, "--admin", at)...)...)
		if code != 0 || !strings.Contains(out, "n?2J") || !strings.Contains(out, "t?[2J?") || errs != "atoll: warning: "+prefix+"old?\n" {
			t.Errorf("%s: code %d, %q, %q", args, code, out, errs)
		}
	}
}

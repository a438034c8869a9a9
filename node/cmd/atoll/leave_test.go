package main

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func adminWithStatus(t *testing.T, status int) string {
	handler := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }
	server := httptest.NewServer(http.HandlerFunc(handler))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestRemoveWithAndWithoutANode(t *testing.T) {
	root := machine(t, map[string]string{"atoll.yaml": "admin: ./admin.sock\nlogin:\n  accounts: accounts\n"})
	run := func(code int, want, args string, more ...string) {
		t.Helper()
		all := append(strings.Fields(args+" --config atoll.yaml"), more...)
		got, out := atollOn(t, root, "a good password", all)
		if got != code || !regexp.MustCompile("(?s)"+want).MatchString(out) {
			t.Errorf("%s: code %d, %q; want %d, %q", args, got, out, code, want)
		}
	}
	for _, name := range []string{"ann", "bob", "cy", "di", "ed", "flo"} {
		run(0, "", "user add "+name)
	}
	run(0, "only editing", "user remove cy")
	run(exitFailure, "no node answers.*has no account", "user remove cy")
	run(exitFailure, "no node answers", "user remove ann --successor bob")
	run(0, "older release", "user remove di --admin "+adminWithStatus(t, http.StatusNotFound))
	run(exitFailure, "503", "user remove flo --admin "+adminWithStatus(t, http.StatusServiceUnavailable))

	serveOn(t, root, "--admin", "./admin.sock", "--config", "atoll.yaml")
	run(0, `warning: nobody can log in.*co-hosts +bob@example.org\n`, "rooms create --name maths --owner ann",
		"--co-hosts", "Ray, Bob <bob@example.org>")
	run(0, "TITLE\n$", "rooms list --ownerless")
	run(exitFailure, "successor: nobody", "user remove ann --successor rob")
	run(0, "^account:ann is logged out", "user logout Ann")
	run(0, "^removed account:ann.*the operator.*maths", "user remove Ann")
	run(0, `maths +- \(left\)`, "rooms list --ownerless")
	run(0, "pass to account:bob.*maths", "user remove ann --successor bob")
	run(0, "no login of account:rob", "user remove account:Rob")
	run(exitFailure, "user add", "user readmit ann")
	run(0, "^$", "user remove account:ed --file accounts")
	run(0, `^bob\s+$`, "user list")
}

package node

import (
	"context"

	"github.com/atoll-mesh/atoll/node/doctor"
)

// SetLoginPending tells the doctor why the log-in in effect is not that of the settings file, "" when it is.
func (n *Node) SetLoginPending(why string) { n.loginPending.Store(&why) }

func (n *Node) loginFacts(ctx context.Context) []doctor.LoginProbe {
	var all []doctor.LoginProbe
	warn := func(kind, name, problem, remedy string) {
		all = append(all, doctor.LoginProbe{Kind: kind, Server: name, Err: problem, Remedy: remedy, Inconclusive: true})
	}
	if why := n.loginPending.Load(); why != nil && *why != "" {
		warn("settings file", n.cfg.File, "its login is not in effect: "+*why, "correct the file before the node restarts, or restart it if the file is right")
	}
	for _, warning := range n.login.Warnings() {
		warn("section", "login", warning, "correct the settings; `atoll login test` shows what a user gets")
	}
	if err := n.accounts.FileError(); err != nil {
		warn("accounts file", n.login.Accounts(), "changes to it are not in effect: "+err.Error(), "correct the file, or move it away to have the node write it again")
	}
	for _, p := range n.login.Probe(ctx) {
		all = append(all, doctor.LoginProbe(p))
	}
	return all
}

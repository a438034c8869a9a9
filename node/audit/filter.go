package audit

import (
	"fmt"
	"slices"
	"strings"
)

// minSessionPrefix keeps a short name from matching sessions by chance.
const minSessionPrefix = 8

// Filter selects entries. An empty field matches all.
type Filter struct {
	// Actor and Target are a label, a kind, a user's name without its method, an ID, an address, or the beginning of a session's ID. The name of a
	// kind means only that kind, whatever users are called.
	Actor  string `json:"actor,omitempty"`
	Target string `json:"target,omitempty"`
	// Action is an action, or its subject.
	Action  string  `json:"action,omitempty"`
	Outcome Outcome `json:"outcome,omitempty"`
}

// Check refuses a filter that cannot match, since an empty result would look like an answer.
func (f Filter) Check() error {
	switch {
	case len(f.Actor) > maxID, len(f.Target) > maxID:
		return fmt.Errorf("actor, target: want at most %d bytes", maxID)
	case !slices.Contains([]Outcome{"", OK, Refused, Failed}, f.Outcome):
		return fmt.Errorf("outcome: want %s, %s or %s", OK, Refused, Failed)
	case slices.ContainsFunc(Actions(), f.matchesAction):
		return nil
	}
	var subjects []string
	for _, a := range Actions() {
		if subject, _, _ := strings.Cut(string(a), "."); !slices.Contains(subjects, subject) {
			subjects = append(subjects, subject)
		}
	}
	return fmt.Errorf("action: want one such as %s, or one of the groups %s", Kick, strings.Join(subjects, ", "))
}

// Keys returns what a search reads of an entry, the room first. Their order is kept; later releases may append.
func (e Entry) Keys() []string {
	a, t := e.Actor, e.Target
	keys := []string{e.Room, string(e.Action), string(e.Outcome), string(a.Kind), a.ID, a.Session, a.Address, string(t.Kind), t.ID, t.Session}
	if e.Withdraws {
		return append(keys, withdrawalKey)
	}
	return keys
}

// Matcher returns the test of the [Entry.Keys] of a clean entry.
func (f Filter) Matcher() func(keys []string) bool {
	actor, target := strings.ToLower(clean(f.Actor, maxID)), strings.ToLower(clean(f.Target, maxID))
	return func(k []string) bool {
		return len(k) >= 10 && f.matchesAction(Action(k[1])) && (f.Outcome == "" || f.Outcome == Outcome(k[2])) &&
			Party{Kind: Kind(k[3]), ID: k[4], Session: k[5], Address: k[6]}.is(actor) && Party{Kind: Kind(k[7]), ID: k[8], Session: k[9]}.is(target)
	}
}

func (f Filter) matchesAction(a Action) bool {
	subject, _, _ := strings.Cut(string(a), ".")
	return f.Action == "" || strings.EqualFold(f.Action, string(a)) || strings.EqualFold(f.Action, subject)
}

// is takes text in lower case.
func (p Party) is(text string) bool {
	if text == "" {
		return true
	}
	if slices.Contains(kinds, Kind(text)) {
		return p.Kind == Kind(text)
	}
	if strings.EqualFold(text, p.Label()) || text == p.Address {
		return true
	}
	session := strings.ReplaceAll(strings.TrimPrefix(text, string(p.Kind)+":"), "-", "")
	if len(session) >= minSessionPrefix && strings.HasPrefix(p.Session, session) {
		return true
	}
	// A user whose ID at an issuer is "account:ann" must not be found under that label.
	prefix, _, hasPrefix := strings.Cut(text, ":")
	isLabel := hasPrefix && (slices.Contains(kinds, Kind(prefix)) || slices.Contains(methods, prefix))
	return !isLabel && strings.EqualFold(text, p.bareID())
}

var methods = []string{"account", "directory", "openid", "token", "co-host"}

// bareID returns the ID without a user's method and issuer.
func (p Party) bareID() string {
	method, id, _ := strings.Cut(p.ID, ":")
	if p.Kind != User {
		return p.ID
	}
	if _, rest, hasIssuer := strings.Cut(id, ":"); hasIssuer && (method == "openid" || method == "token") {
		return rest
	}
	return id
}

package api

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/naming"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/errcode"
)

// searchTimeout bounds the wait for the directory, for all names of a request.
const searchTimeout = 5 * time.Second

// CoHost says whom an entry of [Room].CoHosts means.
type CoHost struct {
	Handle string       `json:"handle"`
	Key    string       `json:"key,omitempty"`
	Name   string       `json:"name,omitempty"`
	Doubt  naming.Doubt `json:"doubt,omitempty"`
	Others []string     `json:"others,omitempty"` // what to write for somebody else
}

// mayLookUp reports whether the caller may learn who can log in.
func (c Caller) mayLookUp() bool { return c.Author() != registry.Guest }

// firstSettings returns those of a room that a caller stores, before the request's own.
func (s *Server) firstSettings(c Caller, name string) stored.Settings {
	settings := stored.Settings{Name: name, Access: stored.Lobby}
	switch {
	case c.Operator:
	case c.User == nil:
		settings.MadeBy = stored.ByGuest
	case c.User.Key() == "":
		anybody := rights.Person{Method: c.User.Method, Issuer: c.User.Issuer, ID: "*"}
		settings.MadeBy = naming.Realm(anybody.Key())
		settings.Maker = &rights.Person{Method: c.User.Method, Groups: c.User.Groups, Moderates: c.User.Moderates}
	default:
		settings.SetOwner(s.refOf(c.User.Key()))
	}
	return settings
}

func (s *Server) refOf(key string) rights.Ref {
	return rights.Ref{Key: key, Tenure: s.cfg.Login.Standing(key).Tenure}
}

// named are the people of an [Edit]. Nil stands for an absent field.
type named struct {
	owner   *rights.Ref
	coHosts []stored.Binding
}

// resolve returns the edit with its people. It may wait for the directory, so it cannot run inside an update.
func (s *Server) resolve(ctx context.Context, c Caller, e Edit, before stored.Settings) (_ Edit, err error) {
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	if e.Owner != nil && *e.Owner != before.Owner {
		owner, err := s.resolveOwner(ctx, c, *e.Owner)
		if err != nil {
			return e, err
		}
		e.named.owner = &owner
		before.Owner = owner.Key
	}
	if e.CoHosts != nil {
		e.named.coHosts, err = s.resolveCoHosts(ctx, c, *e.CoHosts, before)
	}
	return e, err
}

// ownerKey matches what rights.Person.Key returns, whose ID may hold anything.
var ownerKey = regexp.MustCompile(`^(account|directory|openid|token):.`)

var errOwnerInvalid = Invalid.Errorf(`owner: want a user's name, a key such as account:ann, or "" for none`)

func (s *Server) resolveOwner(ctx context.Context, c Caller, text string) (rights.Ref, error) {
	if !c.Operator {
		return rights.Ref{}, Forbidden.Errorf("owner: only the operator can set it")
	}
	if text == "" {
		return rights.Ref{}, nil
	}
	name := naming.Name(text)
	if !ownerKey.MatchString(text) {
		names, _ := naming.Parse(text)
		if len(names) != 1 {
			return rights.Ref{}, errOwnerInvalid
		}
		name = names[0]
	}
	people := s.cfg.Registry.People()
	if people.Search(ctx, name.Handle()) != nil && !name.IsKey() {
		return rights.Ref{}, Unavailable.Errorf("owner: the directory does not answer; give the user's key")
	}
	m := naming.Resolve(people, "", name)
	switch {
	case m.Key != "":
		return s.refOf(m.Key), nil
	case !ownerKey.MatchString(string(name)):
		return rights.Ref{}, Invalid.Errorf("owner: %s, or give a key such as account:ann", m.Warning())
	case m.Realm == "account:":
		return s.refOf(m.Realm + m.Handle), nil
	}
	return s.refOf(string(name)), nil
}

func (s *Server) resolveCoHosts(
	ctx context.Context, c Caller, typed []string, before stored.Settings,
) ([]stored.Binding, error) {
	names, err := parseCoHosts(typed, before.CoHosts)
	if err != nil {
		return nil, err
	}
	people, all := s.cfg.Registry.People(), []stored.Binding{}
	for _, name := range names {
		b, isKnown := before.Binding(string(name))
		if !isKnown {
			isSearched := c.mayLookUp() && people.Search(ctx, name.Handle()) == nil
			b = stored.Bind(c.Now, people, before.Owner, name)
			mayHaveNamesake := !name.IsKey() && naming.Realm(b.Key) != naming.Realm(before.Owner)
			if c.mayLookUp() && !isSearched && b.Key != "" && mayHaveNamesake {
				return nil, Unavailable.Errorf("co_hosts: the directory does not answer; try later, or write %s", b.Key)
			}
		}
		if !slices.ContainsFunc(all, func(other stored.Binding) bool { return other.Handle == b.Handle }) {
			all = append(all, b)
		}
	}
	return all, nil
}

// parseCoHosts takes the present ones as they are, because an earlier release has stored any text.
func parseCoHosts(typed, present []string) (all []naming.Name, err error) {
	for _, text := range typed {
		names := []naming.Name{naming.Name(text)}
		if !slices.Contains(present, text) {
			names, err = naming.Parse(text)
		}
		if err != nil {
			return nil, Invalid.Errorf("co_hosts: %v", err).Because(errcode.CoHostInvalid)
		}
		for _, name := range names {
			if len(all) <= stored.MaxCoHosts && !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	if len(all) > stored.MaxCoHosts {
		refusal := Invalid.Errorf("co_hosts: want at most %d", stored.MaxCoHosts)
		return nil, refusal.Because(errcode.TooManyCoHosts.With(stored.MaxCoHosts))
	}
	return all, nil
}

// apply leaves the bindings of those who stay as they are.
func (n named) apply(s *stored.Settings) {
	if n.owner != nil && n.owner.Key != s.Owner {
		s.SetOwner(*n.owner)
	}
	if n.coHosts == nil {
		return
	}
	all := slices.Clone(n.coHosts)
	for i, b := range all {
		present, isPresent := s.Binding(b.Handle)
		if isPresent {
			all[i] = present
		}
	}
	s.SetCoHosts(all)
}

// expel replaces the keys of whoever loses a role by an edit.
func expel(c Caller, before, after stored.Room) stored.Room {
	isRemoved := func(handle string) bool { return !slices.Contains(after.CoHosts, handle) }
	wasOperators := before.Owner == "" && before.MadeBy == "" && before.Former.Key == ""
	switch {
	case after.Owner != before.Owner && !wasOperators:
		return after.Expel(c.Now, stored.Owner)
	case after.DropsCoHost(before.Settings),
		!c.mayLookUp() && slices.ContainsFunc(before.CoHosts, isRemoved): // or the keys would tell who exists
		return after.Expel(c.Now, stored.CoHost)
	}
	return after
}

var orphanWarnings = map[registry.Cause]string{
	registry.OwnerLeft:      "the owner has left; the operator can name another",
	registry.OwnerSuspended: "nobody can log in as the owner at present, so the room's keys do not work",
	registry.OwnerDenied:    "the rules do not let the owner moderate this room, so its keys do not work",
	registry.MakerDenied:    "the room was stored without a user's login, so its keys no longer work",
}

const (
	denied        naming.Doubt = "denied"
	deniedWarning              = "the rules do not let %q host this room; this co-host has no role, " +
		"but still knows the stream key and the viewers' link until removed"
)

// describePeople returns [Room].CoHostDetails and Warning.
func (s *Server) describePeople(c Caller, r stored.Room) ([]CoHost, string) {
	people, details := s.cfg.Registry.People(), []CoHost{}
	if !c.mayLookUp() && len(people.Realms()) > 0 {
		return details, ""
	}
	warnings := []string{orphanWarnings[registry.CauseOf(s.cfg.Login, r)]}
	if c.Operator && r.Owner != "" && len(people.Realms()) > 0 {
		warnings[0] = cmp.Or(warnings[0], naming.Resolve(people, "", naming.Name(r.Owner)).Warning())
	}
	for _, b := range r.Bindings() {
		m := r.Resolve(people, b)
		detail := CoHost{Handle: b.Handle, Key: m.Key, Doubt: m.Doubt, Others: m.Others}
		person := people.Standing(m.Key).Person
		if person != nil {
			_, detail.Name = person.Public()
		}
		if person != nil && !permit.Decide(s.cfg.Login, permit.Caller{User: person}, permit.Stored(r)).IsNamed {
			detail.Doubt = denied
			warnings = append(warnings, fmt.Sprintf(deniedWarning, b.Handle))
		}
		details = append(details, detail)
		warnings = append(warnings, m.Warning())
	}
	return details, strings.Join(slices.DeleteFunc(warnings, func(text string) bool { return text == "" }), ". ")
}

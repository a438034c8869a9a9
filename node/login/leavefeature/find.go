package leavefeature

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/naming"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const searchTimeout = 3 * time.Second

// find returns the key of the one person whom a text can mean. Unlike naming.Resolve it prefers no realm, and it also
// finds those who can no longer log in.
func (s service) find(ctx context.Context, text string) (string, error) {
	name := naming.Name(text)
	if !name.IsKey() || !s.isSeen(text) { // the ID in a key may hold anything
		names, err := naming.Parse(text)
		if err != nil {
			return "", refusal{err}
		}
		if len(names) != 1 {
			return "", refusef("%.80q: want one person", text)
		}
		name = names[0]
	}
	if !name.IsKey() || naming.Realm(string(name)) == "directory:" && !s.isSeen(string(name)) {
		err := s.search(ctx, name.Handle())
		if err != nil && !name.IsKey() {
			return "", fmt.Errorf("%w; give the person's key, such as directory:ann", err)
		}
	}
	keys := s.candidates(name)
	switch {
	case len(keys) == 1:
		return keys[0], nil
	case len(keys) > 1:
		return "", refusef("%q can mean several people; write one of: %s", name, listKeys(keys))
	case name.IsKey():
		return name.Keys(nil)[0], nil
	}
	examples := name.Keys(s.Login.Realms())
	if len(examples) == 0 {
		return "", refusef("nobody is known as %q; give a key, as in atoll rooms list or atoll audit", name)
	}
	return "", refusef("nobody is known as %q; give a key, such as: %s", name, listKeys(examples))
}

func (s service) search(ctx context.Context, handle string) error {
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	return s.Login.Search(ctx, handle)
}

func (s service) candidates(name naming.Name) []string {
	keys := slices.DeleteFunc(s.Login.Recorded(name.Handle()), func(key string) bool { return !name.Fits(key) })
	for _, key := range name.Keys(s.Login.Realms()) {
		at := slices.IndexFunc(keys, func(recorded string) bool { return rights.Fold(recorded) == rights.Fold(key) })
		if at < 0 && s.isSeen(key) {
			at, keys = len(keys), append(keys, key)
		}
		if at >= 0 && name.IsKey() { // whoever else has that ID as an address
			return keys[at : at+1]
		}
	}
	slices.Sort(keys)
	return keys
}

// isSeen reports whether anybody is known to have or have had a key.
func (s service) isSeen(key string) bool {
	standing := s.Login.Standing(key)
	return standing.Status == rights.Active || standing.Tenure > 0 || len(s.Registry.ListOwnedBy(key, "", 1)) > 0 ||
		slices.Contains(s.Login.Recorded(naming.Name(key).Handle()), key)
}

func (s service) findSuccessor(ctx context.Context, text, leaver string) (string, error) {
	key, err := s.find(ctx, text)
	if err != nil {
		return "", err
	}
	status := s.Login.Standing(key).Status
	switch {
	case rights.Fold(key) == rights.Fold(leaver):
		return "", refusef("%s is the person who leaves", key)
	case status == rights.Left, status == rights.Suspended:
		return "", refusef("%s cannot log in, or has not done so for too long", key)
	}
	return key, nil
}

// warnOfNamesakes names the other logins that the person with these handles may have.
func (s service) warnOfNamesakes(ctx context.Context, r *Report, handles []string) {
	var keys []string
	for _, handle := range handles {
		_ = s.search(ctx, handle) // the doctor reports a directory that fails
		keys = append(keys, s.Login.Known(handle)...)
	}
	slices.Sort(keys)
	keys = slices.DeleteFunc(slices.Compact(keys), func(key string) bool {
		return key == r.Person || s.Login.Standing(key).Status == rights.Left
	})
	if len(keys) > 0 {
		r.warnf("other logins with the same name or address are not affected: %s", listKeys(keys))
	}
}

func (s service) handlesOf(key string) []string {
	handles := append([]string{naming.Name(key).Handle()}, s.Login.Standing(key).Person.Handles()...)
	return slices.Compact(handles)
}

func listKeys(keys []string) string {
	var texts sample
	for _, key := range keys {
		texts.add(naming.Name(key).Text())
	}
	return texts.String()
}

const maxListed = 10

// sample is the beginning of a list.
type sample struct {
	first []string
	total int
}

func (s *sample) add(text string) {
	s.total++
	if len(s.first) < maxListed {
		s.first = append(s.first, text)
	}
}

func (s sample) String() string {
	text := strings.Join(s.first, ", ")
	if s.total > maxListed {
		text += fmt.Sprintf(" and %d more", s.total-maxListed)
	}
	return text
}

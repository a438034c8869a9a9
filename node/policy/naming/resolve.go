package naming

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// Directory tells who can log in. It never blocks.
type Directory interface {
	// Realms returns the realms in force.
	Realms() []string
	// Known returns the keys of the people with an ID or a trusted address, which is given in lower case.
	Known(handle string) []string
}

// Doubt is why the writer of a name should look at it again, or "".
type Doubt string

// The doubts.
const (
	Unknown   Doubt = "unknown"   // nobody has the name yet; it has a Key or a Realm
	Namesake  Doubt = "namesake"  // it has a Key, but may have been meant for somebody else
	Ambiguous Doubt = "ambiguous" // it matches nobody until it says whom of several it means
	Nobody    Doubt = "nobody"    // no login method can have such a name
)

// Match is the meaning of a name. With neither Key nor Realm it matches nobody.
type Match struct {
	Handle string // the ID or address in lower case, as in rights.Person.Handles
	Key    string
	Realm  string // without a Key: the name is pending for the first person of this realm who has the Handle
	Doubt  Doubt
	// Others is what to write instead, for each of the other people whom the name could mean. It may be set without a
	// Doubt, for realms that are not enumerable.
	Others []string
}

const maxOthers = 5

// Warning returns the doubt in words, or "".
func (m Match) Warning() string {
	others := strings.Join(m.Others, " or ")
	switch m.Doubt {
	case Unknown:
		return fmt.Sprintf("nobody is known as %q yet; check the spelling", m.Handle)
	case Namesake:
		return fmt.Sprintf("%q means %s; for somebody else write %s", m.Handle, Name(m.Key).Text(), others)
	case Ambiguous:
		return fmt.Sprintf("%q does not say who is meant, so it matches nobody; write %s", m.Handle, others)
	case Nobody:
		return fmt.Sprintf("nobody can log in as %q; write the name that the person's own room page shows", m.Handle)
	}
	return ""
}

// Resolve returns whom a name means when the person with ownerKey, which may be "", writes it. A key means itself. Any
// other name means the first of:
//
//  1. the known person of the owner's realm
//  2. the one known person elsewhere, if the name is an address, or the realm is enumerable or the only one possible;
//     so never another application's user number
//  3. somebody yet to appear in the owner's realm, if that is not enumerable
//  4. somebody yet to appear in the only realm that can have such a name
func Resolve(dir Directory, ownerKey string, name Name) Match {
	if name.IsKey() {
		return resolveKey(dir, name)
	}
	realms, own, id := dir.Realms(), Realm(ownerKey), string(name)
	if slices.ContainsFunc(realms, isEnumerable) && logonDomain.MatchString(id) && len(known(dir, id)) == 0 {
		id = name.Handle()
		if slices.Contains(realms, directory) {
			return resolveKey(dir, Name(directory+id))
		}
	}
	possible := filter(realms, func(realm string) bool { return canHave(realm, id) })
	mayBeOwn := isWithin(own, possible) && !isEnumerable(own)
	everybody := known(dir, id)
	found := filter(everybody, func(key string) bool { return Realm(key) == own })
	if len(found) == 0 {
		isPortable := isAddress(id) || len(possible) == 1 && !mayBeOwn
		found = filter(everybody, func(key string) bool { return isPortable || !strings.HasPrefix(key, tokens) })
	}
	var m Match
	switch {
	case len(found) == 1:
		m.Key = found[0]
		if len(everybody) > 1 || mayBeOwn && Realm(m.Key) != own && !isAddress(id) {
			m.Doubt = Namesake
		}
	case len(found) > 1:
		m.Doubt = Ambiguous
	case mayBeOwn:
		m = await(own, id)
	case len(possible) == 1:
		m = await(possible[0], id)
	case len(possible) > 1:
		m.Doubt = Ambiguous
	default:
		m.Doubt = Nobody
	}
	m.Handle = strings.ToLower(id)
	m.Others = m.others(id, everybody, possible)
	return m
}

func (m Match) others(id string, everybody, possible []string) (texts []string) {
	keys := filter(everybody, func(key string) bool { return key != m.Key })
	for _, realm := range possible {
		isListed := slices.ContainsFunc(everybody, func(key string) bool { return strings.HasPrefix(key, realm) })
		isMeant := strings.HasPrefix(cmp.Or(m.Key, m.Realm), realm)
		if !isListed && !isMeant && (!isEnumerable(realm) || len(everybody) == 0) {
			keys = append(keys, qualify(realm, id))
		}
	}
	for _, key := range keys[:min(len(keys), maxOthers)] {
		texts = append(texts, Name(key).Text())
	}
	return texts
}

// resolveKey also takes an address after the realm.
func resolveKey(dir Directory, name Name) Match {
	key, id := string(name), name.bare()
	realm := Realm(key)
	m := Match{Handle: strings.ToLower(id)}
	isExact := !isCaseless(realm, id)
	found := filter(known(dir, id), func(other string) bool { return !isExact && Realm(other) == realm })
	switch {
	case !isWithin(realm, dir.Realms()) || !canHave(realm, id):
		m.Doubt = Nobody
	case slices.Contains(dir.Known(strings.ToLower(idOf(key))), key):
		m.Key, m.Handle = key, strings.ToLower(idOf(key))
	case len(found) == 1:
		m.Key = found[0]
	case len(found) > 1:
		m.Doubt, m.Others = Ambiguous, m.others(id, found, nil)
	case isExact:
		m.Key, m.Doubt = key, Unknown
	default:
		m.Realm, m.Doubt = realm, Unknown
	}
	return m
}

// await returns the match of somebody who has not appeared. A handle would lose the capitals of an ID.
func await(realm, id string) Match {
	if isLower(id) || isCaseless(realm, id) || realm == tokens {
		return Match{Realm: realm, Doubt: Unknown}
	}
	return Match{Key: qualify(realm, id), Doubt: Unknown}
}

// known returns the sorted keys of the people in force whom a bare name fits.
func known(dir Directory, id string) []string {
	realms := dir.Realms()
	keys := slices.Compact(slices.Sorted(slices.Values(dir.Known(strings.ToLower(id)))))
	return filter(keys, func(key string) bool { return isWithin(Realm(key), realms) && Name(id).Fits(key) })
}

// HandleOf returns what others write to name a person: the usual handle, or the key where that could be misread.
func HandleOf(dir Directory, p *rights.Person) string {
	key, handles := p.Key(), p.Handles()
	if len(handles) == 0 {
		return ""
	}
	handle := Name(handles[0])
	if !isEnumerable(Realm(key)) { // an address is better than an ID that an application has made up
		handle = Name(handles[len(handles)-1])
	}
	m := Resolve(dir, "", handle)
	isAwaited := m.Realm != "" && strings.HasPrefix(key, m.Realm)
	isExact := string(handle) == p.ID || isCaseless(Realm(key), string(handle))
	if isExact && handle.isPlain() && (m.Key == key && m.Doubt == "" || isAwaited) {
		return string(handle)
	}
	return Name(key).Text()
}

// idOf returns the rights.Person.ID in a key.
func idOf(key string) string {
	if strings.HasPrefix(key, openID) {
		return key[len(openID):]
	}
	return key[len(Realm(key)):]
}

func qualify(realm, id string) string {
	if strings.HasPrefix(realm, openID) && !isAddress(id) {
		return openID + id
	}
	return realm + id
}

func canHave(realm, id string) bool {
	switch {
	case realm == accounts:
		return !strings.ContainsAny(id, `@/"&'<>: `)
	case strings.HasPrefix(realm, openID):
		return isAddress(id) || strings.HasPrefix(openID+id, realm)
	}
	return true
}

func isEnumerable(realm string) bool { return realm == accounts || realm == directory }

func isCaseless(realm, id string) bool { return isEnumerable(realm) || isAddress(id) }

func isWithin(realm string, realms []string) bool {
	return slices.ContainsFunc(realms, func(outer string) bool { return strings.HasPrefix(realm, outer) })
}

func filter(all []string, keep func(string) bool) []string {
	return slices.DeleteFunc(slices.Clone(all), func(one string) bool { return !keep(one) })
}

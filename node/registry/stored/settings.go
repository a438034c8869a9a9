package stored

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// Limits of [Settings].
const (
	MaxName    = 100 // characters of the name, and of the tenant
	MaxTitle   = 200 // characters
	MaxCoHosts = 50
	MaxHandle  = 254 // bytes of a co-host, as of an email address
	// MaxSize is in stored bytes. It holds all of the above, unless co-hosts have long keys or escaped characters.
	MaxSize = 16 << 10

	maxEncodedName = 1023 // bytes of a JID's local part
)

// Access says who may enter a meeting once a host has opened it.
type Access string

// The kinds of access. One that this release does not know admits only hosts.
const (
	Open  Access = "open"
	Lobby Access = "lobby" // the meeting starts with its lobby on
	Login Access = "login" // only users who have logged in
)

// Compare is positive if a is stricter than b.
func (a Access) Compare(b Access) int {
	strictestFirst := []Access{Login, Lobby, Open}
	return cmp.Or(cmp.Compare(slices.Index(strictestFirst, b), slices.Index(strictestFirst, a)), cmp.Compare(a, b))
}

// Settings are what an edit can change.
type Settings struct {
	// Name is the local part of the room's JID, as nodes know it.
	Name string `json:"n,omitempty"`
	// Claimed is when the room took that name, in Unix milliseconds. [New] and [Room.Edit] set it.
	Claimed int64  `json:"c,omitempty"`
	Title   string `json:"t,omitempty"`
	// Owner is the key of a user (rights.Person.Key). Without one, whoever has the host key owns the room.
	Owner string `json:"o,omitempty"`
	// CoHosts are user IDs and email addresses in lower case, or keys.
	CoHosts  []string        `json:"h,omitempty"`
	Access   Access          `json:"a,omitempty"`
	Controls module.Controls `json:"m,omitempty"`
	// RecordingsNeedLogin says that only users who have logged in may watch the room's recordings.
	RecordingsNeedLogin bool `json:"l,omitempty"`
	// Expires is in Unix seconds, 0 for never.
	Expires int64 `json:"z,omitempty"`
	Ownership
	// Bound is empty, or has an entry for each co-host.
	Bound []Binding `json:"hb,omitempty"`
}

func (s Settings) encode() []byte {
	text, _ := json.Marshal(s) // cannot fail: only strings and numbers
	return text
}

// Size returns the stored bytes.
func (s Settings) Size() int { return len(s.encode()) }

// Unbound returns the settings without bindings, as an earlier release keeps them.
func (s Settings) Unbound() Settings {
	s.Ownership, s.Bound = Ownership{}, nil
	return s
}

func (s Settings) equal(other Settings) bool {
	return slices.Equal(s.Unbound().encode(), other.Unbound().encode())
}

func (s Settings) hasCoHost(handle string) bool { return slices.Contains(s.CoHosts, handle) }

// Validate returns what is wrong with the settings, in words for the user who made them.
func (s Settings) Validate() error {
	switch {
	case s.Name == "" || len(s.Name) > maxEncodedName:
		return errcode.NameInvalid.Wrap(errors.New("name: it is empty or too long"))
	case utf8.RuneCountInString(s.Title) > MaxTitle:
		return errcode.TitleTooLong.With(MaxTitle).Wrap(fmt.Errorf("title: want at most %d characters", MaxTitle))
	case !isOneLine(s.Title):
		return errcode.TitleInvalid.Wrap(errors.New("title: want one line of text"))
	case !slices.Contains([]Access{Open, Lobby, Login}, s.Access):
		return errors.New("access: want open, lobby or login")
	case len(s.CoHosts) > MaxCoHosts:
		return errcode.TooManyCoHosts.With(MaxCoHosts).Wrap(fmt.Errorf("co_hosts: want at most %d", MaxCoHosts))
	case slices.ContainsFunc(s.CoHosts, func(h string) bool { return h == "" || len(h) > MaxHandle || !isOneLine(h) }):
		return errcode.CoHostInvalid.Wrap(fmt.Errorf("co_hosts: want user names or email addresses of at most %d bytes", MaxHandle))
	case len(s.Owner) > 2*MaxHandle || !isOneLine(s.Owner):
		return fmt.Errorf("owner: want a user's key of at most %d bytes", 2*MaxHandle)
	}
	return nil
}

// isOneLine also excludes the characters that XML cannot carry.
func isOneLine(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool {
		return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp) || r == 0xfffe || r == 0xffff
	})
}

// ParseName returns the [Settings].Name of the room that name or tenant/name opens when it is typed on the start page.
func ParseName(typed string) (string, error) {
	tenant, name, hasTenant := strings.Cut(typed, "/")
	if !hasTenant {
		tenant, name = "", typed
	}
	tenant = strings.TrimSpace(tenant)
	switch local, label := mapper.Typed(name), mapper.Tenant(tenant); {
	case max(utf8.RuneCountInString(tenant), utf8.RuneCountInString(name)) > MaxName:
		return "", errcode.NameTooLong.With(MaxName).Wrap(fmt.Errorf("name: want at most %d characters", MaxName))
	case strings.Trim(local, ".") == "", hasTenant && strings.Trim(tenant, ".") == "", strings.Contains(name, "/"), !isOneLine(typed):
		return "", errcode.NameInvalid.Wrap(errors.New("name: want a name such as maths-7b, or tenant/name"))
	case hasTenant:
		return "[" + label + "]" + local, nil
	default:
		return local, nil
	}
}

// Path returns the room's address below the site, percent-encoded: name or tenant/name.
func (s Settings) Path() string {
	tenant, name := mapper.Split(s.Name)
	return strings.TrimPrefix(tenant+"/"+name, "/")
}

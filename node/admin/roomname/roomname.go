// Package roomname finds the rooms that an operator may mean by a name or a title.
package roomname

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Resolve returns the JIDs that an operator may mean by "room", "tenant/room", a link or a JID, the most literal first. A name
// stands for every room that it opens. A JID is also tried as a name, because a URL's query decodes the
// percent signs of a JID that was copied from the list.
func Resolve(domain, text string) ([]string, error) {
	m := mapper.Mapper{Domain: domain}
	invalid := fmt.Errorf("room: want a name, tenant/name or name@%s", m.Rooms())
	text = strings.Trim(pathOfLink(domain, strings.TrimSpace(text)), "/")
	var jids []string
	if local, host, isJID := strings.Cut(text, "@"); isJID {
		if !m.Serves(host) {
			return nil, invalid
		}
		if found, _, err := m.Find(text); err == nil {
			jids = append(jids, found.JID.Bare().String())
		}
		text = local
		if probe, _, err := m.Find("x@" + host); err == nil {
			text = strings.TrimSuffix(probe.JID.Localpart(), "x") + local // the host may name the tenant
		}
	}
	tenant, name, hasTenant := strings.Cut(text, "/")
	if !hasTenant {
		tenant, name = mapper.Split(text)
	}
	if !strings.Contains(name, "/") && mapper.Unpunctuated(name) != "" {
		for _, local := range localParts(tenant, name) {
			if found, _, err := m.Find(local + "@" + m.Rooms()); err == nil && !slices.Contains(jids, found.JID.String()) {
				jids = append(jids, found.JID.String())
			}
		}
	}
	if len(jids) == 0 {
		return nil, invalid
	}
	return jids, nil
}

func localParts(tenant, name string) []string {
	names := mapper.Spellings(name)
	if tenant == "" {
		return names
	}
	var all []string
	for _, segment := range []string{tenant, mapper.Unpunctuated(tenant)} {
		for _, spelled := range names {
			all = append(all, "["+mapper.Tenant(segment)+"]"+spelled)
		}
	}
	return all
}

// pathOfLink returns the path of a pasted link, and any other text as it is. The host is not checked, because nodes have names of their own.
func pathOfLink(domain, text string) string {
	link := text
	if strings.HasPrefix(strings.ToLower(text), domain+"/") && strings.Contains(domain, ".") {
		link = "https://" + text
	}
	link, _, _ = strings.Cut(link, "#") // Jitsi's overrides need not be valid in a URL
	if u, err := url.Parse(link); err == nil && u.Host != "" && (u.Scheme == "https" || u.Scheme == "http") {
		return u.Path
	}
	return text
}

// Short returns the name of a room as its link has it: "room" or "tenant/room". It may hold any character.
func Short(jid string) string {
	local, _, _ := strings.Cut(jid, "@")
	tenant, name := mapper.Split(local)
	if decoded, err := url.PathUnescape(name); err == nil {
		name = decoded
	}
	if tenant == "" {
		return name
	}
	return tenant + "/" + name
}

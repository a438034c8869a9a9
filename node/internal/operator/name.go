package operator

import (
	"fmt"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/internal/binding"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// resolve returns the JIDs that an operator may mean by "room", "tenant/room" or a JID, the most literal first. A name
// is spelled as clients spell it in a link. A JID is also tried in that spelling, because a URL's query decodes the
// percent signs of a JID that was copied from the list.
func resolve(domain, text string) ([]string, error) {
	m := mapper.Mapper{Domain: domain}
	invalid := fmt.Errorf("room: want a name, tenant/name or name@%s", m.Rooms())
	text = strings.Trim(strings.TrimSpace(text), "/")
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
	local := binding.Room(strings.ReplaceAll(tenant, ".", "_"), name)
	if _, spelled := mapper.Split(local); spelled != "" && !strings.Contains(name, "/") {
		if found, _, err := m.Find(local + "@" + m.Rooms()); err == nil {
			jids = append(jids, found.JID.Bare().String())
		}
	}
	if len(jids) == 0 {
		return nil, invalid
	}
	return slices.Compact(jids), nil
}

package muc

import (
	"cmp"
	"strconv"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// handleDiscoInfo answers disco#info. A non-occupant learns only what it takes to join.
func (r *Room) handleDiscoInfo(from string, o *occupant, st, q *stanza.Element) []Effect {
	if q.Attr("node") != "" {
		return refuse(from, st, "cancel", "item-not-found", "no such node")
	}
	result := stanza.New(nsDiscoInfo, "query").With(
		stanza.New(nsDiscoInfo, "identity", "category", "conference", "type", "text", "name", r.cfg.JID))
	for _, name := range r.features() {
		result.With(stanza.New(nsDiscoInfo, "feature", "var", name))
	}
	if o != nil {
		info := form("result", nsRoomInfo,
			field("muc#roominfo_meetingId", "text-single", cmp.Or(room.FieldMeeting.Get(r.state.values), r.cfg.MeetingID)),
			field("muc#roominfo_created_timestamp", "text-single", strconv.FormatInt(r.created.UnixMilli(), 10)),
			field("muc#roominfo_occupants", "text-single", strconv.Itoa(len(r.VisibleNicks()))),
		)
		for _, m := range r.cfg.Modules.Modules {
			if m.Info == nil {
				continue
			}
			for _, f := range m.Info(r.forModules()) {
				info.With(field(f.Name, f.Type, f.Value))
			}
		}
		result.With(info)
	}
	return answer(from, stanza.Result(st, result))
}

func (r *Room) features() []string {
	all := []string{
		nsMUC, nsDiscoInfo, nsDiscoItems, nsPing, nsSelfPing,
		"muc_hidden", "muc_nonanonymous", "muc_temporary", "muc_unmoderated",
	}
	if r.cfg.StanzaID != nil {
		all = append(all, nsStanzaID)
	}
	for _, m := range r.cfg.Modules.Modules {
		if m.Features != nil {
			all = append(all, m.Features(r.forModules())...)
		}
	}
	return all
}

// handleDiscoItems answers disco#items. Only occupants get the list of occupants.
func (r *Room) handleDiscoItems(from string, o *occupant, st, q *stanza.Element) []Effect {
	if q.Attr("node") != "" {
		return refuse(from, st, "cancel", "item-not-found", "no such node")
	}
	list := stanza.New(nsDiscoItems, "query")
	if o != nil {
		if r.cfg.Focus != "" {
			list.With(stanza.New(nsDiscoItems, "item", "jid", r.cfg.JID+"/"+FocusNick))
		}
		for _, nick := range r.VisibleNicks() {
			list.With(stanza.New(nsDiscoItems, "item", "jid", r.cfg.JID+"/"+nick))
		}
	}
	return answer(from, stanza.Result(st, list))
}

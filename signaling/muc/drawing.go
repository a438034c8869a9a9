package muc

import (
	"bytes"
	"encoding/json"
	"html"

	"github.com/atoll-mesh/atoll/signaling/drawing"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/surfaces"
)

// sharesScreen reports whether an occupant of this room announces a screen share in its presence.
func (ms *modules) sharesScreen(nick string) bool {
	o := ms.roster.visible(nick)
	if o == nil {
		return false
	}
	_, info, _ := bytes.Cut(o.presence, []byte("<SourceInfo"))
	_, info, _ = bytes.Cut(info, []byte(">"))
	info, _, _ = bytes.Cut(info, []byte("</SourceInfo>"))
	var sources map[string]struct {
		Muted     bool
		VideoType string
	}
	_ = json.Unmarshal([]byte(html.UnescapeString(string(info))), &sources) // what is malformed is no share
	for _, s := range sources {
		if s.VideoType == "desktop" && !s.Muted {
			return true
		}
	}
	return false
}

// Drawings says what there is to draw on, and who may do it.
type Drawings struct{ modules *modules }

// Drawings returns the part that decides about drawing.
func (r *Room) Drawings() Drawings { return Drawings{&r.modules} }

// View returns the open surfaces, and who may draw on them.
func (d Drawings) View() drawing.View { return surfaces.View(d.modules.room()) }

// MayDraw returns the author of a local client's strokes, and why it may not make a request.
func (d Drawings) MayDraw(jid string, request drawing.Request) (author string, _ *module.Refusal) {
	switch o := d.modules.roster.jids[jid]; {
	case o == nil || !o.local || o.isAway():
		return "", notInRoom()
	case request.Kind == drawing.Subscribe:
		return o.id(), nil
	case d.modules.roles.privileges(o).role == roleVisitor:
		return "", noVoice()
	default:
		return o.id(), surfaces.MayDraw(d.modules.room(), d.modules.occupant(o), request)
	}
}

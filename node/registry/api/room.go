package api

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// Room is a stored room as one caller sees it.
type Room struct {
	ID                  string          `json:"id"`
	Name                string          `json:"name"`
	Title               string          `json:"title"`
	Owner               string          `json:"owner"`
	CoHosts             []string        `json:"co_hosts"`
	CoHostDetails       []CoHost        `json:"co_host_details"`
	Access              stored.Access   `json:"access"`
	Controls            map[string]bool `json:"controls"`
	RecordingsNeedLogin bool            `json:"recordings_need_login"`
	Expires             *time.Time      `json:"expires"`
	Created             time.Time       `json:"created"`
	LastUsed            *string         `json:"last_used"`
	State               string          `json:"state"`
	Role                string          `json:"role"`
	Ownerless           registry.Cause  `json:"ownerless,omitempty"` // only for the operator
	Warning             string          `json:"warning,omitempty"`
	Links               Links           `json:"links"`
	Keys                Keys            `json:"keys"`
	DialIn              *DialIn         `json:"dial_in,omitempty"`
}

// The values of [Room].State.
const (
	Active    = "active"
	Displaced = "displaced"
	Expired   = "expired"
)

// Links are empty while they would lead to another room.
type Links struct {
	Guest  string `json:"guest,omitempty"`
	Host   string `json:"host,omitempty"`
	Viewer string `json:"viewer,omitempty"`
	WHIP   string `json:"whip,omitempty"`
}

// Keys are those in force. Only owners get Host.
type Keys struct {
	Host   string `json:"host,omitempty"`
	Viewer string `json:"viewer"`
	Stream string `json:"stream"`
}

// Rooms is a page of rooms.
type Rooms struct {
	Rooms     []Room `json:"rooms"`
	Next      string `json:"next,omitempty"`
	MayCreate bool   `json:"may_create"`
	// Partial says that rooms may be missing or outdated. Only the operator gets such a list.
	Partial bool `json:"partial,omitempty"`
}

var controls = map[string]module.Controls{
	"start_audio_muted": module.StartAudioMuted, "start_video_muted": module.StartVideoMuted,
	"moderate_audio": module.ModerateAudio, "moderate_video": module.ModerateVideo, "moderate_screen": module.ModerateScreen,
	"restrict_chat": module.RestrictChat, "restrict_private_chat": module.RestrictPrivateChat, "restrict_polls": module.RestrictPolls,
}

// ControlsOf returns every control by its name, and whether it is in a set.
func ControlsOf(set module.Controls) map[string]bool {
	all := make(map[string]bool, len(controls))
	for name, control := range controls {
		all[name] = set.Has(control)
	}
	return all
}

// describe takes the role as an argument, because a revocation may just have ended the caller's.
func (s *Server) describe(c Caller, r stored.Room, role stored.Role) Room {
	room := Room{
		ID: r.ID, Name: DisplayName(r.Name), Title: r.Title, Owner: r.Owner, CoHosts: append([]string{}, r.CoHosts...), Access: r.Access,
		Controls: ControlsOf(r.Controls), RecordingsNeedLogin: r.RecordingsNeedLogin, Created: r.Created(),
		State: Active, Role: RoleName(role), Keys: Keys{Viewer: r.Key(stored.ViewerKey), Stream: r.Key(stored.StreamKey)},
	}
	room.CoHostDetails, room.Warning = s.describePeople(c, r)
	if c.Operator {
		room.Ownerless = registry.CauseOf(s.cfg.Login, r)
	}
	if r.Expires != 0 {
		room.Expires = new(time.Unix(r.Expires, 0).UTC())
	}
	if used := r.LastUsed(); !used.IsZero() {
		room.LastUsed = new(used.Format(time.DateOnly))
	}
	if role == stored.Owner {
		room.Keys.Host = r.Key(stored.HostKey)
	}
	holder, isHeld := s.cfg.Registry.Named(c.Now, r.Name)
	isOthers := isHeld && holder.ID != r.ID
	if !isOthers {
		room.Links = links(c.Site.URL, r, room.Keys)
	}
	if isHeld && !isOthers {
		room.DialIn = s.dialIn(r.Name)
	}
	if r.IsExpired(c.Now) {
		room.State = Expired
	} else if isOthers {
		room.State = Displaced
	}
	return room
}

// escapeMarks encodes the characters that a local part may hold and that clients drop from a link.
var escapeMarks = strings.NewReplacer("!", "%21", "(", "%28", ")", "%29", "*", "%2a")

func links(site string, r stored.Room, keys Keys) Links {
	tenant, name := mapper.Split(escapeMarks.Replace(r.Name))
	site += "/"
	if tenant != "" {
		site += tenant + "/"
	}
	l := Links{Guest: site + name, WHIP: site + "whip/" + name}
	l.Viewer = site + "static/watch.html?room=" + r.Alias(r.Name) + "#viewer=" + keys.Viewer
	if keys.Host != "" {
		l.Host = l.Guest + "#host=" + keys.Host
	}
	return l
}

// DisplayName returns the local part of a room's JID as name or tenant/name, decoded.
func DisplayName(local string) string {
	path := stored.Settings{Name: local}.Path()
	if decoded, err := url.PathUnescape(path); err == nil {
		return decoded
	}
	return path
}

// etag covers what a request can change, so a meeting does not invalidate it.
func etag(r stored.Room) string {
	text, _ := json.Marshal([]any{r.Unbound(), r.Edited, r.Generations}) // cannot fail: only strings and numbers
	sum := sha256.Sum256(text)
	return fmt.Sprintf(`"%x"`, sum[:12])
}

// checkIfMatch also accepts the weak form of the tag, which a proxy makes of it when it compresses the response.
func checkIfMatch(r *http.Request, room stored.Room) error {
	values := r.Header.Values("If-Match")
	if len(values) == 0 {
		return nil
	}
	current := etag(room)
	for tag := range strings.SplitSeq(strings.Join(values, ","), ",") {
		tag = strings.TrimPrefix(strings.TrimSpace(tag), "W/")
		if tag == "*" || tag == current {
			return nil
		}
	}
	return Changed.Errorf("the room has changed since it was read")
}

package web

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

const (
	dialInNumbersPath = "/api/v1/dial-in/numbers"
	dialInPINPath     = "/api/v1/dial-in/pin"

	// A class behind one NAT opens its invitations at once.
	pinRate, pinBurst = 10, 500
)

// DialIn tells people how to call a room.
type DialIn struct {
	Numbers []config.Number // none while dial-in is off
	// PIN takes the local part of a room's JID as nodes know it. It returns "" if the rules keep callers out.
	PIN func(name string) string
}

// dialInRoutes are the two services that Jitsi Meet expects of an operator. Only rules deny a name its PIN, so an answer does not show whether a room
// exists. A PIN is never turned back into a name.
type dialInRoutes struct {
	DialIn
	rooms   mapper.Mapper
	limiter clientLimiter
}

type (
	dialInNumber struct {
		CountryCode     string `json:"countryCode"`
		FormattedNumber string `json:"formattedNumber"`
	}
	conferenceCode struct {
		Conference string `json:"conference"`
		ID         uint64 `json:"id"`
	}
)

func mountDialIn(mux *http.ServeMux, cfg Config, cors corsPolicy) {
	if len(cfg.DialIn.Numbers) == 0 {
		return
	}
	limiter := cfg.newLimiter("requests for a PIN", pinRate, pinBurst, ratelimit.Factor)
	routes := dialInRoutes{cfg.DialIn, mapper.Mapper{Domain: cfg.Domain}, limiter}
	mux.Handle(dialInNumbersPath, cors.enforce("GET", http.HandlerFunc(routes.serveNumbers)))
	mux.Handle(dialInPINPath, cors.enforce("GET", http.HandlerFunc(routes.servePIN)))
}

func (d dialInRoutes) serveNumbers(w http.ResponseWriter, _ *http.Request) {
	numbers := make([]dialInNumber, len(d.Numbers))
	for i, n := range d.Numbers {
		numbers[i] = dialInNumber{n.Country, n.Text}
	}
	writeDialIn(w, http.StatusOK, numbers)
}

func (d dialInRoutes) servePIN(w http.ResponseWriter, r *http.Request) {
	if client, _ := forwarded.ParseAddr(r.RemoteAddr); !d.limiter.allow(time.Now(), client) {
		w.Header().Set("Retry-After", "1")
		writeDialIn(w, http.StatusTooManyRequests, map[string]string{"message": "too many requests"})
		return
	}
	conference := r.URL.Query().Get("conference")
	name, ok := d.roomOf(conference)
	if !ok {
		writeDialIn(w, http.StatusBadRequest, map[string]string{"message": "want conference=NAME@" + d.rooms.Rooms()})
		return
	}
	pin := d.PIN(name)
	if pin == "" {
		writeDialIn(w, http.StatusForbidden, map[string]string{"message": "this room takes no telephone calls"})
		return
	}
	id, _ := strconv.ParseUint(pin, 10, 64) // a PIN is digits
	writeDialIn(w, http.StatusOK, conferenceCode{conference, id})
}

// roomOf reads a room's JID. Jitsi Meet does not escape it for the query, so its local part arrives decoded.
func (d dialInRoutes) roomOf(conference string) (name string, ok bool) {
	at := strings.LastIndexByte(conference, '@')
	if at < 0 || !d.rooms.Serves(conference[at+1:]) {
		return "", false
	}
	room, ok, err := d.rooms.Find(mapper.Name(conference[:at]) + conference[at:])
	return room.JID.Localpart(), ok && err == nil
}

func writeDialIn(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only when the client is gone
}

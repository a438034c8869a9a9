package web

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/internal/proxy"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// clientConfig answers /config.js: the configuration of Jitsi clients, with URLs of the scheme and host that the client
// came by. "bosh" is left out: there is no BOSH. "deploymentInfo" has no shard: a client whose shard changes leaves its
// conference, and all nodes are one.
//
// Beyond what Jitsi clients know it has "nearest", what /api/v1/nearest answers, when there are other nodes with an address of their own:
// the page need not ask. Below a tenant's path it names the tenant's rooms, and the tenant as "tenant". How the organisation wants the page
// is "branding"; what else it tells clients stands among the rest, and counts more. Where people log in "login" says how. Jitsi Meet
// knows one provider of OpenID Connect, by "tokenAuthUrl", in which it puts the room and settings of its own: the first.
type clientConfig struct {
	cfg      Config
	homing   Homing   // may be nil
	bindings Bindings // may be nil
	brand    branding
}

type (
	configJS struct {
		Hosts                 hostNames      `json:"hosts"`
		Websocket             string         `json:"websocket"`
		WebsocketKeepAliveURL string         `json:"websocketKeepAliveUrl"`
		EnableWebsocketResume bool           `json:"enableWebsocketResume"`
		EnableICERestart      bool           `json:"enableIceRestart"`
		XMPPPing              xmppPing       `json:"xmppPing"`
		ConferenceRequestURL  string         `json:"conferenceRequestUrl,omitempty"`
		P2P                   p2p            `json:"p2p"`
		BridgeChannel         bridgeChannel  `json:"bridgeChannel"`
		VideoQuality          videoQuality   `json:"videoQuality"`
		Flags                 flags          `json:"flags"`
		UseTurnUDP            bool           `json:"useTurnUdp"`
		DeploymentInfo        deploymentInfo `json:"deploymentInfo"`
		Tenant                string         `json:"tenant,omitempty"`
		Nearest               *Nearest       `json:"nearest,omitempty"`
		Binding               *Placement     `json:"binding,omitempty"`
		Branding              branding       `json:"branding,omitzero"`
		Login                 *Login         `json:"login,omitempty"`
		TokenAuthURL          string         `json:"tokenAuthUrl,omitempty"`
	}
	hostNames struct {
		Domain string `json:"domain"`
		MUC    string `json:"muc"`
		Focus  string `json:"focus"`
	}
	// xmppPing is how a client that hears nothing finds that its node is gone, in milliseconds.
	xmppPing struct {
		Interval  int `json:"interval"`
		Timeout   int `json:"timeout"`
		Threshold int `json:"threshold"` // how many are not answered in time
	}
	p2p struct {
		Enabled     bool     `json:"enabled"`
		StunServers []string `json:"stunServers"` // empty: the client's default is a server of jitsi.net
	}
	bridgeChannel struct {
		PreferSCTP bool `json:"preferSctp"`
	}
	videoQuality struct {
		CodecPreferenceOrder []string `json:"codecPreferenceOrder"`
	}
	flags struct {
		SSRCRewritingEnabled bool `json:"ssrcRewritingEnabled"`
	}
	deploymentInfo struct {
		Region string `json:"region,omitempty"`
	}
)

// ping has a client leave a machine that vanished without a word after 3 to 8 s, or 13 when a stanza came just before: it then skips
// a ping. By themselves Jitsi's clients take 15 to 35. A shorter time-out would end sockets that merely lose packets.
var ping = xmppPing{Interval: 5000, Timeout: 3000, Threshold: 1}

// ServeHTTP writes one script that sets the global variable config.
func (c clientConfig) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	base := r.URL.Scheme + "://" + r.Host + r.Header.Get(proxy.PrefixHeader)
	rooms := mapper.Mapper{Domain: c.cfg.Domain}.Rooms()
	label := mapper.Tenant(r.PathValue(tenant))
	if label != "" {
		rooms = "conference." + label + "." + c.cfg.Domain
	}
	socket := strings.Replace(base, "http", "ws", 1)
	answer := configJS{
		Hosts:                 hostNames{Domain: c.cfg.Domain, MUC: rooms, Focus: "focus." + c.cfg.Domain},
		Websocket:             socket + "/xmpp-websocket",
		WebsocketKeepAliveURL: base + "/xmpp-websocket",
		EnableWebsocketResume: true,
		EnableICERestart:      true,
		XMPPPing:              ping,
		ConferenceRequestURL:  base + "/conference-request/v1",
		P2P:                   p2p{StunServers: []string{}},
		VideoQuality:          videoQuality{CodecPreferenceOrder: nonNil(c.cfg.Codecs)},
		Flags:                 flags{SSRCRewritingEnabled: true},
		UseTurnUDP:            true,
		DeploymentInfo:        deploymentInfo{Region: c.cfg.Region},
		Tenant:                label,
	}
	if c.homing != nil {
		if near := near(c.homing, r); near.choice() {
			answer.Nearest = &near
		}
	}
	answer.bind(c.bindings, r)
	answer.Branding = c.brand
	if answer.Login = c.cfg.Login.below(base); answer.Login != nil {
		answer.ConferenceRequestURL = "" // asked by XMPP, the node knows whose stream becomes that of a host
	}
	if answer.Login != nil && len(answer.Login.OpenID) > 0 {
		answer.TokenAuthURL = answer.Login.OpenID[0].URL + "?room={room}&state={state}"
	}
	text, err := withMore(answer, c.cfg.Client.Extra)
	if err != nil {
		http.Error(w, "config.js cannot be written", http.StatusInternalServerError)
		c.cfg.Log.Error("config.js cannot be written", "error", err)
		return
	}
	header := w.Header()
	header.Set("Content-Type", "text/javascript; charset=utf-8")
	header.Set("Cache-Control", "no-store") // it says how this client came
	header.Set("X-Content-Type-Options", "nosniff")
	_, _ = fmt.Fprintf(w, "var config = %s;\n", text)
}

// below returns the same with addresses below a URL.
func (l *Login) below(base string) *Login {
	if l == nil {
		return nil
	}
	one := *l
	one.OpenID = slices.Clone(l.OpenID)
	for i := range one.OpenID {
		one.OpenID[i].URL = base + one.OpenID[i].URL
	}
	return &one
}

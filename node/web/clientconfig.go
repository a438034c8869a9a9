package web

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// clientConfig serves /config.js, the configuration of Jitsi clients. Its URLs use the scheme and host of the client's
// request. Jitsi's clients prefer "websocket" to "bosh". "deploymentInfo" has no shard: a client leaves its conference
// when the shard changes, and all nodes act as one.
//
// These keys go beyond what Jitsi clients know:
//
//	nearest   the response of /api/v1/nearest for the same ?room=, if other nodes have their own address
//	tenant    the tenant, below a tenant's path; hosts.muc then names the tenant's rooms
//	branding  the organisation's look of the page
//	login     the available login methods
//	embed     the origins that may frame and command the page
//	inviteUrl the base of invitation links, at a node's own origin
//
// The organisation's other client settings are merged in and take precedence. Jitsi Meet supports one OpenID Connect
// provider, through "tokenAuthUrl", into which it substitutes the room and its own settings. It gets the first
// provider.
type clientConfig struct {
	cfg      Config
	homing   Homing   // may be nil
	bindings Bindings // may be nil
	brand    branding
}

type (
	configJS struct {
		Hosts                 hostNames       `json:"hosts"`
		Websocket             string          `json:"websocket"`
		WebsocketKeepAliveURL string          `json:"websocketKeepAliveUrl"`
		BOSH                  string          `json:"bosh"`
		Testing               testingKeys     `json:"testing"`
		EnableWebsocketResume bool            `json:"enableWebsocketResume"`
		EnableICERestart      bool            `json:"enableIceRestart"`
		XMPPPing              xmppPing        `json:"xmppPing"`
		ConferenceRequestURL  string          `json:"conferenceRequestUrl,omitempty"`
		P2P                   p2p             `json:"p2p"`
		BridgeChannel         bridgeChannel   `json:"bridgeChannel"`
		VideoQuality          videoQuality    `json:"videoQuality"`
		Flags                 flags           `json:"flags"`
		UseTurnUDP            bool            `json:"useTurnUdp"`
		DeploymentInfo        deploymentInfo  `json:"deploymentInfo"`
		RecordingService      enabled         `json:"recordingService,omitzero"`
		Transcription         enabled         `json:"transcription,omitzero"`
		LiveStreaming         enabled         `json:"liveStreaming,omitzero"`
		Tenant                string          `json:"tenant,omitempty"`
		Nearest               *Nearest        `json:"nearest,omitempty"`
		Binding               *Placement      `json:"binding,omitempty"`
		Branding              branding        `json:"branding,omitzero"`
		Login                 *Login          `json:"login,omitempty"`
		Embed                 []config.Origin `json:"embed,omitempty"`
		InviteURL             string          `json:"inviteUrl,omitempty"`
		TokenAuthURL          string          `json:"tokenAuthUrl,omitempty"`
		DialInNumbersURL      string          `json:"dialInNumbersUrl,omitempty"`
		DialInConfCodeURL     string          `json:"dialInConfCodeUrl,omitempty"`
	}
	hostNames struct {
		Domain string `json:"domain"`
		MUC    string `json:"muc"`
		Focus  string `json:"focus"`
	}
	// xmppPing configures how an idle client detects that its node is gone. Times are in milliseconds.
	xmppPing struct {
		Interval  int `json:"interval"`
		Timeout   int `json:"timeout"`
		Threshold int `json:"threshold"` // number of pings that may time out
	}
	testingKeys struct {
		// The percentage of the mobile apps of 2023 that use the WebSocket instead of BOSH.
		MobileXMPPWsThreshold int `json:"mobileXmppWsThreshold"`
	}
	p2p struct {
		Enabled     bool     `json:"enabled"`
		StunServers []string `json:"stunServers"` // set to empty because the client's default is a jitsi.net server
	}
	enabled struct {
		Enabled bool `json:"enabled"`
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

// defaultPing makes a client leave an unresponsive node after 3.2 to 5.4 s. It resumes up to 3 s later, and so has a new
// standby in about 10 s at most. With their own defaults Jitsi clients take 15 to 35 s. A shorter timeout would close
// connections that merely lose packets. The interval exceeds that of the stream's keep-alives, which replace the pings.
var defaultPing = xmppPing{Interval: 1200, Timeout: 3000, Threshold: 1}

// ServeHTTP writes one script that sets the global variable config.
func (c clientConfig) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	base := r.URL.Scheme + "://" + r.Host + r.Header.Get(forwarded.PrefixHeader)
	rooms := mapper.Mapper{Domain: c.cfg.Domain}.Rooms()
	label := mapper.Tenant(r.PathValue(tenantParam))
	if label != "" {
		rooms = "conference." + label + "." + c.cfg.Domain
	}
	socket := strings.Replace(base, "http", "ws", 1)
	js := configJS{
		Hosts:                 hostNames{Domain: c.cfg.Domain, MUC: rooms, Focus: "focus." + c.cfg.Domain},
		Websocket:             socket + "/xmpp-websocket",
		WebsocketKeepAliveURL: base + "/xmpp-websocket",
		BOSH:                  base + "/http-bind",
		Testing:               testingKeys{MobileXMPPWsThreshold: 100},
		EnableWebsocketResume: true,
		EnableICERestart:      true,
		XMPPPing:              defaultPing,
		ConferenceRequestURL:  base + "/conference-request/v1",
		P2P:                   p2p{StunServers: []string{}},
		BridgeChannel:         bridgeChannel{PreferSCTP: c.cfg.Client.PreferSCTP},
		VideoQuality:          videoQuality{CodecPreferenceOrder: nonNil(c.cfg.Codecs)},
		Flags:                 flags{SSRCRewritingEnabled: true},
		UseTurnUDP:            true,
		DeploymentInfo:        deploymentInfo{Region: c.cfg.Region},
		RecordingService:      enabled{c.cfg.Recorder.Offers(recording.File)},
		LiveStreaming:         enabled{c.cfg.Recorder.Offers(recording.Stream)},
		Transcription:         enabled{c.cfg.Transcription},
		Tenant:                label,
		Embed:                 c.cfg.Embed,
		InviteURL:             inviteURL(r, c.cfg, c.homing),
	}
	if c.homing != nil {
		if near := nearestFor(c.homing, r, queriedRoom(r)); near.hasAlternative() {
			js.Nearest = &near
		}
	}
	if len(c.cfg.DialIn.Numbers) > 0 {
		js.DialInNumbersURL = base + dialInNumbersPath
		js.DialInConfCodeURL = base + dialInPINPath
	}
	js.applyBinding(c.bindings, r)
	js.Branding = c.brand
	js.Login = c.cfg.Login.withBaseURL(base)
	if js.Login != nil {
		js.ConferenceRequestURL = "" // over XMPP, the node knows which stream to promote to a host's
	}
	if js.Login != nil && len(js.Login.OpenID) > 0 {
		js.TokenAuthURL = js.Login.OpenID[0].URL + "?room={room}&state={state}"
	}
	// Another node may record, even if this one does not. A value that was copied from Jitsi would show the recorder as a person.
	recorder := map[string]any{"hiddenDomain": recording.HiddenDomain(c.cfg.Domain)}
	text, err := marshalWithOverrides(js, cmp.Or(c.cfg.Modules, builtin.Modules).ClientConfig(), c.cfg.Client.Extra, recorder)
	if err != nil {
		http.Error(w, "cannot generate config.js", http.StatusInternalServerError)
		c.cfg.Log.Error("cannot generate config.js", "error", err)
		return
	}
	header := w.Header()
	header.Set("Content-Type", "text/javascript; charset=utf-8")
	header.Set("Cache-Control", "no-store") // the content depends on this client's request
	header.Set("X-Content-Type-Options", "nosniff")
	_, _ = fmt.Fprintf(w, "var config = %s;\n", text)
}

// withBaseURL returns a copy whose provider URLs are prefixed with base.
func (l *Login) withBaseURL(base string) *Login {
	if l == nil {
		return nil
	}
	copied := *l
	copied.OpenID = slices.Clone(l.OpenID)
	for i := range copied.OpenID {
		copied.OpenID[i].URL = base + copied.OpenID[i].URL
	}
	return &copied
}

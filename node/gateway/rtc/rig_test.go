package rtc

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/ice/v4"
	"github.com/pion/logging"
	"github.com/pion/transport/v4/stdnet"
	"github.com/pion/webrtc/v4"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/signaling/domain"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

// offer is as minimal as ffmpeg's.
var offer = strings.ReplaceAll(`v=0
o=- 1 2 IN IP4 127.0.0.1
s=-
t=0 0
a=group:BUNDLE 0 1
m=audio 9 UDP/TLS/RTP/SAVPF 111
c=IN IP4 0.0.0.0
a=ice-ufrag:abcd
a=ice-pwd:0123456789012345678901
a=fingerprint:sha-256 `+strings.Repeat("AB:", 31)+`AB
a=setup:passive
a=mid:0
a=sendonly
a=rtcp-mux
a=rtpmap:111 opus/48000/2
a=ssrc:1 cname:c
m=video 9 UDP/TLS/RTP/SAVPF 106 105
a=mid:1
a=sendonly
a=rtpmap:106 H264/90000
a=fmtp:106 packetization-mode=1;profile-level-id=640c1f
a=rtcp-fb:106 nack
a=rtpmap:105 rtx/90000
a=fmtp:105 apt=106
a=ssrc:2 cname:c
`, "\n", "\r\n")

// alone is the gatherer of a node without peers.
type alone struct{}

func (alone) Offer(http.ResponseWriter, *http.Request, string, bool) bool { return false }

func (alone) Spill(http.ResponseWriter, *http.Request, string) bool { return false }

// rig is an endpoint that admits the token "key", on a simulated network.
type rig struct {
	t        *testing.T
	network  *simnet.Network
	edge     *edge.Edge
	server   *Server
	endpoint *Endpoint
	last     *Session
	origin   string // of the node that takes the room instead
	away     bool
}

func withRig(t *testing.T, test func(*testing.T, *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, network: simnet.New(1)}
		defer r.network.Close()
		r.network.SetDefault(simnet.Link{Delay: 10 * time.Millisecond})
		var err error
		r.edge, err = edge.Listen(edge.Config{Listen: "10.0.0.1:10000", ListenPacket: simnet.Sockets{Host: r.network.Host("10.0.0.1")}.ListenPacket})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = r.edge.Close() }()
		r.server = r.newServer("a")
		defer r.server.Close()
		r.endpoint = r.server.NewEndpoint(EndpointConfig{Direction: Ingest, MaxSessions: func() int { return 2 }, Accept: func(_ context.Context, s *Session) error {
			if s.Token != "key" {
				return Refuse(http.StatusUnauthorized, "want the key")
			}
			r.last = s
			_, err := s.NewPeerConnection(s.Offer.Audio, s.Offer.Video, nil)
			return err
		}})
		test(t, r)
	})
}

func (r *rig) newServer(name identity.Name) *Server {
	return NewServer(Config{
		Gatherer: alone{},
		Name:     name, Domain: "meet.test", Edge: r.edge, Peers: r, Log: slog.New(slog.DiscardHandler),
		Candidates: func(string) []edge.Candidate { return r.edge.Candidates() },
		Place:      func(*http.Request, string) (string, bool) { return r.origin, !r.away },
		ICEServers: func(string) []domain.Service {
			return []domain.Service{{Type: "stun", Host: "[fd00::1]", Port: 3478}, {Type: "turn", Host: "10.0.0.1", Port: 3478, Transport: "udp", Username: "u", Password: "p"}}
		},
	})
}

func (*rig) Gossiped() []member.Member { return []member.Member{{Name: "a"}, {Name: "b"}} }

func (r *rig) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(r.respond).Do(peer, req)
}

func (r *rig) respond(ctx context.Context, peer member.Member, task []byte) ([]byte, error) {
	if peer.Name != "a" {
		return nil, net.ErrClosed
	}
	response, _ := testrpc.Post(ctx, r.server.Serve, "b", task)
	return response, nil
}

// send makes a request to /whip/<room>[/<session>], with headers as pairs.
func send(to *Endpoint, method, url, body string, headers ...string) *httptest.ResponseRecorder {
	request := httptest.NewRequestWithContext(context.Background(), method, url, strings.NewReader(body))
	parts := append(strings.Split(request.URL.EscapedPath(), "/"), "")
	request.SetPathValue("room", parts[2])
	request.SetPathValue("session", parts[3])
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response := httptest.NewRecorder()
	to.ServeHTTP(response, request)
	synctest.Wait()
	return response
}

const endpointURL = "https://meet.test/whip/All%20Hands"

func (r *rig) post(body string) *httptest.ResponseRecorder {
	return send(r.endpoint, http.MethodPost, endpointURL, body, "Content-Type", sdpType, "Authorization", "bearer key")
}

// connect offers audio and a data channel from pion, and applies the answer.
func (r *rig) connect() (*webrtc.PeerConnection, *simnet.Host) {
	host := r.network.Host("10.0.0.2")
	conn, err := host.ListenPacket("udp", "10.0.0.2:0")
	r.must(err)
	var settings webrtc.SettingEngine
	settings.LoggerFactory = &logging.DefaultLoggerFactory{Writer: io.Discard}
	settings.SetNet(new(stdnet.Net))
	settings.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	settings.SetICEUDPMux(webrtc.NewICEUDPMux(settings.LoggerFactory.NewLogger(""), conn))
	pc, err := webrtc.NewAPI(webrtc.WithSettingEngine(settings)).NewPeerConnection(webrtc.Configuration{})
	r.must(err)
	r.t.Cleanup(func() { _ = pc.GracefulClose() })
	_, err = pc.AddTransceiverFromKind(webrtc.RTPCodecTypeAudio, webrtc.RTPTransceiverInit{Direction: webrtc.RTPTransceiverDirectionSendonly})
	r.must(err)
	_, err = pc.CreateDataChannel("unused", nil)
	r.must(err)
	local, err := pc.CreateOffer(nil)
	r.must(err)
	r.must(pc.SetLocalDescription(local))
	answer := r.post(local.SDP).Body.String()
	if !strings.Contains(answer, "m=application 0 ") {
		r.t.Errorf("the data channel is not rejected:\n%s", answer)
	}
	r.must(pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeAnswer, SDP: answer}))
	time.Sleep(2 * time.Second)
	select {
	case <-r.last.Connected():
	default:
		r.t.Fatal("the session has not connected")
	}
	return pc, host
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

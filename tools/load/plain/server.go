// Package plain is the control of every benchmark: the shortest fan-out that pion/webrtc allows, without interceptors or with
// those that pion has by default. What a publisher sends is read from a TrackRemote and written to one TrackLocalStaticRTP per
// kind, as pion's own broadcast example does. It runs as a process of its own, so that its CPU can be read.
//
// Signalling is two HTTP requests per participant, the server being the offerer (so that it is the DTLS server and
// controls ICE, as a node does):
//
//	POST /offer?role=publish|subscribe|both&seat=K&first=F&of=N&video=L   -> X-Id header, SDP offer
//	POST /answer?id=I  with an SDP answer
//
// A room is N seats (default 1) from seat F on (default 0), and a publisher has seat K (default 0).
// Everybody subscribes to all seats of the room but their own, so a join
// causes no renegotiation. A seat publishes audio and L video encodings (default 1; 0 for none). The last encoding is
// forwarded, and the others are read and dropped. GET /allocated returns the number of heap allocations since the
// start.
package plain

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"runtime/metrics"
	"strconv"
	"sync"

	"github.com/pion/ice/v4"
	"github.com/pion/interceptor"
	"github.com/pion/rtcp"
	"github.com/pion/webrtc/v4"
)

// Server forwards every publisher to everybody in its room.
type Server struct {
	api *webrtc.API
	mux ice.UDPMux

	mu     sync.Mutex
	closed bool
	next   int
	seats  map[int]*seat
	peers  map[int]*webrtc.PeerConnection
	wg     sync.WaitGroup
}

// seat holds the outgoing tracks of one publisher.
type seat struct{ audio, video *webrtc.TrackLocalStaticRTP }

var (
	opus = webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeOpus, ClockRate: 48000, Channels: 2}
	vp8  = webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeVP8, ClockRate: 90000}
)

// NewServer returns a server whose media goes through socket, which Close closes.
func NewServer(socket net.PacketConn, interceptors bool) (*Server, error) {
	engine, err := newEngine()
	if err != nil {
		return nil, err
	}
	registry := new(interceptor.Registry)
	if interceptors {
		if err := webrtc.RegisterDefaultInterceptors(engine, registry); err != nil {
			return nil, fmt.Errorf("register interceptors: %w", err)
		}
	}
	var settings webrtc.SettingEngine
	mux := ice.NewUDPMuxDefault(ice.UDPMuxParams{UDPConn: socket})
	settings.SetICEUDPMux(mux)
	settings.SetIncludeLoopbackCandidate(true)
	settings.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	return &Server{
		api:   webrtc.NewAPI(webrtc.WithMediaEngine(engine), webrtc.WithSettingEngine(settings), webrtc.WithInterceptorRegistry(registry)),
		mux:   mux,
		seats: make(map[int]*seat),
		peers: make(map[int]*webrtc.PeerConnection),
	}, nil
}

func newEngine() (*webrtc.MediaEngine, error) {
	engine := new(webrtc.MediaEngine)
	for _, c := range []struct {
		kind webrtc.RTPCodecType
		p    webrtc.RTPCodecParameters
	}{
		{webrtc.RTPCodecTypeAudio, webrtc.RTPCodecParameters{RTPCodecCapability: opus, PayloadType: 111}},
		{webrtc.RTPCodecTypeVideo, webrtc.RTPCodecParameters{RTPCodecCapability: vp8, PayloadType: 100}},
	} {
		if err := engine.RegisterCodec(c.p, c.kind); err != nil {
			return nil, fmt.Errorf("register codec: %w", err)
		}
	}
	return engine, nil
}

// seat returns seat k, and creates it if necessary.
func (s *Server) seat(k int) (*seat, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at := s.seats[k]; at != nil {
		return at, nil
	}
	stream := fmt.Sprintf("s%d", k)
	audio, err := webrtc.NewTrackLocalStaticRTP(opus, "a", stream)
	if err != nil {
		return nil, err
	}
	video, err := webrtc.NewTrackLocalStaticRTP(vp8, "v", stream)
	if err != nil {
		return nil, err
	}
	s.seats[k] = &seat{audio, video}
	return s.seats[k], nil
}

// ServeHTTP handles signalling.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var err error
	switch r.URL.Path {
	case "/offer":
		var a offerRequest
		if a, err = parse(r.URL.Query()); err == nil {
			err = s.offer(w, a)
		}
	case "/allocated":
		_, err = fmt.Fprintln(w, allocated())
	case "/answer":
		err = s.answer(r)
	default:
		http.NotFound(w, r)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

type offerRequest struct {
	role                   string
	seat, first, of, video int
}

func parse(q url.Values) (offerRequest, error) {
	a := offerRequest{role: q.Get("role"), of: 1, video: 1}
	for _, n := range []struct {
		name string
		to   *int
	}{{"seat", &a.seat}, {"first", &a.first}, {"of", &a.of}, {"video", &a.video}} {
		if q.Get(n.name) == "" {
			continue
		}
		var err error
		if *n.to, err = strconv.Atoi(q.Get(n.name)); err != nil || *n.to < 0 || *n.to > 1000 {
			return a, fmt.Errorf("%s is %q", n.name, q.Get(n.name))
		}
	}
	return a, nil
}

// allocated returns how many objects this process allocated on the heap.
func allocated() uint64 {
	s := []metrics.Sample{{Name: "/gc/heap/allocs:objects"}}
	metrics.Read(s)
	return s[0].Value.Uint64()
}

func (s *Server) offer(w http.ResponseWriter, a offerRequest) error {
	pc, err := s.api.NewPeerConnection(webrtc.Configuration{})
	if err != nil {
		return fmt.Errorf("make peer: %w", err)
	}
	s.mu.Lock()
	id := s.next
	s.next++
	s.peers[id] = pc
	s.mu.Unlock()
	pc.OnConnectionStateChange(func(state webrtc.PeerConnectionState) {
		if state == webrtc.PeerConnectionStateFailed || state == webrtc.PeerConnectionStateClosed {
			s.remove(id)
		}
	})
	sdp, err := s.describe(pc, a)
	if err != nil {
		s.remove(id)
		return err
	}
	w.Header().Set("X-Id", strconv.Itoa(id))
	_, err = io.WriteString(w, sdp)
	return err
}

func (s *Server) describe(pc *webrtc.PeerConnection, a offerRequest) (string, error) {
	if a.role != "subscribe" {
		if err := s.receive(pc, a); err != nil {
			return "", err
		}
	}
	if a.role != "publish" {
		for k := a.first; k < a.first+a.of; k++ {
			if a.role == "both" && k == a.seat {
				continue
			}
			if err := s.send(pc, k, a.video > 0); err != nil {
				return "", err
			}
		}
	}
	offer, err := pc.CreateOffer(nil)
	if err != nil {
		return "", fmt.Errorf("make offer: %w", err)
	}
	gathered := webrtc.GatheringCompletePromise(pc)
	if err := pc.SetLocalDescription(offer); err != nil {
		return "", fmt.Errorf("set offer: %w", err)
	}
	<-gathered
	return pc.LocalDescription().SDP, nil
}

func (s *Server) receive(pc *webrtc.PeerConnection, a offerRequest) error {
	at, err := s.seat(a.seat)
	if err != nil {
		return err
	}
	to := make(map[*webrtc.RTPReceiver]*webrtc.TrackLocalStaticRTP)
	for i := range 1 + a.video {
		kind, out := webrtc.RTPCodecTypeVideo, (*webrtc.TrackLocalStaticRTP)(nil)
		switch i {
		case 0:
			kind, out = webrtc.RTPCodecTypeAudio, at.audio
		case a.video:
			out = at.video
		}
		t, err := pc.AddTransceiverFromKind(kind, webrtc.RTPTransceiverInit{Direction: webrtc.RTPTransceiverDirectionRecvonly})
		if err != nil {
			return fmt.Errorf("add transceiver: %w", err)
		}
		to[t.Receiver()] = out
	}
	pc.OnTrack(func(t *webrtc.TrackRemote, r *webrtc.RTPReceiver) { forward(pc, t, to[r]) })
	return nil
}

func (s *Server) send(pc *webrtc.PeerConnection, k int, video bool) error {
	at, err := s.seat(k)
	if err != nil {
		return err
	}
	tracks := []*webrtc.TrackLocalStaticRTP{at.audio}
	if video {
		tracks = append(tracks, at.video)
	}
	for _, track := range tracks {
		t, err := pc.AddTransceiverFromTrack(track, webrtc.RTPTransceiverInit{Direction: webrtc.RTPTransceiverDirectionSendonly})
		if err != nil {
			return fmt.Errorf("add track: %w", err)
		}
		s.wg.Go(func() { drain(t.Sender()) })
	}
	return nil
}

func (s *Server) answer(r *http.Request) error {
	id, err := strconv.Atoi(r.URL.Query().Get("id"))
	if err != nil {
		return fmt.Errorf("id: %w", err)
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, 64<<10))
	if err != nil {
		return err
	}
	s.mu.Lock()
	pc := s.peers[id]
	s.mu.Unlock()
	if pc == nil {
		return fmt.Errorf("no peer %d", id)
	}
	return pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeAnswer, SDP: string(body)})
}

func (s *Server) remove(id int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	pc := s.peers[id]
	delete(s.peers, id)
	if pc != nil && !s.closed {
		// This runs in the connection's own callback, which cannot wait for Close.
		s.wg.Go(func() { _ = pc.Close() })
	}
}

// forward is the code under measurement. If out is nil, packets are dropped.
func forward(pc *webrtc.PeerConnection, t *webrtc.TrackRemote, out *webrtc.TrackLocalStaticRTP) {
	if t.Kind() == webrtc.RTPCodecTypeVideo {
		_ = pc.WriteRTCP([]rtcp.Packet{&rtcp.PictureLossIndication{MediaSSRC: uint32(t.SSRC())}})
	}
	buf := make([]byte, 1500)
	for {
		n, _, err := t.Read(buf)
		if err != nil {
			return
		}
		if out != nil {
			_, _ = out.Write(buf[:n]) // an error concerns one subscriber that has left
		}
	}
}

func drain(sender *webrtc.RTPSender) {
	buf := make([]byte, 1500)
	for {
		if _, _, err := sender.Read(buf); err != nil {
			return
		}
	}
}

// Close closes every peer and the socket, and waits.
func (s *Server) Close() {
	s.mu.Lock()
	s.closed = true
	for id, pc := range s.peers {
		delete(s.peers, id)
		s.wg.Go(func() { _ = pc.GracefulClose() })
	}
	s.mu.Unlock()
	s.wg.Wait()
	_ = s.mux.Close()
}

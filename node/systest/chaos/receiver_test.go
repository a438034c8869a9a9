package chaos

import (
	"encoding/binary"
	"encoding/json"
	"maps"
	"sync"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// track is what arrives on one SSRC.
type track struct {
	source      string // by the payload
	video       bool
	height      int
	seq         uint16
	decodable   bool // no packet is missing since a keyframe
	lastPLI     time.Time
	lastArrival time.Time
	played      int // packets, of video those that can be decoded
}

// receiver plays what a session receives, and asks for keyframes as a decoder does.
type receiver struct {
	lock            sync.Mutex
	tracks          map[uint32]track
	announced       map[uint32]string // by source-add, for a client without SSRC rewriting
	retransmissions int
	heard           time.Time
}

func newReceiver() *receiver {
	return &receiver{tracks: map[uint32]track{}, announced: map[uint32]string{}}
}

func (r *receiver) touch() {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.heard = time.Now()
}

func (r *receiver) silence() time.Duration {
	r.lock.Lock()
	defer r.lock.Unlock()
	return time.Since(r.heard)
}

// audible returns how many audio sources are arriving.
func (r *receiver) audible() (n int) {
	r.lock.Lock()
	defer r.lock.Unlock()
	for _, t := range r.tracks {
		if !t.video && time.Since(t.lastArrival) < time.Second {
			n++
		}
	}
	return n
}

func (r *receiver) onJingle(jingle *stanza.Element) {
	r.lock.Lock()
	defer r.lock.Unlock()
	action := jingle.Attr("action")
	if action == "session-initiate" {
		clear(r.tracks)
		clear(r.announced)
	}
	compact := jingle.Child("http://jitsi.org/jitmeet", "json-message")
	if compact == nil {
		return
	}
	// Per owner: video sources, their groups, audio sources.
	var m struct{ Sources map[string][]json.RawMessage }
	_ = json.Unmarshal([]byte(compact.Text), &m) // what cannot be read is missed by the checks
	for _, parts := range m.Sources {
		for i := 0; i < len(parts); i += 2 {
			var sources []struct {
				SSRC uint32 `json:"s"`
				Name string `json:"n"`
			}
			_ = json.Unmarshal(parts[i], &sources)
			for _, s := range sources {
				if action == "source-remove" {
					delete(r.announced, s.SSRC)
				} else {
					r.announced[s.SSRC] = s.Name
				}
			}
		}
	}
}

func (r *receiver) onRTP(h *rtp.Header, packet []byte, arrived time.Time) {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.heard = arrived
	var p rtp.Packet
	if p.Unmarshal(packet) != nil || len(p.Payload) <= tagOffset {
		return // padding
	}
	if h.PayloadType == payloadRTX {
		r.retransmissions++
		return
	}
	t, known := r.tracks[h.SSRC]
	if known && int16(h.SequenceNumber-t.seq) <= 0 && arrived.Sub(t.lastArrival) < time.Second {
		return // too late to be played
	}
	source, height := string(p.Payload[tagOffset:]), int(binary.LittleEndian.Uint16(p.Payload[14:]))
	if source != t.source || height != t.height {
		t.played, t.decodable = 0, false
	}
	t.video = h.PayloadType == payloadVP8
	t.decodable = !t.video || p.Payload[6]&1 == 0 || t.decodable && h.SequenceNumber == t.seq+1
	t.source, t.height, t.seq, t.lastArrival = source, height, h.SequenceNumber, arrived
	if t.decodable {
		t.played++
	}
	r.tracks[h.SSRC] = t
}

// sendFeedback asks for the keyframes that are missing. With nack it also asks for the last 17 packets of every SSRC, whatever has
// become of their source.
func (r *receiver) sendFeedback(transport *participant.Transport, nack bool) {
	var feedback []rtcp.Packet
	r.lock.Lock()
	for ssrc, t := range r.tracks {
		if !t.decodable && time.Since(t.lastArrival) < time.Second && time.Since(t.lastPLI) >= time.Second {
			t.lastPLI = time.Now()
			r.tracks[ssrc] = t
			feedback = append(feedback, &rtcp.PictureLossIndication{SenderSSRC: ownSSRCs.Audio, MediaSSRC: ssrc})
		}
		if nack {
			pair := rtcp.NackPair{PacketID: t.seq - 16, LostPackets: 0xffff}
			feedback = append(feedback, &rtcp.TransportLayerNack{SenderSSRC: ownSSRCs.Audio, MediaSSRC: ssrc, Nacks: []rtcp.NackPair{pair}})
		}
	}
	r.lock.Unlock()
	if len(feedback) == 0 {
		return
	}
	raw, err := rtcp.Marshal(append([]rtcp.Packet{&rtcp.ReceiverReport{SSRC: ownSSRCs.Audio}}, feedback...))
	if err != nil {
		panic(err)
	}
	_ = transport.WriteRTCP(raw) // it fails while the session connects
}

// window is what a receiver got since the previous one.
type window struct {
	tracks          map[uint32]track
	announced       map[uint32]string
	retransmissions int
}

func (r *receiver) takeWindow() window {
	r.lock.Lock()
	defer r.lock.Unlock()
	w := window{maps.Clone(r.tracks), maps.Clone(r.announced), r.retransmissions}
	r.retransmissions = 0
	for ssrc, t := range r.tracks {
		t.played = 0
		r.tracks[ssrc] = t
	}
	return w
}

// The lab adds this file to node/edge when it builds its test node (tapped_test.go). No release contains it.

package edge

import (
	"bytes"
	"net/http"
	"os"
	"slices"
	"sync"

	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"
)

const tapOpus, tapVP8 = 111, 100 // payload types of a node's offer

// mediaTap keeps what the node receives, after SRTP. It can also record frames, and forward those instead of new ones.
var mediaTap struct {
	sync.Mutex
	received []byte
	mode     string             // record, play or forward
	frames   map[uint8][][]byte // by payload type
}

func init() {
	if !slices.Contains(os.Args, "run") {
		return
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/received", func(w http.ResponseWriter, _ *http.Request) {
		mediaTap.Lock()
		received := mediaTap.received
		mediaTap.received = nil
		mediaTap.Unlock()
		_, _ = w.Write(received)
	})
	mux.HandleFunc("/mode/{mode}", func(_ http.ResponseWriter, r *http.Request) {
		mediaTap.Lock()
		defer mediaTap.Unlock()
		if mediaTap.mode = r.PathValue("mode"); mediaTap.mode == "record" {
			mediaTap.frames = make(map[uint8][][]byte)
		}
	})
	go func() { panic(http.ListenAndServe("127.0.0.1:9191", mux)) }()
}

func tapRTCP(compound []byte) []byte {
	mediaTap.Lock()
	defer mediaTap.Unlock()
	mediaTap.received = append(mediaTap.received, compound...)
	return compound
}

// tapRTP records and replaces only frames that fit into one packet, so that sequence numbers stay as they are.
func tapRTP(packet []byte) []byte {
	mediaTap.Lock()
	defer mediaTap.Unlock()
	mediaTap.received = append(mediaTap.received, packet...)
	var p rtp.Packet
	if p.Unmarshal(packet) != nil || p.Padding || len(p.Payload) == 0 {
		return packet
	}
	frame := p.Payload
	if p.PayloadType != tapOpus {
		var vp8 codecs.VP8Packet
		if _, err := vp8.Unmarshal(p.Payload); err != nil || p.PayloadType != tapVP8 || vp8.S != 1 || !p.Marker {
			return packet
		}
		frame = vp8.Payload
	}
	switch recorded := mediaTap.frames[p.PayloadType]; {
	case mediaTap.mode == "record":
		mediaTap.frames[p.PayloadType] = append(recorded, bytes.Clone(frame))
	case mediaTap.mode == "play" && len(recorded) > 0:
		mediaTap.frames[p.PayloadType] = append(recorded[1:], recorded[0])
		return append(append(make([]byte, 0, 2048), packet[:len(packet)-len(frame)]...), recorded[0]...)
	}
	return packet
}

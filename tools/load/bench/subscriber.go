package bench

import (
	"encoding/binary"
	"sync"
	"time"

	"github.com/pion/interceptor/pkg/twcc"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// subscriber counts what one client receives, and sends its RTCP.
type subscriber struct {
	*load.Receiver
	to *participant.Transport // for its feedback

	mu       sync.Mutex
	first    [2]time.Time   // arrival of the first audio and the first video packet
	recorder *twcc.Recorder // nil when the server does not ask for feedback
}

func newSubscriber(feedback bool) *subscriber {
	e := &subscriber{Receiver: load.NewReceiver()}
	if feedback {
		e.recorder = twcc.NewRecorder(1)
	}
	return e
}

// RTP takes one packet.
func (e *subscriber) RTP(h *rtp.Header, packet []byte, arrived time.Time) {
	e.Receiver.RTP(h, packet, arrived)
	kind := 1
	if h.PayloadType == payloadOpus {
		kind = 0
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.first[kind].IsZero() {
		e.first[kind] = arrived
	}
	if e.recorder != nil {
		if ext := h.GetExtension(5); len(ext) == 2 {
			e.recorder.Record(h.SSRC, binary.BigEndian.Uint16(ext), arrived.UnixMicro())
		}
	}
}

// firstArrivals returns when the first packet of any kind arrived, and the first of video.
func (e *subscriber) firstArrivals() (any, video time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	any, video = e.first[0], e.first[1]
	if any.IsZero() || !video.IsZero() && video.Before(any) {
		any = video
	}
	return any, video
}

// sendTWCC sends transport-wide feedback on the packets since the last call.
func (e *subscriber) sendTWCC() {
	if e.recorder == nil || e.to == nil {
		return
	}
	e.mu.Lock()
	packets := e.recorder.BuildFeedbackPacket()
	e.mu.Unlock()
	for _, p := range packets {
		if raw, err := rtcp.Marshal([]rtcp.Packet{p}); err == nil {
			_ = e.to.WriteRTCP(raw) // a closed socket shows as loss
		}
	}
}

// report sends a receiver report.
func (e *subscriber) report() {
	if e.to == nil {
		return
	}
	if raw := e.Report(); raw != nil {
		_ = e.to.WriteRTCP(raw)
	}
}

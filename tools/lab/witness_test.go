//go:build lab && linux

package lab_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// witness is a participant without a browser, at a node that does not fail. It speaks all the time, and records the gaps in what it hears.
type witness struct {
	*participant.Participant
	leave func()

	mu     sync.Mutex
	latest map[uint32]time.Time // by SSRC
	gaps   map[uint32][]gap
}

func (m *mesh) witness(node *lab.Member, domain, room string) *witness {
	m.Helper()
	w := &witness{latest: map[uint32]time.Time{}, gaps: map[uint32][]gap{}}
	joining, cancel := context.WithTimeout(m.Context(), 20*time.Second)
	defer cancel()
	var err error
	w.Participant, err = participant.Join(joining, participant.Config{
		URL:    fmt.Sprintf("ws://%s/xmpp-websocket?room=%s", strings.TrimPrefix(node.Origin(), "http://"), room),
		Domain: domain, Room: room, Name: "witness", Network: m.lab.Client(node.Region), SSRCs: participant.SSRCs{Audio: 1}, OnRTP: w.rtp,
	})
	m.must(err)
	m.must(w.AwaitMedia(joining))
	m.must(w.RequestVideo(0, nil))
	present, stop := context.WithCancel(m.Context())
	var speaking sync.WaitGroup
	speaking.Go(func() { w.speak(present) })
	w.leave = sync.OnceFunc(func() {
		stop()
		speaking.Wait()
		w.Leave()
	})
	m.Cleanup(w.leave)
	return w
}

func (w *witness) speak(ctx context.Context) {
	voice := load.NewPublisher(1, 0, 1)
	ticker := time.NewTicker(time.Second / load.OpusPerSecond)
	defer ticker.Stop()
	for {
		select {
		case now := <-ticker.C:
			if t := w.Transport(); t != nil {
				_ = t.WriteRTP(voice.Opus(now)) // the listeners notice
			}
		case <-ctx.Done():
			return
		}
	}
}

func (w *witness) rtp(h *rtp.Header, _ []byte, arrived time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if before, ok := w.latest[h.SSRC]; ok && arrived.Sub(before) > 50*ms {
		w.gaps[h.SSRC] = append(w.gaps[h.SSRC], gap{From: before.UnixMilli(), To: arrived.UnixMilli()})
	}
	w.latest[h.SSRC] = arrived
}

// gapsSince is [mesh.gapsSince] for audio.
func (w *witness) gapsSince(from time.Time) (gaps []gap) {
	sources := w.State().Maps
	w.mu.Lock()
	defer w.mu.Unlock()
	for ssrc, latest := range w.latest {
		owner, isAudio := strings.CutSuffix(sources[ssrc].Source, "-a0")
		if !isAudio {
			continue
		}
		gaps = append(gaps, gap{owner, "audio", latest.UnixMilli(), time.Now().UnixMilli()})
		for _, g := range w.gaps[ssrc] {
			if g.To > from.UnixMilli() {
				gaps = append(gaps, gap{owner, "audio", g.From, g.To})
			}
		}
	}
	return gaps
}

//go:build load

package bench

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// viewer counts the bits and frames that it receives, and notes each video's height.
type viewer struct {
	*participant.Participant

	mu     sync.Mutex
	bits   int
	height map[uint32]int // by SSRC
	frames map[uint32]int
}

func (v *viewer) take(h *rtp.Header, packet []byte, _ time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.bits += 8 * len(packet)
	if h.PayloadType != payloadVP8 {
		return
	}
	if begins, height := video(packet); begins {
		v.frames[h.SSRC]++
		if height > 0 {
			v.height[h.SSRC] = height
		}
	}
}

// video reports whether a packet starts a frame, and the height if that is a keyframe (RFC 7741 4.2, 4.3).
func video(packet []byte) (begins bool, height int) {
	var p rtp.Packet
	var frame codecs.VP8Packet
	if p.Unmarshal(packet) != nil {
		return false, 0
	}
	b, err := frame.Unmarshal(p.Payload)
	if err != nil || frame.S != 1 {
		return false, 0
	}
	if len(b) >= 10 && b[0]&1 == 0 {
		height = int(b[8]) | int(b[9])<<8&0x3fff
	}
	return true, height
}

// open forgets what was counted.
func (v *viewer) open() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.bits, v.frames = 0, map[uint32]int{}
}

// TestReceiversGetTheRequestedLayer has nine simulcast senders. A receiver with one large tile gets that video at 720p and the others
// at 180p, at either node, while another receiver requests 720p of all.
func TestReceiversGetTheRequestedLayer(t *testing.T) {
	const (
		senders = 9
		most    = 4_500_000 // bits a second
		window  = 4 * time.Second
	)
	cluster, err := load.StartCluster(t.Context(), program, 2)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cluster.Stop(); err != nil {
			t.Error(err)
		}
	})
	pool, err := udppool.NewPool()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { pool.Close() })
	p, err := tracePlan(VP8, 3)
	if err != nil {
		t.Fatal(err)
	}
	join := func(at int, cfg participant.Config) *participant.Participant {
		n := cluster.Nodes[at]
		cfg.URL, cfg.Domain, cfg.Room, cfg.Network = n.URL, n.Domain, "sizes", &network{Pool: pool}
		one, err := participant.Join(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(one.Leave)
		return one
	}
	var people []*participant.Participant
	var active []*publisher
	for i := range senders {
		ssrc := uint32(100 * (i + 1))
		cfg := participant.Config{Name: fmt.Sprintf("sender %d", i), SSRCs: participant.SSRCs{
			Audio: ssrc, Video: []uint32{ssrc + 1, ssrc + 3, ssrc + 5}, RTX: []uint32{ssrc + 2, ssrc + 4, ssrc + 6},
		}}
		f := newPublisher(i, senders, p, payloadVP8, ssrc, cfg.SSRCs.Video)
		cfg.OnRTCP = f.feedback
		people, active = append(people, join(0, cfg)), append(active, f)
	}
	look := func(at int, large bool) *viewer {
		v := &viewer{height: map[uint32]int{}, frames: map[uint32]int{}}
		v.Participant = join(at, participant.Config{Name: "viewer", OnRTP: v.take})
		if err := v.AwaitMedia(t.Context()); err != nil {
			t.Fatal(err)
		}
		height, own := 180, map[string]int{people[0].Endpoint(): 720}
		if large {
			height, own = 720, nil
		}
		if err := v.RequestVideo(height, own); err != nil {
			t.Fatal(err)
		}
		return v
	}
	viewers := []*viewer{look(0, false), look(1, false)}
	look(0, true)
	for i, f := range active {
		if err := people[i].AwaitMedia(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := people[i].RequestVideo(0, nil); err != nil {
			t.Fatal(err)
		}
		f.to = people[i].Transport()
	}
	ctx, stop := context.WithCancel(t.Context())
	var playing sync.WaitGroup
	playing.Go(func() {
		if err := (&generator{publishers: active}).run(ctx); err != nil {
			t.Error(err)
		}
	})
	time.Sleep(2 * window) // until everybody has what was asked for
	for _, v := range viewers {
		v.open()
	}
	time.Sleep(window)
	for i, v := range viewers {
		v.mu.Lock()
		rate := v.bits * int(time.Second) / int(window)
		large, small := 0, 0
		for ssrc, n := range v.frames {
			if n < int(window/time.Second)*10 {
				t.Errorf("viewer %d has %d frames of a camera in %v", i, n, window)
			}
			switch v.height[ssrc] {
			case 720:
				large++
			case 180:
				small++
			}
		}
		v.mu.Unlock()
		t.Logf("viewer %d gets %.2f Mbit/s, %d cameras in 720 lines, %d in 180", i, float64(rate)/1e6, large, small)
		if rate > most || large != 1 || small != senders-1 {
			t.Errorf("want at most %.1f Mbit/s, 1 and %d", most/1e6, senders-1)
		}
	}
	stop()
	playing.Wait()
}

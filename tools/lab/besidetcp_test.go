//go:build lab && long && linux

package lab_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/pion/rtp"
	"golang.org/x/sys/unix"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestLinkBesideTCP offers 9.5 Mbit/s of video to a link of 5 Mbit/s with 100 ms of RTT and of queue, alone and beside a download. Only video
// that reaches the viewer counts for the link: no padding, repair or link headers.
func TestLinkBesideTCP(t *testing.T) {
	const capacity, cameras = 5_000_000, 19
	m := newMesh(t, lab.Topology{
		Regions: []lab.Region{{Name: "eu"}, {Name: "us"}},
		Links:   []lab.Link{{A: "eu", B: "us", Impairment: wan.Impairment{Delay: 50 * ms, Rate: capacity, Queue: capacity / 8 / 10}}},
	}, "eu", "us")
	var video, download atomic.Int64
	viewer := m.joinSynthetic("us", participant.Config{OnRTP: func(h *rtp.Header, packet []byte, _ time.Time) {
		if !h.Padding {
			video.Add(int64(len(packet)))
		}
	}})
	for range cameras {
		m.publishVideo("eu")
	}
	m.subscribeAll(viewer, 720)

	shares := func(name string, window time.Duration) (ofVideo, ofDownload float64) {
		time.Sleep(10 * time.Second)
		video.Store(0)
		download.Store(0)
		time.Sleep(window)
		bytes := capacity / 8 * window.Seconds()
		ofVideo, ofDownload = float64(video.Load())/bytes, float64(download.Load())/bytes
		t.Logf("%s: video has %.0f %% of the link, TCP %.0f %%", name, 100*ofVideo, 100*ofDownload)
		return ofVideo, ofDownload
	}
	if alone, _ := shares("alone", 15*time.Second); alone < 0.5 {
		t.Error("video alone has less than half of the link")
	}
	status, err := m.lab.Node("eu").Run(t.Context(), program(t), "status")
	t.Log(status)
	if err != nil || !strings.Contains(status, " layers, ") {
		t.Errorf("atoll status does not show what is shed: %v", err)
	}
	for _, c := range []struct {
		algorithm string
		minVideo  float64 // percent
	}{{"cubic", 25}, {"bbr", 18}} {
		stop := m.download(m.lab.Node("eu"), m.lab.Node("us"), c.algorithm, &download)
		ofVideo, ofDownload := shares(c.algorithm, time.Minute)
		tier.AtLeast("% of the link for video beside "+c.algorithm, 100*ofVideo, c.minVideo, 25).Report(t)
		tier.AtLeast("% of the link for "+c.algorithm, 100*ofDownload, 25, 25).Report(t)
		stop()
	}
}

const syntheticRoom = "synthetic"

// joinSynthetic joins a client without a browser at its region's node until the test ends. By default it runs at the region's home.
func (m *mesh) joinSynthetic(region string, cfg participant.Config) *participant.Participant {
	m.Helper()
	cfg.Domain, cfg.Room, cfg.Name = "localhost", syntheticRoom, cmp.Or(cfg.Name, region)
	if cfg.Network == nil {
		cfg.Network = m.lab.Client(lab.Home(region))
	}
	cfg.URL = fmt.Sprintf("ws://%s/xmpp-websocket?room=%s", strings.TrimPrefix(lab.Origin(m.lab.Node(region)), "http://"), cfg.Room)
	ctx, cancel := context.WithTimeout(m.Context(), 20*time.Second)
	defer cancel()
	p, err := participant.Join(ctx, cfg)
	if err != nil {
		m.Fatal(err)
	}
	m.Cleanup(p.Leave)
	return p
}

func (m *mesh) subscribeAll(p *participant.Participant, height int) {
	m.Helper()
	ctx, cancel := context.WithTimeout(m.Context(), 20*time.Second)
	defer cancel()
	if err := errors.Join(p.AwaitMedia(ctx), p.Bridge(map[string]any{
		"colibriClass": "ReceiverVideoConstraints", "lastN": -1, "defaultConstraints": map[string]any{"maxHeight": height},
	})); err != nil {
		m.Fatal(err)
	}
}

// publishVideo adds a camera of 0.5 Mbit/s, which sends a keyframe twice a second.
func (m *mesh) publishVideo(region string) {
	m.Helper()
	p := m.joinSynthetic(region, participant.Config{SSRCs: participant.SSRCs{Audio: 1, Video: []uint32{2}, RTX: []uint32{3}}})
	m.subscribeAll(p, 0)
	var sending sync.WaitGroup
	m.Cleanup(sending.Wait)
	sending.Go(func() {
		camera, transport, frames := load.NewPublisher(1, 2, 0), p.Transport(), time.Tick(100*ms)
		for i := 0; m.Context().Err() == nil; i++ {
			if i%5 == 0 {
				camera.RequestKeyframe()
			}
			for _, packet := range camera.Frame(<-frames) {
				_ = transport.WriteRTP(packet) // the viewer's count shows a failure
			}
		}
	})
}

// download sends bulk data between two hosts, with one of the kernel's congestion controls.
func (m *mesh) download(from, to *lab.Namespace, algorithm string, received *atomic.Int64) (stop func()) {
	m.Helper()
	listener, err := to.Listen(netip.AddrPortFrom(to.Addr(), 0).String())
	if err != nil {
		m.Fatal(err)
	}
	defer listener.Close()
	dialer := net.Dialer{Timeout: 10 * time.Second, Control: func(_, _ string, raw syscall.RawConn) (err error) {
		errControl := raw.Control(func(fd uintptr) {
			err = syscall.SetsockoptString(int(fd), syscall.IPPROTO_TCP, syscall.TCP_CONGESTION, algorithm)
		})
		return errors.Join(errControl, err)
	}}
	var sender net.Conn
	if err := from.Do(func() (err error) {
		sender, err = dialer.Dial("tcp", listener.Addr().String())
		return err
	}); err != nil {
		m.Fatalf("dial with %s: %v", algorithm, err)
	}
	if used, err := congestionControl(sender.(*net.TCPConn)); err != nil || used != algorithm {
		m.Fatalf("the download uses %q, want %s: %v", used, algorithm, err)
	}
	receiver, err := listener.Accept()
	if err != nil {
		m.Fatal(err)
	}
	var running sync.WaitGroup
	repeat := func(transfer func([]byte) (int, error), total *atomic.Int64) {
		for chunk := make([]byte, 32<<10); ; {
			n, err := transfer(chunk)
			if err != nil {
				return
			}
			total.Add(int64(n))
		}
	}
	running.Go(func() { repeat(sender.Write, new(atomic.Int64)) })
	running.Go(func() { repeat(receiver.Read, received) })
	return func() {
		_ = errors.Join(sender.Close(), receiver.Close())
		running.Wait()
	}
}

// congestionControl returns the algorithm that the kernel runs for an established connection.
func congestionControl(conn *net.TCPConn) (algorithm string, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return "", err
	}
	errControl := raw.Control(func(fd uintptr) {
		algorithm, err = unix.GetsockoptString(int(fd), unix.IPPROTO_TCP, unix.TCP_CONGESTION)
	})
	return algorithm, errors.Join(errControl, err)
}

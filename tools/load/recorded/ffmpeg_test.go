//go:build load && linux

package recorded_test

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/recorded"
	"github.com/atoll-mesh/atoll/tools/load/recorded/judge"
)

func (m *meeting) judgeTranscoded(path string) (*judge.Film, *judge.Verdict) {
	m.t.Helper()
	m.truth.Successors = nil
	film, v := m.judge(path)
	if !slices.Equal(film.Codecs, []string{"aac", "h264"}) {
		m.t.Errorf("the codecs are %v", film.Codecs)
	}
	return film, v
}

func TestMP4(t *testing.T) {
	nodes := cluster(t, 2, "--ffmpeg", need(t, "ffmpeg"))
	m := meet(t, loss, nodes[0], nodes[1], nodes[1])
	m.record()
	m.until(16 * time.Second)
	m.stop()
	m.End()
	m.ready(nodes[1], 0)
	m.seek(m.judgeTranscoded(m.download(nodes[1], "video.mp4")))
}

func startStream(address string) string {
	return `action="start" recording_mode="stream" streamid="rtmp://` + address + `/live/key"`
}

func TestStream(t *testing.T) {
	allowed, received := freeAddress(t), filepath.Join(t.TempDir(), "stream.flv")
	server, err := load.Spawn("RTMP server", nil, need(t, "ffmpeg"), "-v", "error", "-nostdin", "-listen", "1", "-i", "rtmp://"+allowed+"/live/key", "-c", "copy", received)
	check(t, err)
	t.Cleanup(func() { _ = server.Stop() })
	other, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	check(t, err)
	defer func() { check(t, other.Close()) }()
	nodes := cluster(t, 2, "--ffmpeg", need(t, "ffmpeg"), "--stream-hosts", allowed)
	m := meet(t, loss, nodes[0], nodes[1], nodes[1])

	if err := m.Request(t.Context(), startStream(other.Addr().String())); !errors.Is(err, recorded.ErrRefused) {
		t.Errorf("a stream to a server that is not allowed: %v, want a refusal", err)
	}
	// The server takes one connection, so it cannot be probed.
	check(t, recorded.Await(t.Context(), 20*time.Second, func() error { return listens(allowed) }))
	check(t, m.Request(t.Context(), startStream(allowed)))
	on, err := m.Told(t.Context(), "on")
	check(t, err)
	m.truth.Recorded.From = on.At
	m.until(20 * time.Second)
	if info, err := os.Stat(received); err != nil || info.Size() == 0 {
		t.Errorf("nothing has arrived while the stream is on: %v", err)
	}
	m.truth.Recorded.To = time.Now()
	check(t, m.Request(t.Context(), `action="stop" recording_mode="stream"`))
	_, err = m.Told(t.Context(), "off")
	check(t, err)
	m.End()
	select {
	case <-server.Ended():
	case <-time.After(time.Minute):
		t.Fatalf("the stream does not end: %s", server.Log())
	}
	m.judgeTranscoded(received)

	check(t, other.SetDeadline(time.Now().Add(10*time.Millisecond)))
	if conn, err := other.Accept(); err == nil {
		t.Errorf("%s connected to the server that is not allowed", conn.RemoteAddr())
	}
}

// listens looks a port of loopback up in the kernel's table.
func listens(address string) error {
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		return err
	}
	if !strings.Contains(string(table), fmt.Sprintf(":%04X 00000000:0000 0A", netip.MustParseAddrPort(address).Port())) {
		return fmt.Errorf("nothing listens at %s", address)
	}
	return nil
}

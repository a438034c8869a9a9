//go:build load && linux

package recorded_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/recorded"
)

const streamKey = "hidden-key"

// mediaMTX is an RTMP server that takes one stream from one publisher at a time.
type mediaMTX struct {
	*load.Process
	t       *testing.T
	address string
}

func startMediaMTX(t *testing.T, address string) mediaMTX {
	t.Helper()
	config := filepath.Join(t.TempDir(), "mediamtx.yml")
	check(t, os.WriteFile(config, fmt.Appendf(nil, "rtsp: false\nhls: false\nwebrtc: false\nsrt: false\nrtmpAddress: %s\npaths: {live/%s: {overridePublisher: false}}\n", address, streamKey), 0o600))
	server, err := load.Spawn("MediaMTX", nil, need(t, "mediamtx"), config)
	check(t, err)
	t.Cleanup(func() { _ = server.Stop() })
	check(t, recorded.Await(t.Context(), recovery, func() error { return listens(address) }))
	return mediaMTX{server, t, address}
}

// isSteady waits for the server's nth publisher, and judges 6 s of what a viewer gets.
func (s mediaMTX) isSteady(nth int) {
	s.t.Helper()
	check(s.t, recorded.Await(s.t.Context(), recovery, func() error {
		if strings.Count(s.Log(), "is publishing to path") < nth {
			return fmt.Errorf("no publisher: %s", s.Log())
		}
		return nil
	}))
	var probed struct {
		Packets []struct {
			Kind  string  `json:"codec_type"`
			Time  float64 `json:"dts_time,string"`
			Size  float64 `json:"size,string"`
			Flags string
		}
	}
	out := command(s.t, "ffprobe", "-v", "quiet", "-rw_timeout", "30000000", "-read_intervals", "%+9", "-show_packets", "-of", "json", "rtmp://"+s.address+"/live/"+streamKey)
	check(s.t, json.Unmarshal([]byte(out), &probed))
	var start, frames float64
	kilobits := make(map[string]float64)
	for _, p := range probed.Packets {
		isVideo, isKeyframe := p.Kind == "video", p.Flags[0] == 'K'
		if frames == 0 && (!isVideo || !isKeyframe) {
			continue
		}
		if frames == 0 {
			start = p.Time
		}
		if p.Time-start > 5.99 {
			continue
		}
		kilobits[p.Kind] += p.Size * 8 / 1000 / 6
		if isVideo {
			if math.Abs(p.Time-start-frames/30) > 0.005 || isKeyframe != (int(frames)%60 == 0) {
				s.t.Fatalf("frame %v after %v: %+v", frames, start, p)
			}
			frames++
		}
	}
	s.t.Logf("%v frames at %.0f kbit/s, audio at %.0f", frames, kilobits["video"], kilobits["audio"])
	if frames != 180 || math.Abs(kilobits["video"]/3000-1) > 0.1 || math.Abs(kilobits["audio"]/128-1) > 0.1 {
		s.t.Error("want 180 frames at 3000 kbit/s, with audio at 128")
	}
}

// encoderOf returns the process that encodes a node's stream, and checks that none of the node's shows the key.
func encoderOf(t *testing.T, n node) (encoder int) {
	t.Helper()
	for child := range strings.FieldsSeq(command(t, "pgrep", "-P", strconv.Itoa(n.PID))) {
		arguments, _ := os.ReadFile("/proc/" + child + "/cmdline") // it may have ended
		if strings.Contains(string(arguments), streamKey) {
			t.Errorf("the key shows in %q", arguments)
		}
		if strings.Contains(string(arguments), "libx264") {
			encoder, _ = strconv.Atoi(child)
		}
	}
	if encoder == 0 {
		t.Fatal("no encoder runs")
	}
	return encoder
}

func TestLoneNodeKeepsItsStreamSteady(t *testing.T) {
	server := startMediaMTX(t, freeAddress(t))
	n := loneNode(t, t.TempDir(), "--ffmpeg", need(t, "ffmpeg"), "--stream-hosts", server.address)
	m := meet(t, 0, n, n)
	start := func(key string) {
		check(t, m.Request(t.Context(), `action="start" recording_mode="stream" streamid="rtmp://`+server.address+`/live/`+key+`"`))
	}
	check(t, m.Actors[0].Share(t.Context()))
	start(streamKey)
	server.isSteady(1)

	for _, a := range m.Actors {
		a.Freeze()
	}
	server.isSteady(1)

	check(t, syscall.Kill(server.PID(), syscall.SIGKILL))
	time.Sleep(2 * time.Second)
	server = startMediaMTX(t, server.address)
	server.isSteady(1)

	check(t, syscall.Kill(encoderOf(t, n), syscall.SIGKILL))
	server.isSteady(2)
	if seen := m.Statuses(1); seen[len(seen)-1].Value != "on" || len(seen) > 2 {
		t.Errorf("the statuses are %v", seen)
	}

	check(t, m.Request(t.Context(), `action="stop" recording_mode="stream"`))
	start("not-" + streamKey)
	check(t, recorded.Await(t.Context(), 40*time.Second, func() error {
		if seen := m.Statuses(0); seen[len(seen)-1].Failure == "" {
			return errors.New("a stream with a wrong key goes on")
		}
		return nil
	}))
	if strings.Contains(n.Log(), streamKey) {
		t.Error("the log has the key")
	}
}

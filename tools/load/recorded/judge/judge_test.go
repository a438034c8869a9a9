//go:build load

package judge_test

import (
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pion/rtp"
	"github.com/pion/webrtc/v4/pkg/media/oggwriter"

	"github.com/atoll-mesh/atoll/node/record/vp8"
	"github.com/atoll-mesh/atoll/tools/load/actor"
	"github.com/atoll-mesh/atoll/tools/load/recorded/judge"
)

const (
	turn   = 6 * time.Second
	length = 3 * turn
	none   = -2
	filler = -3
)

// take says what a file holds. A function that returns none leaves the packet out, and filler repeats the last frame in its place.
type take struct {
	picture, sound func(at time.Duration) int
	soundDelay     string // in ms
	length         time.Duration
}

func inTurn(at time.Duration) int { return int(at / turn) }

func except(from, length time.Duration, role int) func(time.Duration) int {
	return func(at time.Duration) int {
		if at >= from && at < from+length {
			return role
		}
		return inTurn(at)
	}
}

func TestJudge(t *testing.T) {
	if _, err := exec.LookPath("ffmpeg"); err != nil {
		t.Skip(err)
	}
	clips, err := actor.Encode(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	origin := time.Unix(1e9, 0)
	truth := judge.Truth{
		Script: actor.Script{Origin: origin, Turn: turn, People: actor.People}, Successors: clips.Successors(),
		Recorded: actor.Interval{From: origin.Add(300 * time.Millisecond), To: origin.Add(length)},
	}
	for name, c := range map[string]struct {
		take
		fault string
		sync  time.Duration
	}{
		"faultless":       {take{inTurn, inTurn, "0", length}, "", 0},
		"sound 50 ms off": {take{inTurn, inTurn, "50", length}, "", 50 * time.Millisecond},
		"sound late":      {take{inTurn, inTurn, "120", length}, "lip sync is off", 120 * time.Millisecond},
		"wrong picture":   {take{except(8*time.Second, time.Second, 2), inTurn, "0", length}, "show the wrong person", 0},
		"wrong tone":      {take{inTurn, except(14*time.Second, time.Second, 0), "0", length}, "the wrong person is heard", 0},
		"silence":         {take{inTurn, except(8*time.Second, time.Second/2, none), "0", length}, "the sound has a gap", 0},
		"slow change":     {take{except(turn-400*time.Millisecond, 400*time.Millisecond, none), inTurn, "0", length}, "the picture stands for 440ms", 0},
		"filled pause":    {take{except(turn-400*time.Millisecond, 400*time.Millisecond, filler), inTurn, "0", length}, "the picture stands for 440ms", 0},
		"filled moment":   {take{except(turn-200*time.Millisecond, 200*time.Millisecond, filler), inTurn, "0", length}, "", 0},
		"missing frame":   {take{except(8*time.Second, actor.FrameTime, none), inTurn, "0", length}, "lacks its reference", 0},
		"short":           {take{inTurn, inTurn, "0", length - 2*time.Second}, "the file ends", 0},
	} {
		t.Run(name, func(t *testing.T) {
			film, err := judge.Decode(t.Context(), c.write(t, clips))
			if err != nil {
				t.Fatal(err)
			}
			v := film.Judge(truth)
			t.Log(v)
			if err := v.Err(); (err == nil) != (c.fault == "") || err != nil && !strings.Contains(err.Error(), c.fault) {
				t.Errorf("the faults are %v, want %q", err, c.fault)
			}
			for role, s := range v.LipSync {
				if (s.Median - c.sync).Abs() > 15*time.Millisecond {
					t.Errorf("lip sync of role %d is %+v, want %v", role, s, c.sync)
				}
			}
			if role, err := film.Seek(t.Context(), 15*time.Second); role != 2 {
				t.Errorf("a seek finds role %d, want 2: %v", role, err)
			}
		})
	}
}

// write has ffmpeg mux the take from an IVF and an Ogg file.
func (c take) write(t *testing.T, clips *actor.Clips) string {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	folder := t.TempDir()
	ivf := []byte("DKIF\x00\x00\x20\x00VP80\x00\x05\xd0\x02\x19\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00")
	ogg, err := oggwriter.New(filepath.Join(folder, "sound.ogg"), 48000, 1)
	check(err)
	shown, since := none, 0
	var frame []byte
	for n := range int(c.length / actor.FrameTime) {
		at := time.Duration(n) * actor.FrameTime
		if role := c.picture(at); role != none {
			if role != shown && role != filler {
				shown, since = role, n
			}
			if role == filler {
				frame = vp8.Repeat(frame, actor.Roles[shown].Width, actor.Roles[shown].Height)
			} else {
				frame = clips[role].Frames[n-since]
			}
			ivf = append(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint32(ivf, uint32(len(frame))), uint64(n)), frame...)
		}
		sound := clips[0].Noise
		if role := c.sound(at); role != none {
			sound = clips[role].Voice
		}
		for i := 2 * n; i < 2*n+2; i++ {
			check(ogg.WriteRTP(&rtp.Packet{Header: rtp.Header{Timestamp: uint32(960 * (i + 1))}, Payload: sound[i%300]}))
		}
	}
	check(ogg.Close())
	check(os.WriteFile(filepath.Join(folder, "picture.ivf"), ivf, 0o600))
	// The sound is encoded anew, with timestamps that count its samples, whatever pre-skip the Ogg file declares.
	mux := exec.CommandContext(t.Context(), "ffmpeg", "-v", "error", "-i", "picture.ivf", "-flags2", "skip_manual", "-i", "sound.ogg",
		"-c:v", "copy", "-af", "asetpts=N/SR/TB,adelay="+c.soundDelay, "-c:a", "libopus", "-compression_level", "0", "take.webm")
	mux.Dir = folder
	if out, err := mux.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return filepath.Join(folder, "take.webm")
}

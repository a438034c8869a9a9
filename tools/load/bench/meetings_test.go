package bench

import (
	"slices"
	"testing"
	"time"

	"github.com/pion/rtp"
)

func TestMutedMicrophone(t *testing.T) {
	const frames = 210
	for name, c := range map[string]struct {
		microphone microphone
		packets    uint16
	}{
		"without DTX":     {microphone{muted: true}, frames},
		"with DTX":        {microphone{muted: true, dtx: true}, 20},
		"speech with DTX": {microphone{dtx: true}, frames},
	} {
		var sent uint16
		for frame := range uint32(frames) {
			raw := c.microphone.packet(nil, 0, time.Time{})
			if len(raw) == 0 {
				continue
			}
			var p rtp.Packet
			err := p.Unmarshal(raw)
			if err != nil || p.SequenceNumber != sent || p.Timestamp != 960*(frame+1) {
				t.Fatalf("%s: frame %d is %v, %v", name, frame, p, err)
			}
			sent++
		}
		if sent != c.packets {
			t.Errorf("%s: %d packets, want %d", name, sent, c.packets)
		}
	}
}

func TestMeetingsExpectSpeechAndVideoAtTheOthers(t *testing.T) {
	s := Scenario{Meetings: []Meeting{{Size: 2, Cameras: 2, Speakers: 2}, {Size: 5, Cameras: 2, Speakers: 1}}}
	const audio, video = 50, framesPerSecond * packetsPerFrame
	want := []int64{audio + video, audio + video, 4 * (audio + video), 4 * video, 0, 0, 0}
	for i, f := range slices.Concat(s.publishers(equalPlan(1))...) {
		f.to = new(written)
		f.begin(0)
		expected, _, err := f.send(f.phase+time.Second-time.Millisecond, time.Time{})
		if err != nil || expected != want[i] {
			t.Errorf("person %d: %d copies a second, want %d: %v", i, expected, want[i], err)
		}
	}
}

// Senders in step would give the server larger batches than life does.
func TestMutedSendersAreOutOfStep(t *testing.T) {
	s := Scenario{Meetings: Meeting{Size: 10}.times(50)}
	const cycle = time.Duration(len(dtxCycle)) * audioPeriod
	const slot = 5 * time.Millisecond
	var sent [2 * cycle / slot]int64
	for _, f := range slices.Concat(s.publishers(equalPlan(1))...) {
		f.to, f.microphone.dtx = new(written), true
		f.begin(0)
		for i := range sent {
			_, n, _ := f.send(time.Duration(i)*slot, time.Time{})
			sent[i] += n
		}
	}
	steady := sent[len(sent)/2:]
	if slices.Min(steady) < 3 || slices.Max(steady) > 24 {
		t.Errorf("packets in each %v: %v, want about 12", slot, steady)
	}
}

func TestSilenceCostsPerParticipantAndSecond(t *testing.T) {
	w := Window{CPU: time.Second, Elapsed: 2 * time.Second, Sent: 7, Muted: 500}
	if w.PerPacket() != time.Millisecond || w.starved() != "" {
		t.Errorf("%v, %q", w.PerPacket(), w.starved())
	}
}

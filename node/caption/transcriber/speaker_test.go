package transcriber

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/caption/segment"
	"github.com/atoll-mesh/atoll/node/caption/speech"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/tools/load/trace"
)

func TestACaptionFollowsThePauseAndTheJitterDelay(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.start(ann)
		for _, want := range []string{"a 2s-2.4s: in en", "a 5.2s-5.6s: in en"} {
			m.run(2 * time.Second)
			m.run(400*ms, ann)
			m.run(780 * ms)
			m.wantCaptions()
			m.run(20 * ms)
			m.wantCaptions(want)
		}
	})
}

func TestASilentMicrophoneIsNotDecoded(t *testing.T) {
	for silence, want := range map[time.Duration]bool{1400 * ms: true, 1500 * ms: false} {
		inMeeting(t, func(m *meeting) {
			m.start(ann)
			m.speak(0, ann)
			m.run(silence)
			m.check("decoding", m.listener.microphones[0].playout != nil, want)
		})
	}
}

func TestSimultaneousSpeakersTakeTurnsAtTheServer(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.response.Store(0)
		m.start(ann, bob)
		m.run(400*ms, ann, bob)
		m.run(time.Second)
		m.check("requests", m.requests.Load(), int32(1))
		m.response.Store(http.StatusOK)
		m.run(10 * time.Second) // the first request times out, and is repeated
		var speakers []room.EndpointID
		for _, c := range m.transcript {
			speakers = append(speakers, c.Speaker)
			m.check("text", c.Text, "in en")
		}
		slices.Sort(speakers)
		m.check("speakers", speakers, []room.EndpointID{ann, bob})
	})
}

func TestSpeechThatWaitsTooLongBecomesAGap(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.cfg.Speech.Client().Reserve(time.Now(), "another room")
		m.start(ann)
		m.run(400*ms, ann)
		time.Sleep(16 * time.Second)
		m.deliver()
		m.wantCaptions("a 0s-400ms: […]")
	})
}

func TestAReplayedTalkspurtIsCaptionedWhole(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.start(ann)
		m.run(time.Second)
		m.replay = 600 * ms
		m.ApplySFU(time.Now(), nil)
		m.run(time.Second)
		m.wantCaptions("a 400ms-1s: in en")
	})
}

func TestAnotherLanguageBeginsAnotherCaption(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.start(ann)
		for _, language := range []string{"en-US", "de", "en-US"} {
			m.put(ann, speaking(language))
			m.run(100*ms, ann)
			m.RemoteVersion++ // another survey must not move the cut
			m.run(300*ms, ann)
		}
		m.run(time.Second)
		m.wantCaptions("a 0s-400ms: in en", "a 400ms-800ms: in de", "a 800ms-1.2s: in en")
	})
}

func TestTheLastWordsOfWhoLeavesAreCaptioned(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.put(ann, oldPage)
		m.start(bob)
		m.run(580*ms, bob)
		m.leave(bob)
		m.run(0)
		m.check("holding", m.IsHolding(), true)
		m.run(100 * ms)
		m.wantCaptions("b 0s-600ms: in en")
		m.check("holding", m.IsHolding(), false)
		m.check("receivers", len(m.Receivers), 0)
		m.wantSpeakers(0)
	})
}

func TestAnInterimCaptionIsReplacedOrWithdrawn(t *testing.T) {
	for silence, want := range map[time.Duration]string{time.Second: "a 0s-1.8s: in en", 0: "a 0s-1.4s: "} {
		inMeeting(t, func(m *meeting) {
			m.setServer(speech.Server{Interim: true})
			m.start(ann)
			m.run(1800*ms, ann)
			m.run(silence)
			m.write(captions.Stop(m.Replica, "")...)
			m.wantCaptions("a 0s-1.4s: in en (interim)", want)
		})
	}
}

func TestNoInterimRequestIsMadeUnwantedOrForAHum(t *testing.T) {
	for isWanted, sound := range map[bool][][]byte{false: word(), true: word()[2:3]} {
		inMeeting(t, func(m *meeting) {
			m.setServer(speech.Server{Interim: isWanted})
			m.start(ann)
			m.run(200*ms, ann)
			m.sound = sound
			m.run(1600*ms, ann)
			m.check("requests", m.requests.Load(), int32(0))
			m.check("the server is free", m.cfg.Speech.Client().Reserve(time.Now(), "another room"), true)
		})
	}
}

func TestSpeechFromBeforeTheNoticeIsNotCaptioned(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.put(ann, "")
		m.run(time.Second)
		m.replay = 400 * ms
		m.start()
		m.run(400*ms, ann)
		m.run(time.Second)
		m.wantCaptions("a 1s-1.4s: in en")
	})
}

func TestWhoTakesOverASlotSpeaksUnderTheirOwnName(t *testing.T) {
	inMeeting(t, func(m *meeting) {
		m.start(ann, bob)
		m.ApplySFU(time.Now(), []sfu.Effect{sfu.AudioMap{To: endpoint, Mapped: []sfu.Mapping{{Source: "bbbbbbbb-a0", SSRC: m.listener.slots[0].SSRC}}}})
		m.run(400*ms, ann) // what arrives in her former slot
		m.run(time.Second)
		m.wantCaptions("b 0s-400ms: in en")
		m.wantSpeakers(1)
		m.check("slot of the speaker", m.listener.microphones[0].ssrc, m.listener.slots[0].SSRC)
	})
}

func TestEgressDropsWhatNoSpeakerTakes(t *testing.T) {
	var e egress
	packets := make(chan arrival, 2)
	e.bySSRC.Store(&map[uint32]chan<- arrival{7: packets})
	_ = e.Repeat(time.Time{}, []byte{0: 1, 11: 7}, nil, nil)
	_ = e.SendRTP(make([]byte, 11), []byte{0: 2, 11: 8}, []byte{0: 3, 11: 7}, []byte{0: 4, 11: 7})
	var got []byte
	for range len(packets) {
		got = append(got, (<-packets).bytes[0])
	}
	if want := []byte{1, 3}; !slices.Equal(got, want) {
		t.Errorf("got the packets %v, want %v", got, want)
	}
}

func TestDTXAndRetransmissionsLeaveSentencesWhole(t *testing.T) {
	var heard [][]int16
	for _, late := range []time.Duration{0, 300 * ms} {
		inMeeting(t, func(m *meeting) {
			m.start(ann)
			packets := trace.Microphone(late)
			playUntil := func(end time.Duration) {
				for ; time.Since(m.began) < end; m.run(20 * ms) {
					for ; packets[0].At <= time.Since(m.began); packets = packets[1:] {
						m.locals[ann].RTP(packets[0].Bytes(1), time.Now())
						m.locals[ann].Flush()
					}
				}
			}
			playUntil(3300 * ms)
			m.wantCaptions("a 400ms-2.2s: in en")
			playUntil(8300 * ms)
			heard = append(heard, m.listener.microphones[0].segmenter.Peek().Samples)
			playUntil(9300 * ms)
			m.wantCaptions("a 6.4s-8.2s: in en")
		})
	}
	mismatch := trace.Mismatch(heard[1], heard[0][:3*segment.Rate/2], segment.FrameSamples)
	if mismatch > 0.001 {
		t.Errorf("retransmissions change the audio by %.4f", mismatch)
	}
}

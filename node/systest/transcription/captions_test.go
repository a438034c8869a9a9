package transcription

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestTwoSpeakersAtTwoNodes(t *testing.T) {
	withServer(t, 2, func(t *testing.T, w *cluster) {
		ann, bob := w.join(0, "Ann"), w.join(1, "Bob")
		bob.announce(`<jitsi_participant_transcription_language>de-DE</jitsi_participant_transcription_language>`)
		ann.do("start")
		long := strings.Repeat("0 1 2 3 4 ", 4) + "0" // it is cut
		began := time.Now()
		ann.utter(sentence(long))
		for _, text := range []string{"5 6", "7 8 9 5 6", "7", "8 9 5"} {
			bob.say(text)
			time.Sleep(time.Second)
		}
		time.Sleep(2 * time.Second)
		for _, p := range []*person{ann, bob} {
			all := p.wantRead("Ann", long, "Bob", "5 6 7 8 9 5 6 7 8 9 5")
			isFinal := map[string]bool{}
			for _, r := range all {
				speaker, language := ann, "en-US"
				if r.Participant.Name == "Bob" {
					speaker, language = bob, "de-DE"
				}
				if r.Type != "transcription-result" || r.Event != r.Type || r.Participant.ID != speaker.Endpoint() || r.Language != language || isFinal[r.ID] {
					t.Errorf("%s gets %+v", p.name, r)
				}
				isFinal[r.ID] = !r.IsInterim
			}
			if len(isFinal) != len(finals(all)) {
				t.Errorf("an interim caption stays: %+v", all)
			}
			if first := all[0]; time.UnixMilli(first.Timestamp).Sub(began).Abs() > 100*time.Millisecond || (time.Duration(first.Duration)*time.Millisecond-2*wordTime).Abs() > 200*time.Millisecond {
				t.Errorf("the speech began at %d, and its caption is %+v", began.UnixMilli(), first)
			}
		}
		for _, r := range w.server.got() {
			if want := map[string]string{w.Machines[0].Addr(): "en", w.Machines[1].Addr(): "de"}[r.from]; r.language != want || r.key != "Bearer sk-1" || r.model != "tiny" {
				t.Errorf("the server gets %+v", r)
			}
		}
		if log := w.logged(); strings.Contains(log, "0 1 2") || strings.Contains(log, "sk-1") || log == "" {
			t.Errorf("the log is %s", log)
		}
		if got := w.metric(w.Machines[0], `atoll_speech_requests_total{outcome="answered"`); got < 2 || w.metric(w.Machines[0], "atoll_captioned_microphones") != 1 {
			t.Errorf("the metrics count %v requests", got)
		}
	}, "--speech-key", "sk-1", "--speech-model", "tiny")
}

func TestDelay(t *testing.T) {
	withServer(t, 2, func(t *testing.T, w *cluster) {
		ann, bob := w.join(0, "Ann"), w.join(1, "Bob")
		ann.do("start")
		var final, interim []time.Duration
		for n := range tier.Pick(4, 40) {
			if ann.setBackground(quiet()); n%2 == 1 { // the packets stop
				ann.setBackground(nil)
			}
			began := time.Now()
			ann.say("1 2 3 4 5 6")
			ended := time.Now()
			time.Sleep(settle + time.Duration(n)*70*time.Millisecond)
			all := bob.wantRead("Ann", "1 2 3 4 5 6")
			if len(all) < 2 || !all[0].IsInterim || !strings.HasPrefix(all[0].text(), "1 2 3") {
				t.Fatalf("Bob reads %+v", all)
			}
			final, interim = append(final, all[len(all)-1].at.Sub(ended)), append(interim, all[0].at.Sub(began))
		}
		tier.AtMost("longest time from a pause to its final caption (s)", slices.Max(final).Seconds(), 1.2, 1.2).Report(t)
		tier.AtMost("longest time to the first interim caption (s)", slices.Max(interim).Seconds(), 2.5, 2.5).Report(t)
	})
}

func TestNoRequestWithoutSpeech(t *testing.T) {
	withServer(t, 1, func(t *testing.T, w *cluster) {
		ann := w.join(0, "Ann")
		w.join(0, "Bob").setBackground(nil)
		ann.say("1 2 3")
		time.Sleep(settle)
		w.wantNoRequest("before the start")
		ann.do("start")
		comfortNoise := append([]sound{hiss()[0]}, make([]sound, 19)...)
		for _, c := range []struct {
			name       string
			background []sound
		}{{"silence", quiet()}, {"noise after silence", hiss()}, {"mute", nil}, {"noise after mute", hiss()}, {"noise with DTX", comfortNoise}} {
			ann.setBackground(c.background)
			time.Sleep(tier.Pick(8*time.Second, time.Minute))
			w.wantNoRequest("during " + c.name)
		}
		ann.setBackground(quiet())
		time.Sleep(settle)
		ann.say("4 5")
		time.Sleep(settle)
		ann.wantRead("Ann", "4 5")

		ann.utter(sentence("1 2 3 4 5 6 7 8 9"))
		time.Sleep(2 * time.Second)
		ann.do("stop")
		w.forgetRequests()
		time.Sleep(4 * time.Second)
		w.wantNoRequest("after the stop")
		if all := ann.wantRead("Ann", ""); len(all) != 2 || all[1].ID != all[0].ID || all[1].IsInterim {
			t.Errorf("the interim caption is not withdrawn: %+v", all)
		}
		if n := w.metric(w.Machines[0], "atoll_captioned_microphones"); n != 0 {
			t.Errorf("%v microphones are still captioned", n)
		}
	})
}

func TestSomebodyAloneIsCaptioned(t *testing.T) {
	withServer(t, 1, func(t *testing.T, w *cluster) {
		ann := w.join(0, "Ann")
		ann.do("start")
		time.Sleep(30 * time.Second)
		ann.say("1 2")
		time.Sleep(settle)
		ann.wantRead("Ann", "1 2")

		ann.utter(sentence("1 2 3 4"))
		time.Sleep(time.Second)
		ann.stop()
		time.Sleep(time.Second)
		next := w.join(0, "Bob")
		if next.wantTold(false, ""); w.metric(w.Machines[0], "atoll_captioned_microphones") != 0 {
			t.Error("the empty room was still captioned")
		}
	})
}

func TestLastWordsOfWhoeverLeaves(t *testing.T) {
	withServer(t, 2, func(t *testing.T, w *cluster) {
		ann, bob := w.join(0, "Ann"), w.join(1, "Bob")
		ann.do("start")
		bob.say("7 8")
		bob.stop()
		time.Sleep(settle)
		ann.wantRead("Bob", "7 8")
	})
}

func TestJitsisSwitch(t *testing.T) {
	withServer(t, 2, func(t *testing.T, w *cluster) {
		ann, bob := w.join(0, "Ann"), w.join(1, "Bob")
		if _, js := w.Fetch(http.MethodGet, w.Machines[1].URL("/config.js"), ""); !strings.Contains(strings.Join(strings.Fields(js), ""), `"transcription":{"enabled":true}`) {
			t.Errorf("config.js is %s", js)
		}
		set := func(p *person, on string) {
			p.message("metadata.localhost", `<room_metadata xmlns="http://jitsi.org/jitmeet">{"key":"recording","data":{"isTranscribingEnabled":`+on+`}}</room_metadata>`)
		}
		want := func(on bool, metadata string) {
			t.Helper()
			bob.wantTold(on, "")
			bob.seen(func() {
				if !strings.Contains(bob.metadata, `{"asyncTranscription":true`+metadata+`}`) {
					t.Errorf("the metadata is %s, want %s", bob.metadata, metadata)
				}
			})
		}
		set(bob, "true")
		want(false, "")
		set(ann, "true")
		want(true, `,"recording":{"isTranscribingEnabled":true}`)
		ann.do("stop")
		want(false, `,"recording":{"isTranscribingEnabled":false}`)
		ann.do("start")
		set(ann, "false")
		want(false, `,"recording":{"isTranscribingEnabled":false}`)
	})
}

func TestNobodySpeaksAsTheTranscriber(t *testing.T) {
	withServer(t, 2, func(t *testing.T, w *cluster) {
		ann, bob, eve := w.join(0, "Ann"), w.join(1, "Bob"), w.join(1, "Eve")
		ann.do("start")
		forged := map[string]any{"type": "transcription-result", "participant": map[string]string{"id": ann.Endpoint()}, "transcript": []map[string]string{{"text": "I resign"}}}
		for _, to := range []string{"", ann.Endpoint(), bob.Endpoint()} {
			w.must(eve.Bridge(map[string]any{"colibriClass": "EndpointMessage", "from": "transcriber", "to": to, "msgPayload": forged}))
		}
		time.Sleep(time.Second)
		ann.wantRead()
		bob.wantRead()
	})
}

func TestBreakoutRoomsHaveTheirOwnCaptions(t *testing.T) {
	withServer(t, 2, func(t *testing.T, w *cluster) {
		ann, bob, eve := w.join(0, "Ann"), w.join(0, "Bob"), w.join(1, "Eve")
		ann.do("start")
		for _, request := range []string{`add" subject="A`, "assign"} {
			ann.message("breakout.localhost", `<breakout_rooms type="features/breakout-rooms/`+request+`"/>`)
		}
		time.Sleep(3 * time.Second)
		if !strings.Contains(bob.RoomJID(), "@breakout.") || eve.RoomJID() != bob.RoomJID() {
			t.Fatalf("Bob is in %s, and Eve in %s", bob.RoomJID(), eve.RoomJID())
		}
		eve.wantTold(true, "")
		ann.utter(sentence("1 2"))
		bob.say("3 4")
		time.Sleep(settle)
		ann.wantRead("Ann", "1 2", "Bob", "")
		eve.wantRead("Ann", "", "Bob", "3 4")

		ann.do("stop")
		eve.wantTold(false, "")
		w.forgetRequests()
		bob.say("3 4")
		time.Sleep(settle)
		w.wantNoRequest("after the stop in the main room")

		ann.Switch(bob.RoomJID())
		time.Sleep(2 * time.Second)
		ann.do("start")
		eve.wantTold(true, "")
		w.wantAudit("captions.start ", "captions.stop ", "captions.start in a breakout room")
	}, "--audit", "on")
}

func TestCaptionsWaitForABridgeChannel(t *testing.T) {
	withServer(t, 1, func(t *testing.T, w *cluster) {
		ann, bob := w.join(0, "Ann"), w.join(0, "Bob")
		ann.do("start")
		ann.say("1 2")
		time.Sleep(600 * time.Millisecond)
		w.Network.Connect(w.Outside, w.Machines[0].Host, simnet.Link{Delay: 100 * time.Millisecond})
		bob.RestartSession()
		time.Sleep(3 * time.Second)
		bob.wantRead("Ann", "1 2")
	})
}

package transcription

import (
	"context"
	"io"
	"net/http"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pion/ice/v4"
	"github.com/pion/logging"
	"github.com/pion/rtp"
	"github.com/pion/transport/v4/stdnet"
	"github.com/pion/webrtc/v4"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/siptest"
)

// encoder publishes audio by WHIP, without levels.
func (w *cluster) encoder(at int, key string) (_ *voice, stop func()) {
	host := w.Network.Host("127.0.4.1")
	conn, err := host.ListenPacket("udp", host.Addr().String()+":0")
	w.must(err)
	var settings webrtc.SettingEngine
	settings.LoggerFactory = &logging.DefaultLoggerFactory{Writer: io.Discard}
	settings.SetNet(new(stdnet.Net))
	settings.SetIncludeLoopbackCandidate(true)
	settings.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	settings.SetICEUDPMux(webrtc.NewICEUDPMux(settings.LoggerFactory.NewLogger(""), conn))
	pc, err := webrtc.NewAPI(webrtc.WithSettingEngine(settings)).NewPeerConnection(webrtc.Configuration{})
	w.must(err)
	track, err := webrtc.NewTrackLocalStaticRTP(webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeOpus}, "audio", "studio")
	w.must(err)
	_, err = pc.AddTransceiverFromTrack(track, webrtc.RTPTransceiverInit{Direction: webrtc.RTPTransceiverDirectionSendonly})
	w.must(err)
	offer, err := pc.CreateOffer(nil)
	w.must(err)
	w.must(pc.SetLocalDescription(offer))
	_, sdp := w.Fetch(http.MethodPost, w.Machines[at].URL("/whip/hall?name=Studio"), offer.SDP, "Content-Type", "application/sdp", "Authorization", "Bearer "+key)
	w.must(pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeAnswer, SDP: sdp}))
	v := &voice{background: quiet()}
	ctx, cancel := context.WithCancel(w.T.Context())
	go v.send(ctx, func(p *rtp.Packet, _ sound) { _ = track.WriteRTP(p) })
	time.Sleep(2 * time.Second)
	return v, func() {
		cancel()
		_ = pc.GracefulClose()
		host.Close()
		time.Sleep(frame)
	}
}

func TestEncoderIsCaptionedInTheRoomsLanguage(t *testing.T) {
	withServer(t, 2, func(t *testing.T, w *cluster) {
		ann := w.join(0, "Ann")
		ann.request("broadcast.localhost", `<broadcast xmlns="urn:atoll:broadcast" action="create-keys"/>`)
		ann.do("start", `language="fr-CA"`)
		var key string
		ann.seen(func() { key = regexp.MustCompile(`"streamKey":"([^"]+)"`).FindStringSubmatch(ann.broadcast)[1] })
		studio, stop := w.encoder(1, key)
		defer stop()
		studio.say("6 7 8")
		time.Sleep(settle)
		if all := ann.wantRead("Studio", "6 7 8"); len(all) == 0 || all[0].Language != "fr-CA" || w.server.got()[0].language != "fr" {
			t.Errorf("Ann reads %+v", all)
		}
	})
}

func TestInterpreterIsLeftOut(t *testing.T) {
	withServer(t, 1, func(t *testing.T, w *cluster) {
		ann, ida := w.join(0, "Ann"), w.join(0, "Ida")
		ann.request("interpretation.localhost", `<assign xmlns="urn:atoll:interpretation" id="`+ida.Endpoint()+`" language="es"/>`)
		ann.do("start")
		ida.say("1 2")
		time.Sleep(settle)
		w.wantNoRequest("while Ida interprets")
		ann.wantTold(true, "")

		ida.request("interpretation.localhost", `<floor xmlns="urn:atoll:interpretation" on="true"/>`)
		time.Sleep(time.Second)
		ida.say("3 4")
		time.Sleep(settle)
		ann.wantRead("Ida", "3 4")
	})
}

func TestNoCaptionSpansThePauseOfARecording(t *testing.T) {
	withServer(t, 1, func(t *testing.T, w *cluster) {
		ann := w.join(0, "Ann")
		jibri := func(action string) {
			if refusal := ann.request(ann.RoomJID()+"/focus", `<jibri xmlns="http://jitsi.org/protocol/jibri" action="`+action+`" recording_mode="file"/>`); refusal != "" {
				t.Fatal(refusal)
			}
		}
		jibri("start")
		ann.do("start")
		time.Sleep(time.Second)
		for _, step := range [][2]string{{"1 2", "pause"}, {"3 4", "resume"}, {"5 6", "stop"}} {
			ann.say(step[0])
			time.Sleep(3 * frame)
			jibri(step[1])
		}
		time.Sleep(settle)
		if all := finals(ann.wantRead("Ann", "1 2 3 4 5 6")); len(all) != 3 || all[1].text() != "3 4" {
			t.Errorf("Ann reads %+v", all)
		}
	}, "--recordings", t.TempDir())
}

func TestCallerIsCaptionedInTheRoomsLanguage(t *testing.T) {
	withServer(t, 2, func(t *testing.T, w *cluster) {
		ann := w.join(0, "Ann")
		ann.do("start", `language="de-DE"`)
		trunk := siptest.NewPeer(t, simnet.Sockets{Host: w.Network.Host("127.0.5.1")}, "127.0.5.1:5060", netip.MustParseAddrPort(w.Machines[1].Addr()+":5060"))
		call := trunk.Dial(siptest.Invite{Number: "+49301234", Headers: []string{"Jitsi-Conference-Room: hall"}})
		defer call.HangUp()
		time.Sleep(15 * time.Second) // the prompts
		for _, word := range []int{1, 2, 3} {
			call.Speak(float64(basePitch + word*pitchStep))
			time.Sleep(toneFrames * frame)
			call.Speak(0)
			time.Sleep(wordTime - toneFrames*frame)
		}
		time.Sleep(settle)
		all := finals(ann.take())
		if len(all) != 1 || all[0].text() != "1 2 3" || all[0].Language != "de-DE" || !strings.HasSuffix(all[0].Participant.Name, "1234") {
			t.Errorf("Ann reads %+v", all)
		}
	}, "--telephone", `{"trunks": {"name": "pbx", "networks": "127.0.5.1"}}`)
}

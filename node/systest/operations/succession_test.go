package operations

import (
	"net/http"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestEncoderPassesOnNoRecording(t *testing.T) {
	tier.Sim(t)
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		v := (&visit{w: w, at: w.c, room: "demo", noLogin: true}).meet()
		e := w.publish(w.c, "/whip/demo", v.eve.was("streamKey"), encoding{}).want(http.StatusCreated)
		v.hangUp(v.host)
		v.hangUp(v.eve)
		v.expect(v.openRecording(), in)
		next := v.arrive(w.a, "", "")
		time.Sleep(10 * time.Second)
		v.expect(v.openRecording(), finished)
		const recordingID = `"id":"([0-9]{8}T[^"]+)"`
		if earlier := v.eve.latest(recordingID); earlier == "" || next.latest("("+earlier+"|"+agenda+")") != "" {
			t.Errorf("the next meeting has the subject or the recording %q of the last", earlier)
		}
		if e.isConnected() || next.latest(recordingID) != "" {
			t.Error("the encoder is still connected, or the next meeting is recorded")
		}
	}, "--recordings", t.TempDir())
}

func TestBotNeitherEndsNorProlongsAMeeting(t *testing.T) {
	tier.Sim(t)
	inXMPPCluster(t, func(_ *testing.T, w *cluster) {
		v := (&visit{w: w, at: w.c, room: "demo", noLogin: true}).meet()
		v.leaveToBot(true)
		v.host = v.arrive(w.b, "", v.host.ticket())
		time.Sleep(2 * time.Second)
		v.expect(v.openRecording(), in)
		v.expect(v.openWatchLink(), in)
		v.configure("roomsecret", "coral")
		v.hangUp(v.host)
		v.expect(recognize(v.arrive(w.a, "", "")), afresh)
	}, "--recordings", t.TempDir())
}

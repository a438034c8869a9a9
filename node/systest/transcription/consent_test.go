package transcription

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

const jitsiEncryption = `<jitsi_participant_e2ee.enabled>true</jitsi_participant_e2ee.enabled>`

// wantAudit takes the action and the detail of the entries about captions, the oldest first. "by the node" follows if nobody has asked.
func (w *cluster) wantAudit(want ...string) {
	w.T.Helper()
	var found admin.AuditEntries
	_, body := w.Fetch(http.MethodGet, w.Machines[0].AdminURL("/api/v1/audit?limit=100"), "")
	w.must(json.Unmarshal([]byte(body), &found))
	var got []string
	for _, e := range slices.Backward(found.Entries) {
		if e.Action != audit.StartCaptions && e.Action != audit.StopCaptions {
			continue
		}
		if e.Actor.DisplayName == "" {
			e.Detail += "by the node"
		}
		got = append(got, string(e.Action)+" "+e.Detail)
	}
	if !slices.Equal(got, want) {
		w.T.Errorf("the audit trail has %q, want %q", got, want)
	}
}

func TestEverybodyIsToldBeforeAudioLeaves(t *testing.T) {
	withServer(t, 2, func(t *testing.T, w *cluster) {
		ann, bob, offline := w.join(0, "Ann"), w.join(1, "Bob"), w.join(1, "Olga")
		if refusal := bob.try("start"); !strings.Contains(refusal, "forbidden") {
			t.Errorf("a participant's start is answered with %q", refusal)
		}
		offline.Stream().Cut()
		bob.utter(sentence("1 2 3 4 5 6 7 8"))
		time.Sleep(4 * wordTime)
		ann.do("start")
		time.Sleep(3 * time.Second)
		ann.wantRead("Bob", "5 6 7 8")
		if first := w.server.got()[0]; bob.toldAt.IsZero() || !bob.toldAt.Before(first.at) {
			t.Errorf("Bob is told at %v, and the server is asked at %v", bob.toldAt, first.at)
		}

		w.forgetRequests()
		offline.say("1 2")
		time.Sleep(settle)
		w.wantNoRequest("while Olga could not be told")
		w.must(offline.Stream().Resume(t.Context(), ""))
		time.Sleep(time.Second)
		offline.wantTold(true, "")
		offline.say("3 4")
		time.Sleep(settle)
		ann.wantRead("Olga", "3 4")

		late := w.join(1, "Lea")
		if late.toldAt.IsZero() || late.toldAt.After(late.offeredAt) {
			t.Errorf("a late joiner is told at %v, and offered media at %v", late.toldAt, late.offeredAt)
		}
		late.say("5")
		time.Sleep(settle)
		ann.wantRead("Lea", "5")
	})
}

func TestEncryptedMeetingRefuses(t *testing.T) {
	withServer(t, 1, func(t *testing.T, w *cluster) {
		const presence = `<e2ee xmlns="urn:atoll:e2ee" check="AAAAAAAAAAAAAAAAAAAAAA"/>`
		ann := w.join(0, "Ann")
		ann.Stream().Send(`<presence xmlns="jabber:client" type="unavailable" to="` + ann.RoomJID() + "/" + ann.Endpoint() + `"/>`)
		time.Sleep(5 * time.Second)
		ann.announce(`<x xmlns="http://jabber.org/protocol/muc"/>` + presence)
		time.Sleep(time.Second)
		if refusal := ann.try("start"); !strings.Contains(refusal, "captions_encrypted") {
			t.Errorf("the start is answered with %q", refusal)
		}
		ann.message("metadata.localhost", `<room_metadata xmlns="http://jitsi.org/jitmeet">{"key":"recording","data":{"isTranscribingEnabled":true}}</room_metadata>`)
		ann.say("1 2 3")
		time.Sleep(settle)
		ann.wantTold(false, "")
		w.wantNoRequest("in an encrypted meeting")
	})
}

func TestEncryptionIsTurnedOnLater(t *testing.T) {
	withServer(t, 2, func(t *testing.T, w *cluster) {
		ann, bob := w.join(0, "Ann"), w.join(1, "Bob")
		ann.do("start")
		bob.utter(sentence("1 2 3 4 5 6"))
		time.Sleep(time.Second)
		bob.announce(jitsiEncryption)
		time.Sleep(3 * time.Second)
		w.wantNoRequest("after Bob has turned encryption on")
		ann.wantTold(true, "encryption Bob")

		ann.announce(jitsiEncryption)
		bob.announce("")
		bob.say("1 2")
		time.Sleep(settle)
		w.wantNoRequest("after the moderator has turned encryption on")
		bob.wantTold(false, "")
		if refusal := ann.try("start"); !strings.Contains(refusal, "captions_encrypted") {
			t.Errorf("the start is answered with %q", refusal)
		}
		w.wantAudit("captions.start ", "captions.stop by the node")
	}, "--audit", "on")
}

func TestOffUntilAServerIsNamed(t *testing.T) {
	inCluster(t, []string{"eu", "eu"}, nil, func(t *testing.T, w *cluster) {
		ann, bob := w.join(0, "Ann"), w.join(1, "Bob")
		if refusal := ann.try("start"); !strings.Contains(refusal, "captions_not_offered") || ann.told().Available {
			t.Errorf("the start is answered with %q", refusal)
		}
		if _, js := w.Fetch(http.MethodGet, w.Machines[0].URL("/config.js"), ""); strings.Contains(js, "transcription") || len(w.findings(w.Machines[0])) > 0 {
			t.Errorf("the doctor speaks of captions, or config.js does: %s", js)
		}
		w.applySettings(`speech-url: ` + serverURL)
		if !ann.told().Available || !bob.told().Available {
			t.Fatal("the running meeting is not offered captions")
		}
		ann.do("start")
		bob.say("1 2")
		time.Sleep(settle)
		ann.wantRead("Bob", "1 2")

		w.applySettings(`speech-url: "off"`)
		w.forgetRequests()
		bob.say("1 2")
		time.Sleep(settle)
		w.wantNoRequest("after the server was removed")
		ann.wantTold(true, "no-server Ann\nno-server Bob")
	})
}

func TestEachRegionHasItsOwnServer(t *testing.T) {
	flags := []string{"--speech-url", "eu=" + serverURL, "--speech-url", "us=" + otherURL}
	inCluster(t, []string{"ap", "eu", "us"}, flags, func(t *testing.T, w *cluster) {
		ann := w.join(0, "Ann")
		if refusal := ann.try("start"); !strings.Contains(refusal, "captions_not_offered") {
			t.Errorf("the start is answered with %q", refusal)
		}
		bob, eve := w.join(1, "Bob"), w.join(2, "Eve")
		ann.do("start")
		ann.utter(sentence("1 2"))
		bob.utter(sentence("3 4"))
		eve.say("5 6")
		time.Sleep(settle)
		for _, p := range w.people {
			p.wantRead("Ann", "", "Bob", "3 4", "Eve", "5 6")
			p.wantTold(true, "no-server Ann")
		}
		for _, r := range w.server.got() {
			if want := map[string]string{w.Machines[1].Addr(): "speech.example", w.Machines[2].Addr(): "other.example"}[r.from]; r.host != want {
				t.Errorf("the server gets %+v", r)
			}
		}
		if got := w.findings(w.Machines[0]); len(got) != 1 || got[0].Status != doctor.Warn || !strings.Contains(got[0].Remedy, "ap=URL") {
			t.Errorf("the doctor finds %+v", got)
		}
	})
}

func TestBoundRoomUsesOnlyItsRegionsServer(t *testing.T) {
	flags := []string{"--speech-url", serverURL, "--speech-url", "ch=" + otherURL, "--regions", `{"rooms": {"name": "board", "region": "eu,ch"}}`}
	inCluster(t, []string{"eu", "ch"}, flags, func(t *testing.T, w *cluster) {
		ann, bob := w.joinRoom(0, "board", "Ann"), w.joinRoom(1, "board", "Bob")
		ann.do("start")
		ann.say("1 2")
		time.Sleep(settle)
		w.wantNoRequest("from a bound room")
		bob.say("3 4")
		time.Sleep(settle)
		ann.wantRead("Ann", "", "Bob", "3 4")
		bob.wantTold(true, "no-server Ann")

		eve := w.join(0, "Eve")
		eve.do("start")
		eve.say("5")
		time.Sleep(settle)
		eve.wantRead("Eve", "5")
		if got := w.findings(w.Machines[0]); len(got) != 2 || got[0].Status != doctor.OK || !strings.Contains(got[1].Text, "bound to regions") {
			t.Errorf("the doctor finds %+v", got)
		}
	})
}

// TestOldPageIsNotCaptioned has a tab that has stayed open during an upgrade, and would show no notice.
func TestOldPageIsNotCaptioned(t *testing.T) {
	withServer(t, 1, func(t *testing.T, w *cluster) {
		const page = `<c xmlns="http://jabber.org/protocol/caps" hash="sha-1" node="https://github.com/atoll-mesh/atoll" ver="v"/>`
		ann, olga := w.join(0, "Ann"), w.join(0, "Olga")
		ann.announce(page + `<captions xmlns="urn:atoll:captions"/>`)
		olga.announce(page)
		ann.do("start")
		olga.utter(sentence("3 4"))
		ann.say("1 2")
		time.Sleep(settle)
		ann.wantRead("Ann", "1 2", "Olga", "")
		ann.wantTold(true, "old-page Olga")
	})
}

func TestNoticeAfterAPartition(t *testing.T) {
	withServer(t, 2, func(t *testing.T, w *cluster) {
		ann, olga := w.join(0, "Ann"), w.join(1, "Olga")
		w.Network.Partition([]simnet.Site{w.Machines[0].Host}, []simnet.Site{w.Machines[1].Host})
		ann.do("start")
		time.Sleep(3 * time.Second)
		olga.Stream().Cut()
		time.Sleep(time.Second)
		w.Network.Heal()
		bob := w.join(1, "Bob")
		w.await("the merge", 20*time.Second, func() bool { return bob.told().On })
		olga.utter(sentence("1 2"))
		bob.say("3 4")
		time.Sleep(settle)
		bob.wantRead("Bob", "3 4", "Olga", "")
	})
}

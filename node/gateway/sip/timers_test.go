package sip

import (
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/siptest"
)

func TestMissingACK(t *testing.T) {
	run(t, func(r *rig) {
		call := r.peer().NewCall(siptest.Invite{})
		r.want(call.Request("INVITE", call.SDP()), 200)
		receive(r, call.Ended(), 33*time.Second, "BYE")
		if status, again := r.trunkStatus(), len(call.Responses()); again != 10 || status.Calls != 0 || status.RecentWithoutAudio != 1 || len(r.calls) > 0 {
			r.Errorf("the 200 came %d more times; %+v", again, status)
		}
	})
}

func TestVanishedCaller(t *testing.T) {
	run(t, func(r *rig) {
		call, a := r.dial(r.peer(), siptest.Invite{})
		r.wantAudio(call, a)
		call.Vanish()
		r.wantEnd(a, ErrNoAudio, time.Minute, 63*time.Second)

		call, a = r.dial(r.peer(), siptest.Invite{})
		r.want(call.Invite(call.SDP("inactive")), 200)
		call.Vanish()
		r.wantEnd(a, ErrNoAudio, 5*time.Minute, 6*time.Minute)
	})
}

func TestSuppressedSilenceIsNoEnd(t *testing.T) {
	run(t, func(r *rig) {
		call, a := r.dial(r.peer(), siptest.Invite{})
		r.wantAudio(call, a)
		call.Play(nil)
		time.Sleep(3 * time.Minute)
		r.wantAudio(call, a)
		call.Play(nil)
		call.AnswerWith(func(m siptest.Message) siptest.Message { return m.Reply(481) })
		r.wantEnd(a, ErrNoAudio, 29*time.Second, 31*time.Second)
	})
}

func TestCallWithoutAudioEndsAndIsReported(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		call := peer.NewCall(siptest.Invite{})
		call.Play(nil)
		r.want(call.Invite(call.SDP()), 200)
		r.wantEnd(r.answered(), ErrNoAudio, time.Minute, 61*time.Second)
		for i := range recentCalls {
			if status := r.trunkStatus(); status.RecentWithoutAudio != 1 {
				r.Fatalf("after %d good calls: %+v", i, status)
			}
			call, a := r.dial(peer, siptest.Invite{})
			r.wantAudio(call, a)
			call.HangUp()
		}
		if status := r.trunkStatus(); status.RecentWithoutAudio != 0 || status.WithoutAudio != 1 {
			r.Errorf("%+v", status)
		}
	})
}

func TestPeerRefreshesTheSession(t *testing.T) {
	run(t, func(r *rig) {
		timer := []string{"k: timer", "x: 90"}
		call := r.peer().NewCall(siptest.Invite{})
		first := call.Invite(call.SDP(), timer...)
		r.want(first, 200, "Session-Expires: 90;refresher=uac", "Require: timer")
		a := r.answered()
		time.Sleep(45 * time.Second)
		r.want(call.Request("UPDATE", "", timer...), 200, "Session-Expires: 90;refresher=uac", "!m=audio")
		time.Sleep(45 * time.Second)
		r.want(call.Invite(call.SDP(), timer...), 200, first.Body)
		r.wantEnd(a, ErrExpired, time.Minute, 61*time.Second)
		receive(r, call.Ended(), time.Second, "BYE")
	})
}

func TestNodeRefreshesTheSession(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		call := peer.NewCall(siptest.Invite{})
		first := call.Invite(call.SDP(), "Session-Expires: 90", "Allow: INVITE, UPDATE")
		r.want(first, 200, "Session-Expires: 90;refresher=uas", "!Require")
		a := r.answered()
		next := func(limit time.Duration, method string, texts ...string) siptest.Message {
			r.Helper()
			m := receive(r, call.Requests, limit, method)
			r.want(m, 0, append(texts, method+" sip:")...)
			return m
		}
		next(46*time.Second, "UPDATE", "Session-Expires: 90;refresher=uac")
		time.Sleep(time.Second)

		call.AnswerWith(func(siptest.Message) siptest.Message { return siptest.Message{} })
		peer.Send(next(46*time.Second, "UPDATE").Reply(422, "Min-SE: 120"))
		peer.Send(next(3*time.Second, "UPDATE", "Session-Expires: 120", "Min-SE: 120").Reply(405))
		invite := next(5*time.Second, "INVITE", first.Body)
		peer.Send(invite.Reply(100))
		r.want(call.Invite(call.SDP()), 491)
		accepted := invite.Reply(200)
		accepted.Body = call.SDP()
		for range 2 {
			peer.Send(accepted)
			next(time.Second, "ACK", "CSeq: "+strings.Replace(invite.Header("CSeq"), "INVITE", "ACK", 1))
		}
		r.wantAudio(call, a)

		peer.Send(next(time.Minute, "INVITE").Reply(481))
		r.wantEnd(a, ErrExpired, 0, time.Second)
	})
}

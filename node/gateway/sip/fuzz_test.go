package sip

import (
	"bytes"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/atoll-mesh/atoll/tools/siptest"
)

// FuzzMessage sends a message over UDP and TCP beside a call, and as a part of another. Nothing may panic, not even
// where the server would recover.
func FuzzMessage(f *testing.F) {
	const valid = "INVITE sip:100@198.51.100.1 SIP/2.0\r\nVia: SIP/2.0/UDP [::1]:1;branch=z9hG4bK1;rport, SIP/2.0/TCP b\r\n" +
		"From: \"a\\\"\" <tel:+1;x>;tag=1\r\nTo: <sip:100@a>\r\nCall-ID: 1\r\nCSeq: 1 INVITE\r\nContact: <sip:a@b;lr>;q=1,<sip:c>\r\n" +
		"Record-Route: <sip:a;lr>,<sip:b>\r\nSession-Expires: 90\r\n ;refresher=uas\r\nContent-Type: application/sdp\r\nContent-Length: 22\r\n\r\nm=audio 4000 RTP/AVP 8"
	f.Add(valid, "Contact: *", "m=audio 1 RTP/AVP 0")
	random := rand.New(rand.NewPCG(1, 1))
	for range 20 {
		cut := random.IntN(len(valid))
		f.Add(valid[:cut]+valid[min(cut+random.IntN(9), len(valid)):], strings.Split(valid[cut:], "\r\n")[0], valid[cut:])
	}
	f.Fuzz(func(t *testing.T, message, header, body string) {
		bubble(t, func(r *rig) {
			var log bytes.Buffer
			r.restart(func(o *Options) {
				o.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
			}, byAddress)
			call, _ := r.dial(r.peer(), siptest.Invite{})
			for _, peer := range []*siptest.Peer{r.peer(), r.streamPeer()} {
				victim := peer.Dial(siptest.Invite{})
				for _, method := range []string{"INFO", "UPDATE", "INVITE", "ACK"} {
					peer.Send(victim.NewRequest(method, body, header))
				}
				peer.SendText(message)
				synctest.Wait()
			}
			r.want(call.HangUp(), 200)
			if _ = r.server.Close(); strings.Contains(log.String(), "panic=") {
				r.Error(log.String())
			}
		})
	})
}

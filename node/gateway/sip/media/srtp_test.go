package media

import (
	"cmp"
	"net/netip"
	"testing"

	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/node/gateway/sip/sdp"
)

var peerKey = sdp.Key{Suite: sdp.SHA80, Secret: [sdp.KeyBytes]byte([]byte("the peer's master key and salt"))}

func newContext(key sdp.Key) *srtp.Context {
	profiles := map[sdp.Suite]srtp.ProtectionProfile{
		sdp.SHA80: srtp.ProtectionProfileAes128CmHmacSha1_80, sdp.SHA32: srtp.ProtectionProfileAes128CmHmacSha1_32,
	}
	return must(srtp.CreateContext(key.Secret[:16], key.Secret[16:], profiles[key.Suite], srtp.MasterKeyIndicator([]byte(key.MKI))))
}

func (r *rig) encrypted(key sdp.Key) []byte {
	return must(newContext(key).EncryptRTP(nil, r.audio(), nil))
}

func TestOnlyAuthenticPacketsCountAndOnlyOnce(t *testing.T) {
	run(t, func(r *rig) {
		r.offer.Key = peerKey
		r.describe(peer)
		want(r, "SRTP", r.stream.Stats().SRTP, true)
		want(r, "plain RTP counts", r.deliver(peer, r.audio()), false)
		tooOld, old := r.encrypted(peerKey), r.encrypted(peerKey)
		r.header.SequenceNumber += 126
		want(r, "a packet from anywhere counts", r.deliver(stranger, r.encrypted(peerKey)), true)
		want(r, "sample", (<-r.stream.Frames).Samples[0], -5504)
		want(r, "a packet 128 behind counts", r.deliver(trunk, tooOld), false)
		want(r, "a packet 127 behind counts", r.deliver(trunk, old), true)
		r.describe(peer)
		want(r, "a replay counts", r.deliver(peer, old), false)
		want(r, "target", r.send(), stranger)
	})
}

// The node's key stays the same, so an index that begins again under a used SSRC repeats the key stream.
func TestNewSRTPContextHasANewSSRC(t *testing.T) {
	run(t, func(r *rig) {
		used := map[uint32]bool{}
		var atPeer *srtp.Context
		for _, c := range []struct {
			name   string
			key    sdp.Key
			remote netip.AddrPort
			isNew  bool
		}{
			{"first key", sdp.Key{Suite: sdp.SHA80}, peer, true},
			{"secret", peerKey, peer, false},
			{"MKI", sdp.Key{Suite: sdp.SHA80, Secret: peerKey.Secret, MKI: "1"}, peer, false},
			{"key and address", peerKey, peerPort2, true},
			{"address", peerKey, peerPort3, false},
			{"suite", sdp.Key{Suite: sdp.SHA32, Secret: peerKey.Secret}, peerPort3, true},
			{"former suite", peerKey, peerPort3, true},
		} {
			former := r.offer.Key
			r.offer.Key = c.key
			r.describe(c.remote)
			want(r, c.name+": the former key counts", r.deliver(c.remote, r.encrypted(cmp.Or(former, peerKey))), former == c.key)
			want(r, c.name+": the key counts", r.deliver(c.remote, r.encrypted(c.key)), true)
			h := r.nextHeader()
			want(r, c.name+": new SSRC", !used[h.SSRC], c.isNew)
			want(r, c.name+": low sequence number", h.SequenceNumber <= 1<<14, c.isNew)
			used[h.SSRC] = true
			if c.isNew {
				atPeer = newContext(sdp.Key{Suite: c.key.Suite, Secret: ownSecret})
			}
			for _, sequence := range []uint16{30000, 45000, 60000, 10000, 20000} { // across a rollover
				r.stream.outgoing.SequenceNumber = sequence
				r.send()
				if plain, err := atPeer.DecryptRTP(nil, r.tap.packet, nil); err != nil || len(plain) != 172 {
					r.Fatalf("%s: got %d bytes and %v, want 172", c.name, len(plain), err)
				}
			}
		}
	})
}

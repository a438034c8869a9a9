package edge

import (
	"bytes"
	"errors"
	"testing"

	"github.com/pion/rtp"
	"github.com/pion/srtp/v3"
	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/node/edge/counter"
)

// drawCiphers returns our protector and unprotector, and pion's equivalents, all with the same key.
func drawCiphers(t *rapid.T) (protect *protector, unprotect *unprotector, sending, theirs *srtp.Context) {
	profile := rapid.SampledFrom([]srtp.ProtectionProfile{
		srtp.ProtectionProfileAeadAes128Gcm, srtp.ProtectionProfileAeadAes256Gcm,
	}).Draw(t, "profile")
	length, _ := profile.KeyLen()
	key := rapid.SliceOfN(rapid.Byte(), length, length).Draw(t, "key")
	salt := rapid.SliceOfN(rapid.Byte(), 12, 12).Draw(t, "salt")
	var errs [4]error
	protect, errs[0] = newProtector(key, salt, profile)
	unprotect, errs[1] = newUnprotector(key, salt, profile)
	sending, errs[2] = srtp.CreateContext(key, salt, profile)
	theirs, errs[3] = srtp.CreateContext(key, salt, profile)
	if err := errors.Join(errs[:]...); err != nil {
		t.Fatal(err)
	}
	return protect, unprotect, sending, theirs
}

// Our SRTCP interoperates with pion's in both directions. Its index is explicit in the packet.
func TestSRTCPMatchesPion(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		protect, unprotect, sending, theirs := drawCiphers(t)
		if first := rapid.Uint32Range(0, 1<<31-100).Draw(t, "first"); first > 0 {
			if err := protect.rtcp.Restore(0xfedcba98, first); err != nil {
				t.Fatal(err)
			}
			sending.SetIndex(0xfedcba98, first-1)
		}
		for range rapid.IntRange(1, 20).Draw(t, "packets") {
			plain := []byte{0x80, 201, 0, 0, 0xfe, 0xdc, 0xba, 0x98}
			for range rapid.IntRange(0, 20).Draw(t, "words") {
				plain = append(plain, rapid.SliceOfN(rapid.Byte(), 4, 4).Draw(t, "word")...)
			}
			plain[3] = byte(len(plain)/4 - 1)
			protected, err := protect.protectRTCP(append(newBuffer(), plain...))
			if err != nil {
				t.Fatal(err)
			}
			if got, err := theirs.DecryptRTCP(nil, protected, nil); err != nil || !bytes.Equal(got, plain) {
				t.Fatalf("pion unprotects %x as %x, %v", protected, got, err)
			}
			foreign, err := sending.EncryptRTCP(nil, plain, nil)
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(foreign, protected) {
				t.Fatalf("pion protects as %x, we as %x", foreign, protected)
			}
			broken := bytes.Clone(foreign)
			broken[rapid.IntRange(0, len(broken)-1).Draw(t, "where")] ^= 1
			if _, err := unprotect.unprotectRTCP(broken); err == nil {
				t.Fatal("a modified packet was accepted")
			}
			if _, err := unprotect.unprotectRTCP(bytes.Clone(foreign[:rapid.IntRange(0, len(foreign)-1).Draw(t, "length")])); err == nil {
				t.Fatal("a truncated packet was accepted")
			}
			again := bytes.Clone(foreign)
			if got, err := unprotect.unprotectRTCP(foreign); err != nil || !bytes.Equal(got, plain) {
				t.Fatalf("we unprotect pion's packet as %x, %v", got, err)
			}
			if _, err := unprotect.unprotectRTCP(again); !errors.Is(err, counter.ErrIndexUsed) {
				t.Fatalf("replayed packet: %v", err)
			}
		}
	})
}

// Our SRTP interoperates with pion's in both directions: with both AES-GCM profiles, headers of every shape, and across
// a sequence number rollover.
func TestSRTPMatchesPion(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		protect, unprotect, sending, theirs := drawCiphers(t)
		seq := rapid.Uint16().Draw(t, "seq")
		for range rapid.IntRange(1, 20).Draw(t, "packets") {
			p := rtp.Packet{Header: rtp.Header{
				Version: 2, Marker: rapid.Bool().Draw(t, "marker"), PayloadType: 100, SequenceNumber: seq, SSRC: 0xfedcba98,
				CSRC: rapid.SliceOfN(rapid.Uint32(), 0, 3).Draw(t, "csrc"),
			}, Payload: rapid.SliceOfN(rapid.Byte(), 0, 200).Draw(t, "payload")}
			if n := rapid.IntRange(0, 8).Draw(t, "extension"); n > 0 {
				if err := p.SetExtension(3, make([]byte, n)); err != nil {
					t.Fatal(err)
				}
			}
			seq += rapid.Uint16Range(1, 9000).Draw(t, "step")
			plain, err := p.Marshal()
			if err != nil {
				t.Fatal(err)
			}
			want := bytes.Clone(plain)
			protected, err := protect.protectRTP(append(newBuffer(), plain...))
			if err != nil {
				t.Fatal(err)
			}
			if got, err := theirs.DecryptRTP(nil, protected, nil); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("pion unprotects %x as %x, %v", protected, got, err)
			}
			foreign, err := sending.EncryptRTP(nil, plain, nil)
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(foreign, protected) {
				t.Fatalf("pion protects as %x, we as %x", foreign, protected)
			}
			broken := bytes.Clone(foreign)
			broken[rapid.IntRange(12, len(broken)-1).Draw(t, "where")] ^= 1
			if _, err := unprotect.unprotectRTP(broken); err == nil {
				t.Fatal("a modified packet was accepted")
			}
			if got, err := unprotect.unprotectRTP(foreign); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("we unprotect pion's packet as %x, %v", got, err)
			}
		}
	})
}

package edge

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/node/prefetch"
)

// tagSize is the length of the authentication tag at the end of a packet.
const tagSize = 16

var errTruncatedHeader = errors.New("the RTP header is truncated")

// gcm is the AES-GCM cipher (RFC 7714) for the SRTP or SRTCP of one direction. It keeps no per-packet state: the caller
// owns the indices and the nonce buffer. It is safe for concurrent use.
type gcm struct {
	aead cipher.AEAD
	salt [12]byte
	keys prefetch.Hint // of aead
}

// nonce is scratch space for a nonce and, for RTCP, the additional authenticated data.
type nonce struct {
	nonce [12]byte
	aad   [12]byte
}

// Key derivation labels of the encryption keys (RFC 3711 4.3.2). The label of the matching salt is greater by 2.
const (
	labelRTP  = 0
	labelRTCP = 3
)

// newGCM derives the session keys. It returns nil if the profile is not AES-GCM.
func newGCM(key, salt []byte, profile srtp.ProtectionProfile, label byte) (*gcm, error) {
	switch profile {
	case srtp.ProtectionProfileAeadAes128Gcm, srtp.ProtectionProfileAeadAes256Gcm:
	default:
		return nil, nil
	}
	if len(salt) != 12 {
		return nil, fmt.Errorf("the master salt has %d bytes", len(salt))
	}
	master, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("master key: %w", err)
	}
	block, err := aes.NewCipher(deriveKey(master, salt, label, len(key)))
	if err != nil {
		return nil, fmt.Errorf("session key: %w", err)
	}
	g := &gcm{}
	if g.aead, err = cipher.NewGCM(block); err != nil {
		return nil, fmt.Errorf("session key: %w", err)
	}
	g.keys = prefetch.Behind(g.aead)
	copy(g.salt[:], deriveKey(master, salt, label+2, len(g.salt)))
	return g, nil
}

// deriveKey is the key derivation function of RFC 3711 4.3.1 with a key derivation rate of zero.
func deriveKey(master cipher.Block, salt []byte, label byte, n int) []byte {
	var in [16]byte
	copy(in[:14], salt)
	in[7] ^= label
	var out []byte
	for i := 0; len(out) < n; i++ {
		binary.BigEndian.PutUint16(in[14:], uint16(i))
		out = append(out, make([]byte, 16)...)
		master.Encrypt(out[len(out)-16:], in[:])
	}
	return out[:n]
}

// rtpNonce computes the nonce of an RTP packet (RFC 7714 8.1).
func (g *gcm) rtpNonce(n *nonce, b []byte, index uint64) {
	ssrc := binary.BigEndian.Uint32(b[8:])
	binary.BigEndian.PutUint32(n.nonce[:], binary.BigEndian.Uint32(g.salt[:])^ssrc>>16)
	binary.BigEndian.PutUint64(n.nonce[4:], binary.BigEndian.Uint64(g.salt[4:])^(uint64(ssrc)<<48|index))
}

// rtcpNonce computes the nonce (RFC 7714 9.1) and the additional authenticated data of a compound RTCP packet. word is
// the SRTCP index with the E flag.
func (g *gcm) rtcpNonce(n *nonce, b []byte, word uint32) {
	n.nonce = g.salt
	for i, v := range b[4:8] { // SSRC
		n.nonce[2+i] ^= v
	}
	binary.BigEndian.PutUint32(n.nonce[8:], binary.BigEndian.Uint32(n.nonce[8:])^word&^encryptedFlag)
	copy(n.aad[:], b[:8])
	binary.BigEndian.PutUint32(n.aad[8:], word)
}

const (
	encryptedFlag = 1 << 31
	rtcpHeaderLen = 8 // stays unencrypted
)

// protectRTCP protects the compound packet b, in place if it has room for the trailer. b must hold at least the header.
func (g *gcm) protectRTCP(n *nonce, b []byte, index uint32) []byte {
	b = slices.Grow(b, tagSize+4)
	g.rtcpNonce(n, b, index|encryptedFlag)
	protected := g.aead.Seal(b[rtcpHeaderLen:rtcpHeaderLen], n.nonce[:], b[rtcpHeaderLen:], n.aad[:])
	return binary.BigEndian.AppendUint32(b[:rtcpHeaderLen+len(protected)], index|encryptedFlag)
}

// unprotectRTCP unprotects the compound packet b in place. b must hold at least the header and the index.
func (g *gcm) unprotectRTCP(n *nonce, b []byte) ([]byte, error) {
	end := len(b) - 4
	g.rtcpNonce(n, b, binary.BigEndian.Uint32(b[end:]))
	plain, err := g.aead.Open(b[rtcpHeaderLen:rtcpHeaderLen], n.nonce[:], b[rtcpHeaderLen:end], n.aad[:])
	if err != nil {
		return nil, fmt.Errorf("unprotect RTCP: %w", err)
	}
	return b[:rtcpHeaderLen+len(plain)], nil
}

// protectRTP protects the packet b, in place if it has room for the tag.
func (g *gcm) protectRTP(n *nonce, b []byte, index uint64) []byte {
	at := headerLength(b)
	b = slices.Grow(b, tagSize)
	g.rtpNonce(n, b, index)
	return b[:at+len(g.aead.Seal(b[at:at], n.nonce[:], b[at:], b[:at]))]
}

// unprotectRTP unprotects the packet b in place.
func (g *gcm) unprotectRTP(n *nonce, b []byte, index uint64) ([]byte, error) {
	at := headerLength(b)
	if at == 0 {
		return nil, errTruncatedHeader
	}
	g.rtpNonce(n, b, index)
	plain, err := g.aead.Open(b[at:at], n.nonce[:], b[at:], b[:at])
	if err != nil {
		return nil, fmt.Errorf("unprotect RTP: %w", err)
	}
	return b[:at+len(plain)], nil
}

// headerLength returns the length of the RTP header with its extensions, which stays unencrypted, or 0 if the header is
// truncated.
func headerLength(b []byte) int {
	if len(b) < 12 {
		return 0
	}
	n := 12 + 4*int(b[0]&0x0f)
	if b[0]&0x10 != 0 {
		if len(b) < n+4 {
			return 0
		}
		n += 4 + 4*int(binary.BigEndian.Uint16(b[n+2:]))
	}
	if len(b) < n {
		return 0
	}
	return n
}

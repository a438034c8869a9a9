package edge

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/pion/rtp"
	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/edge/counter"
)

// Limits on the SSRCs that a transport tracks in each direction. Packets of further SSRCs are dropped.
const (
	maxReceivedSSRCs = 1024
	maxSentSSRCs     = 4096
)

var errShortPacket = errors.New("packet is too short")

// protector protects outgoing SRTP and SRTCP. Its counters are authoritative: a pion context is given the rollover
// counter or index before each packet.
type protector struct {
	rtpCipher  *gcm
	rtcpCipher *gcm
	context    *srtp.Context // for profiles other than AES-GCM; otherwise nil
	rtp        *counter.RTP
	rtcp       *counter.SentRTCP
	reserved   uint64 // RTP indices
	header     rtp.Header
	nonce      nonce
	ceilings   []session.Ceilings
}

func newProtector(key, salt []byte, profile srtp.ProtectionProfile) (*protector, error) {
	p := &protector{rtp: counter.NewRTP(maxSentSSRCs), rtcp: counter.NewSentRTCP(maxSentSSRCs)}
	var err error
	if p.rtpCipher, p.rtcpCipher, p.context, err = newCiphers(key, salt, profile); err != nil {
		return nil, fmt.Errorf("set up SRTP for sending: %w", err)
	}
	return p, nil
}

// newCiphers returns the ciphers of one direction: our own for RTP and RTCP with AES-GCM, and a pion context with any
// other profile.
func newCiphers(key, salt []byte, profile srtp.ProtectionProfile) (rtpCipher, rtcpCipher *gcm, context *srtp.Context, err error) {
	if rtpCipher, err = newGCM(key, salt, profile, labelRTP); err != nil {
		return nil, nil, nil, err
	}
	if rtpCipher != nil {
		rtcpCipher, err = newGCM(key, salt, profile, labelRTCP)
		return rtpCipher, rtcpCipher, nil, err
	}
	context, err = srtp.CreateContext(key, salt, profile, srtp.SRTPNoReplayProtection(), srtp.SRTCPNoReplayProtection())
	return nil, nil, context, err
}

// reserveIndex marks the packet's index as used and returns it. No other packet is protected with that index, even if
// this one is never sent.
func (p *protector) reserveIndex(b []byte) (uint64, error) {
	if headerLength(b) == 0 {
		return 0, errShortPacket
	}
	index, err := p.rtp.Reserve(binary.BigEndian.Uint32(b[8:]), binary.BigEndian.Uint16(b[2:]))
	if err != nil {
		return 0, err
	}
	p.reserved++
	return index, nil
}

// protectRTP protects a packet, in place if the buffer has room for the tag.
func (p *protector) protectRTP(b []byte) ([]byte, error) {
	index, err := p.reserveIndex(b)
	if err != nil {
		return nil, err
	}
	if p.rtpCipher != nil {
		return p.rtpCipher.protectRTP(&p.nonce, b, index), nil
	}
	p.context.SetROC(binary.BigEndian.Uint32(b[8:]), uint32(index>>16))
	protected, err := p.context.EncryptRTP(b, b, &p.header)
	if err != nil {
		return nil, fmt.Errorf("protect RTP: %w", err)
	}
	return protected, nil
}

// protectRTCP protects a compound packet, in place if the buffer has room for the trailer.
func (p *protector) protectRTCP(b []byte) ([]byte, error) {
	if len(b) < 8 {
		return nil, errShortPacket
	}
	ssrc := binary.BigEndian.Uint32(b[4:])
	index, err := p.rtcp.Next(ssrc)
	if err != nil {
		return nil, err
	}
	if p.rtcpCipher != nil {
		return p.rtcpCipher.protectRTCP(&p.nonce, b, index), nil
	}
	p.context.SetIndex(ssrc, index-1) // pion increments the index before it encrypts
	protected, err := p.context.EncryptRTCP(b, b, nil)
	if err != nil {
		return nil, fmt.Errorf("protect RTCP: %w", err)
	}
	return protected, nil
}

// unprotector authenticates and decrypts incoming SRTP and SRTCP, and rejects replays.
type unprotector struct {
	rtpCipher  *gcm
	rtcpCipher *gcm
	context    *srtp.Context // for profiles other than AES-GCM; otherwise nil
	rtp        *counter.RTP
	rtcp       *counter.ReceivedRTCP
	header     rtp.Header
	nonce      nonce
	rtcpTagLen int // bytes after the SRTCP index
}

func newUnprotector(key, salt []byte, profile srtp.ProtectionProfile) (*unprotector, error) {
	u := &unprotector{rtp: counter.NewRTP(maxReceivedSSRCs), rtcp: counter.NewReceivedRTCP(maxReceivedSSRCs)}
	var err error
	if u.rtpCipher, u.rtcpCipher, u.context, err = newCiphers(key, salt, profile); err == nil {
		u.rtcpTagLen, err = profile.AuthTagRTCPLen()
	}
	if err != nil {
		return nil, fmt.Errorf("set up SRTP for receiving: %w", err)
	}
	return u, nil
}

// unprotectRTP unprotects a packet in place.
func (u *unprotector) unprotectRTP(b []byte) ([]byte, error) {
	if len(b) < 12 {
		return nil, errShortPacket
	}
	p, err := u.rtp.Check(binary.BigEndian.Uint32(b[8:]), binary.BigEndian.Uint16(b[2:]))
	if err != nil {
		return nil, err
	}
	if u.rtpCipher != nil {
		plain, err := u.rtpCipher.unprotectRTP(&u.nonce, b, p.Index)
		if err == nil {
			u.rtp.Accept(p)
		}
		return plain, err
	}
	if p.Known() {
		// SetROC allocates state for the SSRC, so skip it for one that has not authenticated yet: its ROC is 0 anyway.
		u.context.SetROC(p.SSRC, p.ROC())
	}
	plain, err := u.context.DecryptRTP(b, b, &u.header)
	if err != nil {
		return nil, fmt.Errorf("unprotect RTP: %w", err)
	}
	u.rtp.Accept(p)
	return plain, nil
}

// unprotectRTCP unprotects a compound packet in place.
func (u *unprotector) unprotectRTCP(b []byte) ([]byte, error) {
	if len(b) < 8+4+u.rtcpTagLen {
		return nil, errShortPacket
	}
	ssrc, word := binary.BigEndian.Uint32(b[4:]), binary.BigEndian.Uint32(b[len(b)-u.rtcpTagLen-4:])
	if word>>31 == 0 {
		return nil, errors.New("RTCP is not encrypted")
	}
	index := word &^ (1 << 31)
	if err := u.rtcp.Check(ssrc, index); err != nil {
		return nil, err
	}
	if u.rtcpCipher != nil {
		plain, err := u.rtcpCipher.unprotectRTCP(&u.nonce, b)
		if err == nil {
			u.rtcp.Accept(ssrc, index)
		}
		return plain, err
	}
	plain, err := u.context.DecryptRTCP(b, b, nil)
	if err != nil {
		return nil, fmt.Errorf("unprotect RTCP: %w", err)
	}
	u.rtcp.Accept(ssrc, index)
	return plain, nil
}

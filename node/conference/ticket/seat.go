package ticket

import (
	"encoding/base64"
	"encoding/binary"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const maxSeatTokenLength = 1 << 10

// Seat is the content of a seat token.
type Seat struct {
	JID    string
	Joined room.Time
}

// SealSeat returns the token for a seat in one meeting of a room.
func (k Key) SealSeat(roomJID, meeting string, s Seat) string {
	plain := append(binary.BigEndian.AppendUint64(nil, uint64(s.Joined)), s.JID...)
	return base64.RawURLEncoding.EncodeToString(k.aead.Seal(nil, nil, plain, seatData(roomJID, meeting)))
}

// OpenSeat reads a seat token, and reports whether it is one of that meeting.
func (k Key) OpenSeat(roomJID, meeting, token string) (Seat, bool) {
	sealed, err := base64.RawURLEncoding.DecodeString(token[:min(len(token), maxSeatTokenLength)])
	if err != nil {
		return Seat{}, false
	}
	plain, err := k.aead.Open(nil, nil, sealed, seatData(roomJID, meeting))
	if err != nil || len(plain) < 8 {
		return Seat{}, false
	}
	return Seat{JID: string(plain[8:]), Joined: room.Time(binary.BigEndian.Uint64(plain))}, true
}

// seatData differs from the additional data of every ticket, because a bare JID has no slash.
func seatData(roomJID, meeting string) []byte { return []byte(roomJID + "/" + meeting) }

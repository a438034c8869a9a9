package wire

// Lanes is the number of streams in each direction of a link.
const Lanes = 8

const (
	laneLink  = 0         // frames about the link itself
	laneRelay = Lanes - 1 // relayed frames
)

// Lane returns the stream for a frame. All frames of one room use the same lane, and so stay in order.
func Lane(f Frame) uint8 {
	var roomName string
	switch f := f.(type) {
	case Hello, LinkState, LinkChanges:
		return laneLink
	case Relayed:
		return laneRelay
	default:
		roomName = RoomOf(f)
	}
	sum := uint32(2166136261) // FNV-1a
	for i := range len(roomName) {
		sum = (sum ^ uint32(roomName[i])) * 16777619
	}
	return uint8(1 + sum%(laneRelay-1))
}

// RoomOf returns the room that a frame belongs to, or "" if it belongs to none.
func RoomOf(f Frame) string {
	if f == nil {
		return ""
	}
	return f.room()
}

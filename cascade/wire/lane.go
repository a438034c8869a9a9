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
	case Hello, LinkState:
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
	switch f := f.(type) {
	case Claim:
		return f.Room
	case ClaimAnswer:
		return f.Room
	case Lease:
		return f.Room
	case Release:
		return f.Room
	case Holders:
		return f.Room
	case Replica:
		return f.Room
	case Command:
		return f.Room
	case CommandRefused:
		return f.Room
	case Deliver:
		return f.Room
	case DirectedStanza:
		return f.Room
	case EndpointMessage:
		return f.Room
	case MuteRequest:
		return f.Room
	case DominantSpeaker:
		return f.Room
	case ReplayRequest:
		return f.Room
	case ReplayReply:
		return f.Room
	case HistoryRequest:
		return f.Room
	case HistoryReply:
		return f.Room
	case Speaking:
		return f.Room
	case Follow:
		return f.Room
	case Summary:
		return f.Room
	case Departed:
		return f.Room
	case CommandDone:
		return f.Room
	case Lobby:
		return f.Room
	case RecordRequest:
		return f.Room
	case RecordReply:
		return f.Room
	case ViewerInput:
		return f.Room
	case Audience:
		return f.Room
	case SpeakingTimes:
		return f.Room
	case Drawing:
		return f.Room
	case DrawingSums:
		return f.Room
	case Caption:
		return f.Room
	case SpeechServer:
		return f.Room
	case Attendance:
		return f.Room
	case ConnectionLost:
		return f.Room
	case Subscribe:
		return f.Room
	case Update:
		return f.Room
	case Backup:
		return f.Room
	case Routed:
		return f.Room
	case Unsubscribe:
		return f.Room
	case Subscribed:
		return f.Room
	case Prepare:
		return f.Room
	case Prepared:
		return f.Room
	case ClientCredentials:
		return f.Room
	case PathState:
		return f.Room
	case Transfer:
		return f.Room
	case TransferReply:
		return f.Room
	case CancelMove:
		return f.Room
	}
	return ""
}

package wire

import "reflect"

// frameTypes lists the frame types by their numbers, which are never reused.
var frameTypes map[uint64]frameType

// typeNumbers is the inverse of frameTypes.
var typeNumbers = map[reflect.Type]uint64{}

// init breaks an initialization cycle: the layout of Relayed looks up the type of its inner frame.
func init() {
	frameTypes = map[uint64]frameType{
		1: layout((*Hello).fields),
		2: layout((*LinkState).fields),
		3: layout((*Relayed).fields),
		5: layout((*Proofs).fields),
		6: layout((*LinkChanges).fields),

		10: layout((*Claim).fields),
		11: layout((*ClaimAnswer).fields),
		12: layout((*Lease).fields),
		13: layout((*Release).fields),
		14: layout((*Holders).fields),
		15: layout((*Bindings).fields),
		16: layout((*Census).fields),

		20: layout((*Replica).fields),
		21: layout((*Command).fields),
		22: layout((*CommandRefused).fields),
		23: layout((*Deliver).fields),
		24: layout((*DirectedStanza).fields),
		25: layout((*EndpointMessage).fields),
		26: layout((*MuteRequest).fields),
		27: layout((*DominantSpeaker).fields),
		28: layout((*ReplayRequest).fields),
		29: layout((*ReplayReply).fields),

		30: layout((*Subscribe).fields),
		31: layout((*Update).fields),
		32: layout((*Unsubscribe).fields),
		33: layout((*Subscribed).fields),
		34: layout((*Backup).fields),
		35: layout((*Routed).fields),

		40: layout((*Prepare).fields),
		41: layout((*Prepared).fields),
		42: layout((*ClientCredentials).fields),
		43: layout((*PathState).fields),
		44: layout((*Transfer).fields),
		45: layout((*TransferReply).fields),
		46: layout((*CancelMove).fields),

		50: layout((*SessionQuery).fields),
		51: layout((*SessionReply).fields),
		52: layout((*StandbyRecord).fields),
		53: layout((*StandbyDelete).fields),
		54: layout((*StandbyDelta).fields),
		55: layout((*StandbyAck).fields),
		56: layout((*SessionAdopted).fields),
		57: layout((*WarmPath).fields),
		58: layout((*WarmPathState).fields),
		59: layout((*SessionProbe).fields),

		60: layout((*ChannelOpen).fields),
		61: layout((*ChannelOpened).fields),
		62: layout((*ChannelText).fields),
		63: layout((*ChannelClosed).fields),
		64: layout((*SessionsAdopted).fields),

		66: layout((*Offsite).fields),
		70: layout((*HistoryRequest).fields),
		71: layout((*HistoryReply).fields),
		72: layout((*ConnectionLost).fields),
		73: layout((*Speaking).fields),
		74: layout((*Departed).fields),
		75: layout((*CommandDone).fields),
		76: layout((*Lobby).fields),
		77: layout((*Attendance).fields),
		78: layout((*RecordRequest).fields),
		79: layout((*RecordReply).fields),

		80: layout((*Audience).fields),
		81: layout((*Checkpoints).fields),
		82: layout((*Follow).fields),
		83: layout((*Summary).fields),
		84: layout((*ViewerInput).fields),
		85: layout((*Receiving).fields),
		88: layout((*SpeakingTimes).fields),

		90: layout((*Drawing).fields),
		91: layout((*DrawingSums).fields),
		92: layout((*Caption).fields),
		93: layout((*SpeechServer).fields),
		94: layout((*Feature).fields),
	}
	for number, t := range frameTypes {
		typeNumbers[reflect.TypeOf(t.zero)] = number
	}
}

// frameType encodes and decodes the body of one type of frame.
type frameType struct {
	zero   Frame
	encode func(coder, Frame) ([]byte, error)
	decode func(coder) (Frame, error)
}

func layout[F Frame](fields func(*F, *coder)) frameType {
	type state struct { // both escape to the heap, so they share an allocation
		coder coder
		frame F
	}
	var zero F
	return frameType{
		zero: zero,
		encode: func(c coder, f Frame) ([]byte, error) {
			s := state{coder: c, frame: f.(F)}
			fields(&s.frame, &s.coder)
			return s.coder.buf, s.coder.err
		},
		decode: func(c coder) (Frame, error) {
			s := state{coder: c}
			fields(&s.frame, &s.coder)
			return s.frame, s.coder.err
		},
	}
}

package wire

import (
	"errors"
	"fmt"
)

// Frame is a message between two nodes.
type Frame interface {
	frame() uint64 // returns the type number
}

// Type numbers are never reused.
const (
	typeHello     = 1
	typeLinkState = 2
	typeRelayed   = 3
	typeProofs    = 5

	typeClaim       = 10
	typeClaimAnswer = 11
	typeLease       = 12
	typeRelease     = 13
	typeHolders     = 14
	typeBindings    = 15

	typeReplica         = 20
	typeCommand         = 21
	typeCommandRefused  = 22
	typeDeliver         = 23
	typeDirectedStanza  = 24
	typeEndpointMessage = 25
	typeMuteRequest     = 26
	typeDominantSpeaker = 27
	typeReplayRequest   = 28
	typeReplayReply     = 29

	typeSubscribe   = 30
	typeUpdate      = 31
	typeUnsubscribe = 32
	typeSubscribed  = 33
	typeBackup      = 34
	typeRouted      = 35

	typeSessionQuery   = 50
	typeSessionReply   = 51
	typeStandbyRecord  = 52
	typeStandbyDelete  = 53
	typeStandbyDelta   = 54
	typeStandbyAck     = 55
	typeSessionAdopted = 56
	typeWarmPath       = 57
	typeWarmPathState  = 58
	typeSessionProbe   = 59

	typeChannelOpen       = 60
	typeChannelOpened     = 61
	typeChannelText       = 62
	typeChannelClosed     = 63
	typePrepare           = 40
	typePrepared          = 41
	typeClientCredentials = 42
	typePathState         = 43
	typeTransfer          = 44
	typeTransferReply     = 45
	typeCancelMove        = 46

	typeHistoryRequest = 70
	typeHistoryReply   = 71
	typeConnectionLost = 72
	typeSpeaking       = 73
	typeDeparted       = 74
	typeCommandDone    = 75
	typeLobby          = 76
	typeAttendance     = 77
	typeSpeakingTimes  = 88
	typeRecordRequest  = 78
	typeRecordReply    = 79
	typeAudience       = 80
	typeCheckpoints    = 81
	typeFollow         = 82
	typeSummary        = 83
	typeViewerInput    = 84

	typeDrawing     = 90
	typeDrawingSums = 91

	typeCaption      = 92
	typeSpeechServer = 93
)

// frameTypes maps each type number to a zero frame of that type.
var frameTypes = func() map[uint64]Frame {
	all := map[uint64]Frame{}
	for _, f := range [...]Frame{
		Hello{},
		LinkState{},
		Relayed{},
		Proofs{},
		Claim{},
		ClaimAnswer{},
		Lease{},
		Release{},
		Holders{},
		Bindings{},
		Replica{},
		Command{},
		CommandRefused{},
		Deliver{},
		DirectedStanza{},
		EndpointMessage{},
		MuteRequest{},
		DominantSpeaker{},
		ReplayRequest{},
		ReplayReply{},
		Subscribe{},
		Update{},
		Backup{},
		Routed{},
		Unsubscribe{},
		Subscribed{},
		SessionQuery{},
		SessionReply{},
		StandbyRecord{},
		StandbyDelete{},
		StandbyDelta{},
		StandbyAck{},
		SessionAdopted{},
		WarmPath{},
		WarmPathState{},
		SessionProbe{},
		ChannelOpen{},
		ChannelOpened{},
		ChannelText{},
		ChannelClosed{},
		Prepare{},
		Prepared{},
		ClientCredentials{},
		PathState{},
		Transfer{},
		TransferReply{},
		CancelMove{},
		HistoryRequest{},
		HistoryReply{},
		ConnectionLost{},
		Speaking{},
		Departed{},
		Follow{},
		Summary{},
		CommandDone{},
		Lobby{},
		Attendance{},
		SpeakingTimes{},
		RecordRequest{},
		RecordReply{},
		Audience{},
		ViewerInput{},
		Drawing{},
		DrawingSums{},
		Caption{},
		SpeechServer{},
		Checkpoints{},
	} {
		all[f.frame()] = f
	}
	return all
}()

// ErrUnknown is returned for a frame type that only newer nodes know. The reader skips the frame.
var ErrUnknown = errors.New("unknown frame type")

// Append appends f in the given protocol version. If [Valid] rejects f, it returns dst unchanged.
func Append(dst []byte, f Frame, version uint16) []byte {
	start := len(dst)
	c := coder{buf: dst, version: min(max(version, OldestVersion), Version)}
	c.frame(f)
	if c.err != nil || len(c.buf)-start > limitOf(f) {
		return dst
	}
	return c.buf
}

// Valid returns the error for which a receiver would reject f. Call it for frames that contain client input.
func Valid(f Frame) error {
	c := coder{version: Version}
	c.frame(f)
	if c.err == nil && len(c.buf) > limitOf(f) {
		c.fail("%d bytes, the limit is %d", len(c.buf), limitOf(f))
	}
	if c.err != nil {
		return fmt.Errorf("%T: %w", f, c.err)
	}
	return nil
}

// Parse decodes one frame in the given protocol version. The result shares no memory with b.
func Parse(b []byte, version uint16) (Frame, error) {
	if version < OldestVersion || version > Version {
		return nil, fmt.Errorf("parse frame: unsupported version %d, want %d to %d", version, OldestVersion, Version)
	}
	c := coder{buf: b, reading: true, version: version}
	var number uint64
	if c.uvarint(&number); c.err != nil {
		return nil, fmt.Errorf("parse frame: %w", c.err)
	}
	f, ok := frameTypes[number]
	if !ok {
		return nil, fmt.Errorf("parse frame: %w %d", ErrUnknown, number)
	}
	if limit := limitOf(f); len(b) > limit {
		return nil, fmt.Errorf("parse %T: %d bytes, the limit is %d", f, len(b), limit)
	}
	f = c.body(f)
	if c.err != nil {
		return nil, fmt.Errorf("parse %T: %w", f, c.err)
	}
	return f, nil
}

func (c *coder) frame(f Frame) {
	if f == nil {
		c.fail("no frame")
		return
	}
	number := f.frame()
	c.uvarint(&number)
	c.body(f)
}

// body encodes the fields of f, or returns f with its fields decoded.
func (c *coder) body(f Frame) Frame {
	switch f := f.(type) {
	case Hello:
		f.fields(c)
		return f
	case LinkState:
		f.fields(c)
		return f
	case Relayed:
		f.fields(c)
		return f
	case Proofs:
		f.fields(c)
		return f
	case Claim:
		f.fields(c)
		return f
	case ClaimAnswer:
		f.fields(c)
		return f
	case Lease:
		f.fields(c)
		return f
	case Release:
		f.fields(c)
		return f
	case Bindings:
		f.fields(c)
		return f
	case Holders:
		f.fields(c)
		return f
	case Replica:
		f.fields(c)
		return f
	case Command:
		f.fields(c)
		return f
	case CommandRefused:
		f.fields(c)
		return f
	case Deliver:
		f.fields(c)
		return f
	case DirectedStanza:
		f.fields(c)
		return f
	case EndpointMessage:
		f.fields(c)
		return f
	case MuteRequest:
		f.fields(c)
		return f
	case DominantSpeaker:
		f.fields(c)
		return f
	case ReplayRequest:
		f.fields(c)
		return f
	case ReplayReply:
		f.fields(c)
		return f
	case HistoryRequest:
		f.fields(c)
		return f
	case HistoryReply:
		f.fields(c)
		return f
	case Speaking:
		f.fields(c)
		return f
	case Follow:
		f.fields(c)
		return f
	case Summary:
		f.fields(c)
		return f
	case Departed:
		f.fields(c)
		return f
	case CommandDone:
		f.fields(c)
		return f
	case Lobby:
		f.fields(c)
		return f
	case RecordRequest:
		f.fields(c)
		return f
	case RecordReply:
		f.fields(c)
		return f
	case Checkpoints:
		f.fields(c)
		return f
	case ViewerInput:
		f.fields(c)
		return f
	case Audience:
		f.fields(c)
		return f
	case SpeakingTimes:
		f.fields(c)
		return f
	case Drawing:
		f.fields(c)
		return f
	case DrawingSums:
		f.fields(c)
		return f
	case Caption:
		f.fields(c)
		return f
	case SpeechServer:
		f.fields(c)
		return f
	case Attendance:
		f.fields(c)
		return f
	case ConnectionLost:
		f.fields(c)
		return f
	case Subscribe:
		f.fields(c)
		return f
	case Update:
		f.fields(c)
		return f
	case Backup:
		f.fields(c)
		return f
	case Routed:
		f.fields(c)
		return f
	case Unsubscribe:
		f.fields(c)
		return f
	case Subscribed:
		f.fields(c)
		return f
	case SessionQuery:
		f.fields(c)
		return f
	case SessionReply:
		f.fields(c)
		return f
	case StandbyRecord:
		f.fields(c)
		return f
	case SessionProbe:
		f.fields(c)
		return f
	case WarmPath:
		f.fields(c)
		return f
	case WarmPathState:
		f.fields(c)
		return f
	case SessionAdopted:
		f.fields(c)
		return f
	case StandbyDelete:
		f.fields(c)
		return f
	case StandbyDelta:
		f.fields(c)
		return f
	case StandbyAck:
		f.fields(c)
		return f
	case ChannelOpen:
		f.fields(c)
		return f
	case ChannelOpened:
		f.fields(c)
		return f
	case ChannelText:
		f.fields(c)
		return f
	case ChannelClosed:
		f.fields(c)
		return f
	case Prepare:
		f.fields(c)
		return f
	case Prepared:
		f.fields(c)
		return f
	case ClientCredentials:
		f.fields(c)
		return f
	case PathState:
		f.fields(c)
		return f
	case Transfer:
		f.fields(c)
		return f
	case TransferReply:
		f.fields(c)
		return f
	case CancelMove:
		f.fields(c)
		return f
	}
	c.fail("%T has no layout", f)
	return f
}

func limitOf(f Frame) int {
	if _, ok := f.(Relayed); ok {
		return MaxFrame
	}
	return MaxInner
}

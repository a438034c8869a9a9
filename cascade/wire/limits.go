package wire

// MaxFrame is the maximum size of a frame. All frames but Relayed are limited to MaxInner, so that each fits into a Relayed.
const (
	MaxFrame = 1 << 20
	MaxInner = MaxFrame - 1024
)

// Limits that callers must observe, in bytes or items.
const (
	MaxRoom      = 2048      // room name
	MaxRoomState = 512 << 10 // encoded room state
	MaxHolders   = 512       // holders of one room
	MaxValue     = 768 << 10 // encoded participant in a Transfer
)

// A value that exceeds one frame is sent in at most MaxValueParts parts of at most MaxPartSize bytes.
const (
	MaxPartSize   = 768 << 10
	MaxValueParts = 8
)

// Maximum field sizes in bytes.
const (
	maxToken    = 160
	maxReason   = 123 // RFC 6455 5.5
	maxLabel    = 64
	maxICE      = 256
	maxID       = 1024 // stanza ID; also a language tag
	maxJID      = 3071
	maxPresence = 128 << 10
	maxInnerXML = 256 << 10
	maxStanza   = 512 << 10
	maxJSON     = 256 << 10
	maxKey      = 4096 // key of a room state field
	maxText     = 64 << 10

	maxChannelText = 256 << 10
)

// A node of version 18 rejects longer lists of nodes, so they are cut for it.
const (
	maxHoldersOf18 = 200
	maxVectorOf18  = 257
)

// Maximum list lengths.
const (
	maxNodes            = 1024
	maxPreviousSpeakers = 128
	maxTerms            = 1024 // per context
	maxOps              = 4096 // also occupants and writes per message
	maxRegisters        = 8192 // per message
	maxParts            = 4096
	maxSources          = 256
	maxEncodings        = 32
	maxHeights          = 32
	maxCandidates       = 32
	maxHistory          = 1024
	maxGuests           = 1024
)

const maxHeight = 1<<16 - 1

package module

// All are the modules of every room, in the order in which they may veto a join.
var All = NewList(
	encryption, // first, so that nobody waits in the lobby or types a password in vain
	storedRoom,
	lobby(askConsent),
	password,
	roomSize,
	metadata(captionMetadata),
	chat,
	pins,
	avModeration(IsOnChannel),
	polls,
	drawings,
	interpretation,
	speakerStats,
	breakoutRooms,
	breakoutInfo,
	helpCalls,
	endConference,
	removals,
	obligation,
	newBroadcasts(BroadcastStream),
	viewers,
	captions,
	typists,
	standIns,
	supervision,
	omissions,
	pausing,
	recording, // last, so that only those who may enter or knock learn of it
)

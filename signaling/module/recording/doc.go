// Package recording has the room modules for recordings and live streams.
//
// recording.go holds the state of a room's recordings, and jibri.go the protocol of Jitsi's clients for them. Only
// those who may record get the link. A client that wants to ask its user first joins with
// <ask xmlns="urn:atoll:recording"/> in its MUC element, and is refused with <recorded file="true" stream="false"/> in
// that namespace while the room is recorded, also before it is sent to the lobby. A joiner's status of a file has
// elapsed, the seconds recorded so far. obligation.go lets the operator require the recording.
//
// omissions.go tells those who may record what is left out: {"type": "recording_omissions", "omissions": [{"reason",
// "who": [{"id", "name"}], "more"}]} comes from the room. [module.ChosenStage] is the video that a moderator has
// chosen for recordings and the broadcast.
//
// pause.go adds the actions pause and resume for a file. Its status stays "on", and gains paused="true".
package recording

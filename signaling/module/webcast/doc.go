// Package webcast is the room module for the broadcast to viewers (WHEP), and for the key of encoders (WHIP).
//
// webcast.go holds the switch that lets viewers watch, and keys.go the stream key and the viewer key. A
// moderator sends <broadcast xmlns="urn:atoll:broadcast" action="..."/> to the module, with the action start, stop,
// create-keys, replace-stream-key or replace-viewer-key. Everybody gets {"on", "viewers"} as a JSON message, and
// moderators also "streamKey" and "viewerKey". Jitsi's clients see a live stream, which their moderators can stop. A
// join that asks about recordings is refused with broadcast="true" too.
//
// pass.go derives what somebody who finds the room full gets instead of the viewer key, which may outlast the meeting.
package webcast

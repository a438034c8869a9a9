// Package outputs has the rules that span all ways in which a meeting is seen outside its room: recordings, the
// broadcast, captions and their keys. succession.go says which of them outlast an interruption of the meeting.
//
// # Without the host
//
// A stand-in gets no key that somebody else has made, which its status shows as "withheld", and no link to a recording
// that somebody else has started. standin.go withdraws the rest when a moderator returns. supervision.go stops
// recordings, live streams and the broadcast after [MaxUnsupervised] without any moderator.
//
// # Removals
//
// withdrawal.go remembers who was kicked or banned. A ban holds for the logged-in user, and a kicked user's login no longer
// leads past the lobby. All keys are replaced if the person has moderated since they were made. Links to recordings
// name their holder, and the removal revokes that name; whoever returns gets another.
package outputs

// Package questions is the room module for what the viewers of a broadcast send: questions, and votes in polls.
//
// Viewers reach the room through their node (node/media/backchannel), which calls [Add] and [polls.SetViewerTally].
// Occupants who moderate send the component viewers a JSON message {"command", "id"}. The commands are publish, answered,
// dismiss, invite and withdraw-invitation for a question, open-poll for a poll, and dismiss-pending, questions-on and
// questions-off. Occupants get {"questions", "removed", "polls"} with what has changed, or
// with "all" what there is. Only moderators get unpublished questions, "asking" and "invitations".
//
// An invited viewer joins with <invitation xmlns="urn:atoll:broadcast">grant</invitation> in its MUC element
// (invitations.go). That replaces the lobby and the password once, and nothing else.
package questions

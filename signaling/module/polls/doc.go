// Package polls is the room module for polls, in which the viewers of a broadcast may vote too (viewers.go).
//
// An open poll is Jitsi's: everybody gets each vote with its voter. A private one (private.go) is "anonymous", or
// "hidden" until it is closed, or both. It has the commands new-private-poll and answer-private-poll.
// It is announced like any poll, but its answers and its kind are in the member "private", and older
// clients see one answer that says that they cannot vote. Its votes are never sent one by one. Everybody gets poll-totals:
// how many have "voted", then "counts" unless they are hidden, and with those "voters" unless it is anonymous. A voter gets
// own-vote, as do all devices of an account in an open poll. A vote replaces that of the same seat or account.
package polls

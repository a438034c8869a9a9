package menu

import "github.com/atoll-mesh/atoll/node/gateway/phone/caller"

// Prompt names something that a caller is told. It is also the name of the prompt's file.
type Prompt string

// The prompts. ../prompt/texts has their words.
const (
	Welcome       Prompt = "welcome"
	Invalid       Prompt = "invalid"
	NotFound      Prompt = "not-found"
	NotBegun      Prompt = "not-begun"
	Unreachable   Prompt = "unreachable"
	Lobby         Prompt = "lobby"
	Joined        Prompt = "joined"
	Recording     Prompt = "recording"
	Broadcast     Prompt = "broadcast"
	Captions      Prompt = "captions"
	Muted         Prompt = "muted"
	Unmuted       Prompt = "unmuted"
	CannotUnmute  Prompt = "cannot-unmute"
	AskedToUnmute Prompt = "asked-to-unmute"
	HandRaised    Prompt = "hand-raised"
	HandLowered   Prompt = "hand-lowered"
	Alone         Prompt = "alone"
	Encrypted     Prompt = "encrypted"
	Denied        Prompt = "denied"
	Removed       Prompt = "removed"
	Ended         Prompt = "ended"
	Unavailable   Prompt = "unavailable"
	Redial        Prompt = "redial"
	Goodbye       Prompt = "goodbye"
)

// Prompts lists all prompts.
var Prompts = []Prompt{
	Welcome, Invalid, NotFound, NotBegun, Unreachable, Lobby, Joined, Recording, Broadcast, Captions, Muted, Unmuted, CannotUnmute, AskedToUnmute,
	HandRaised, HandLowered, Alone, Encrypted, Denied, Removed, Ended, Unavailable, Redial, Goodbye,
}

var notices = map[caller.Outputs]Prompt{caller.Recording: Recording, caller.Broadcast: Broadcast, caller.Captions: Captions, caller.Recognition: Captions}

// Silences, in frames. Telephone networks lose the first moments of a call, and the last.
const (
	leadIn = 25
	gap    = 15
)

// playlist plays the notices that are due, and then the other prompts.
type playlist struct {
	frames func(Prompt) int
	untold caller.Outputs
	queue  []Prompt

	playing Prompt
	played  int // frames of it
	pause   int // frames until the next prompt
}

// say replaces the prompts that are playing or waiting, except for notices.
func (l *playlist) say(prompts ...Prompt) {
	if len(l.queue) > 0 && l.playing == l.queue[0] {
		l.playing = ""
	}
	l.queue = prompts
}

func (l *playlist) isIdle() bool { return l.untold == 0 && len(l.queue) == 0 && l.pause == 0 }

// Play returns the prompt of the next 20 ms and the number of its frame, or "" for none. It is not called while the caller cannot hear.
func (l *playlist) Play() (p Prompt, frame int) {
	output := l.untold & -l.untold
	switch {
	case l.pause > 0:
		l.pause--
		return "", 0
	case output != 0:
		p = notices[output]
	case len(l.queue) > 0:
		p = l.queue[0]
	}
	if p != l.playing {
		l.playing = p
		l.played = 0
	}
	if p == "" {
		return "", 0
	}
	frame = l.played
	l.played++
	if l.played >= l.frames(p) {
		l.playing = ""
		l.pause = gap
		if output == 0 {
			l.queue = l.queue[1:]
		}
		for told, notice := range notices {
			if notice == p {
				l.untold &^= told
			}
		}
	}
	return p, frame
}

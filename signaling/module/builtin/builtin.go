// Package builtin lists the modules of every room, and connects those that extend each other.
package builtin

import (
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/breakout"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/interpretation"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
	"github.com/atoll-mesh/atoll/signaling/module/polls"
	"github.com/atoll-mesh/atoll/signaling/module/questions"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/storedroom"
	"github.com/atoll-mesh/atoll/signaling/module/surfaces"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// Modules are the modules of every room, in the order in which they may veto a join.
var Modules = module.NewList(
	module.KeyCheck, // first, so that nobody waits in the lobby or types a password in vain
	storedroom.Module,
	module.Lobby(recording.AskConsent),
	module.Password,
	module.RoomSize,
	module.Metadata(captions.Metadata),
	module.Chat,
	module.Pins,
	module.AVModeration(interpretation.IsOnChannel),
	polls.Module,
	surfaces.Module,
	interpretation.Module,
	module.SpeakerStats,
	breakout.Module,
	breakout.Info,
	breakout.HelpCalls,
	module.EndConference,
	outputs.Removals,
	recording.Obligation,
	webcast.Module(recording.BroadcastStream),
	questions.Module,
	captions.Module,
	captions.Typists,
	outputs.StandIns,
	outputs.Disclosure,
	outputs.Supervision,
	recording.Omissions,
	recording.Pausing,
	recording.Module, // last, so that only those who may enter or knock learn of it
)

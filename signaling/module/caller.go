package module

import "github.com/atoll-mesh/atoll/cascade/room"

// CallersWait says that a telephone caller waits to be admitted.
const CallersWait Input[bool] = "callers-wait"

// featureOnlyCallers says that the room shows a lobby only because telephone callers wait in it.
const featureOnlyCallers = "urn:atoll:lobby:callers"

// YieldsToAdmission reports whether a join was refused for the lobby, the password or a login, none of which a caller can pass by itself.
func YieldsToAdmission(r *Refusal) bool {
	wantsLogin := r.Detail != nil && r.Detail.Local == "authentication-required"
	return r.Condition == "registration-required" || r.Condition == "not-authorized" || wantsLogin
}

// NeedsKey reports whether the meeting is encrypted end to end, in the way of the web client or of Jitsi's clients.
func (r Room) NeedsKey() bool { return RefuseEncrypted(r) != nil }

// StartsMuted reports whether newcomers are asked to join with their microphone off.
func StartsMuted(state room.Values) bool {
	return AudioModeration.IsOn(state) || ReadMetadata[struct{ Audio bool }](state, "startMuted").Audio
}

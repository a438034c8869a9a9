package audit

import (
	"slices"
	"strings"
)

// The ranks of entries. A full trail keeps the higher ones.
const (
	RankOrdinary   = iota
	RankWithdrawal // of a right, by anybody but the operator
	RankOperator   // the operator's other actions
	RankRules      // accounts, settings, secrets, the trail itself, and the operator's withdrawals
)

// withdrawalKey stands for [Entry].Withdraws.
const withdrawalKey = "w"

var (
	ruleSubjects = []string{"account", "settings", "node", "audit"}
	withdrawals  = []Action{
		Logout, RemoveUser, RevokeRole, Kick, Ban, EndMeeting, DeleteRoom, ReplaceKeys, DeleteRecording,
	}
)

// Rank returns the rank of the entry with these [Entry.Keys].
func Rank(keys []string) int {
	if len(keys) < 5 {
		return RankOrdinary
	}
	action, actor := Action(keys[1]), Party{Kind: Kind(keys[3]), ID: keys[4]}
	subject, _, _ := strings.Cut(string(action), ".")
	isWithdrawal := slices.Contains(withdrawals, action) || len(keys) > 10 && keys[10] == withdrawalKey
	// Whoever has a link from the operator's list of recordings uses it in the operator's name.
	mayBeLink := actor.ID == "" && (action == PlayRecording || action == DownloadRecording)
	isOperator := actor.Kind == Operator && !mayBeLink
	switch {
	case slices.Contains(ruleSubjects, subject), isOperator && isWithdrawal:
		return RankRules
	case isOperator:
		return RankOperator
	case isWithdrawal:
		return RankWithdrawal
	}
	return RankOrdinary
}

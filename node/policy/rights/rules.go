package rights

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Keywords that a rule can use besides group names.
const (
	Everybody = "everybody"
	Users     = "users"
	// Nobody represents a list that was written empty, which must not be treated like an omitted one.
	Nobody = ""
)

// Rule says who may do what in some rooms.
type Rule struct {
	// Rooms are names as they appear in URLs, such as standup or school/lesson; * is a wildcard. An empty list matches
	// every room.
	Rooms []string
	// Aliases are the other rooms that the same names open. They yield to a rule that names such a room exactly.
	Aliases               []string
	Open, Moderate, Enter []string
	Record                []string // none: the moderators
	NoTelephone           bool
	// Incomplete marks a rule whose rooms or rights were left blank. Either applying or skipping it could admit the
	// wrong users, so it only restricts: the next matching rule must also grant the right.
	Incomplete bool
}

// Grantees returns the groups and keywords of all of the rule's rights.
func (rule Rule) Grantees() []string {
	return slices.Concat(rule.Open, rule.Moderate, rule.Enter, rule.Record)
}

// Rules is an ordered list in which the first matching rule applies.
type Rules []Rule

// Rights are what a participant may do in a room.
type Rights struct {
	Open, Enter bool
	Host        bool // is an owner of the room while present
	// Follower participants are never promoted to moderator while no host is present.
	Follower bool
	// Record and Stream are nil if only moderators may start a recording, or a live stream.
	Record, Stream *bool
	// NoTelephone says that the room takes no callers. Ask it for a guest.
	NoTelephone bool
	// Why tells the user the reason if Enter is false.
	Why  string
	Code errcode.Code
}

// Of returns the rights of a person, who is nil for a guest. The room is the local part of its JID, in the nodes'
// internal form.
func (r Rules) Of(p *Person, room string) Rights {
	tenant, name := mapper.Split(room)
	if p != nil && p.Scope != nil {
		if why := p.Scope.denial(tenant, name); why != "" {
			return Rights{Follower: true, Why: why, Code: errcode.TokenScope}
		}
	}
	may := p.IsAmong
	rights := Rights{Open: true, Enter: true, Host: true}
	for _, rule := range r.applied(tenant, name) {
		rights.Open = rights.Open && may(rule.Open)
		rights.Enter = rights.Enter && (may(rule.Open) || may(rule.Enter))
		rights.Host = rights.Host && p.inAny(rule.Moderate)
		rights.Follower = rights.Follower || !may(rule.Moderate)
		rights.NoTelephone = rights.NoTelephone || rule.NoTelephone
		if granted := may(rule.Record); len(rule.Record) > 0 && (!granted || !rule.Incomplete) {
			rights.Record = both(rights.Record, &granted)
		}
	}
	rights.Stream = rights.Record
	if p != nil {
		rights.Record = both(rights.Record, p.Records)
		rights.Stream = both(rights.Stream, p.Streams)
	}
	if p != nil && p.Moderates != nil {
		rights.Host = *p.Moderates
		rights.Follower = !*p.Moderates
	}
	if !rights.Enter {
		rights.Host = false
		rights.Follower = true
		rights.Record = nil
		rights.Stream = nil
		rights.Why = "log in to enter"
		rights.Code = errcode.LoginRequired
		if p != nil {
			id, name := p.Public() // the whole room sees the reason for a removal
			rights.Why = "others may enter, not " + cmp.Or(name, id, "you")
			rights.Code = errcode.NotInvited
		}
	}
	return rights
}

// both combines two verdicts, of which nil has no say and a denial wins.
func both(a, b *bool) *bool {
	if a == nil || *a && b != nil {
		return b
	}
	return a
}

// Explain tells the operator why a person, who must not be nil, may not open or enter a room. The text names neither
// the person nor the room. The reason is empty if the person may do both.
func (r Rules) Explain(p *Person, room string) (Reason, string) {
	tenant, name := mapper.Split(room)
	if p.Scope != nil {
		if why := p.Scope.denial(tenant, name); why != "" {
			return RoomScope, why
		}
	}
	rights := r.Of(p, room)
	if rights.Open {
		return "", ""
	}
	reason, right := RoomOpen, "open"
	if !rights.Enter {
		reason, right = RoomEnter, "enter"
	}
	var numbers []string
	for i := range r.applied(tenant, name) {
		if i < len(r) {
			numbers = append(numbers, strconv.Itoa(i+1))
		}
	}
	return reason, fmt.Sprintf("rule %s does not let the user %s the room (number of the user's groups: %d)", strings.Join(numbers, " with "), right, len(p.Groups))
}

// AdmitEverywhere reports whether no rule keeps a user out of its rooms.
func (r Rules) AdmitEverywhere(p *Person) bool {
	return !slices.ContainsFunc(r, func(rule Rule) bool {
		rule = rule.withDefaults()
		return !p.IsAmong(rule.Open) && !p.IsAmong(rule.Enter)
	})
}

// UseGroups reports whether a rule names a group.
func (r Rules) UseGroups() bool {
	return slices.ContainsFunc(r, func(one Rule) bool {
		return slices.ContainsFunc(one.Grantees(), func(who string) bool { return who != Everybody && who != Users && who != Nobody })
	})
}

const (
	maxGroupsBytes = 1 << 10 // of all group names together
	maxTextBytes   = 256     // of a name or an email address
)

// Truncate shortens a person's data to fit into a session token, which must pass through the header limits of proxies.
// Groups that a rule names are kept first.
func (r Rules) Truncate(p *Person) {
	named := func(group string) bool {
		return slices.ContainsFunc(r, func(one Rule) bool {
			return slices.ContainsFunc(one.Grantees(), func(g string) bool { return p.groupMatches(group, g) })
		})
	}
	var first, rest []string
	for _, group := range p.Groups {
		if slices.Contains(first, group) || slices.Contains(rest, group) || group == "" {
			continue
		}
		if named(group) {
			first = append(first, group)
		} else {
			rest = append(rest, group)
		}
	}
	p.Groups = nil
	size := 0
	for _, group := range append(first, rest...) {
		size += len(group)
		if size <= maxGroupsBytes {
			p.Groups = append(p.Groups, group)
		}
	}
	for _, text := range []*string{&p.Name, &p.Email} {
		if len(*text) > maxTextBytes {
			*text = strings.ToValidUTF8((*text)[:maxTextBytes], "")
		}
	}
}

// applied yields the rules that decide about a room with their indexes, defaults filled in. The rule for rooms that no rule names has the index len(r).
func (r Rules) applied(tenant, name string) iter.Seq2[int, Rule] {
	path := mapper.Path(tenant, name)
	named := slices.ContainsFunc(r, func(rule Rule) bool { return !rule.Incomplete && slices.Contains(rule.Rooms, path) })
	return func(yield func(int, Rule) bool) {
		for i, rule := range r {
			byAlias := !named && mapper.MatchesAny(rule.Aliases, path)
			matches := len(rule.Rooms) == 0 || mapper.MatchesAny(rule.Rooms, path) || byAlias
			if matches && (!yield(i, rule.withDefaults()) || !rule.Incomplete) {
				return
			}
			rule.Incomplete = true // a name that only looks like the rule's gets its restrictions, and no grant
			resembles := !matches && !named && mapper.ResemblesAny(rule.Rooms, path)
			if resembles && !yield(i, rule.withDefaults()) {
				return
			}
		}
		yield(len(r), Rule{}.withDefaults())
	}
}

func (rule Rule) withDefaults() Rule {
	if len(rule.Open) == 0 && !slices.Contains(rule.Enter, Everybody) {
		rule.Open = rule.Enter // otherwise any user could enter a restricted room while it is empty
	}
	for _, who := range []*[]string{&rule.Open, &rule.Moderate, &rule.Enter} {
		if len(*who) == 0 {
			*who = []string{Users}
		}
	}
	return rule
}

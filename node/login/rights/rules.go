package rights

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Who a rule may name beside groups.
const (
	Everybody = "everybody"
	Users     = "users"
	// Nobody stands in a list that was written empty, which must not count as one that was left out.
	Nobody = ""
)

// Rule says who may do what in some rooms.
type Rule struct {
	// Rooms are names as they stand in addresses: standup, school/lesson; * stands for any letters. None: every room.
	Rooms                 []string
	Open, Moderate, Enter []string
	// Incomplete marks a rule whose rooms or rights were left blank. Applying it and skipping it could each admit the wrong people, so it only restricts:
	// the next rule that fits has to agree.
	Incomplete bool
}

// Rules are those of an organisation, the first that fits counts.
type Rules []Rule

// Rights are what somebody may do in a room.
type Rights struct {
	Open, Enter bool
	Host        bool // owns the room while it is there
	// Follower says that the person is never made the moderator that a room has while no host is there.
	Follower bool
	// Why it may not enter, in words for people.
	Why string
}

// Of returns the rights of a person, nil for a guest, in a room by the local part of its JID as nodes know it.
func (r Rules) Of(p *Person, room string) Rights {
	tenant, name := mapper.Split(room)
	if p != nil && p.Scope != nil {
		if why := p.Scope.refuses(tenant, name); why != "" {
			return Rights{Follower: true, Why: why}
		}
	}
	may := func(who []string) bool { return slices.Contains(who, Everybody) || p.in(who) }
	rights := Rights{Open: true, Enter: true, Host: true}
	for _, rule := range r.applied(tenant, name) {
		rights.Open = rights.Open && may(rule.Open)
		rights.Enter = rights.Enter && (may(rule.Open) || may(rule.Enter))
		rights.Host = rights.Host && p.in(rule.Moderate)
		rights.Follower = rights.Follower || !may(rule.Moderate)
	}
	if p != nil && p.Moderates != nil {
		rights.Host, rights.Follower = *p.Moderates, !*p.Moderates
	}
	if !rights.Enter {
		rights.Host, rights.Follower = false, true
		rights.Why = "log in to enter"
		if p != nil {
			id, name := p.Public() // the room hears why somebody is removed
			rights.Why = "others may enter, not " + cmp.Or(name, id, "you")
		}
	}
	return rights
}

// Explain says why a person, who is not nil, may not open a room or may not enter it, for the operator: the text names neither the person nor the room.
// The reason is empty if the person may do both.
func (r Rules) Explain(p *Person, room string) (Reason, string) {
	tenant, name := mapper.Split(room)
	if p.Scope != nil {
		if why := p.Scope.refuses(tenant, name); why != "" {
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

// UseGroups reports whether a rule names a group.
func (r Rules) UseGroups() bool {
	return slices.ContainsFunc(r, func(one Rule) bool {
		return slices.ContainsFunc(slices.Concat(one.Open, one.Moderate, one.Enter), func(who string) bool { return who != Everybody && who != Users && who != Nobody })
	})
}

const (
	mostGroups  = 1 << 10 // bytes of their names
	longestText = 256     // bytes of a name, and of an address
)

// Truncate shortens what a method has found out until it has place in a pass, which goes through the headers of proxies. Of many groups those come first that
// a rule names.
func (r Rules) Truncate(p *Person) {
	named := func(group string) bool {
		return slices.ContainsFunc(r, func(one Rule) bool {
			return slices.ContainsFunc(slices.Concat(one.Open, one.Moderate, one.Enter), func(g string) bool { return p.groupMatches(group, g) })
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
		if size += len(group); size <= mostGroups {
			p.Groups = append(p.Groups, group)
		}
	}
	for _, text := range []*string{&p.Name, &p.Email} {
		if len(*text) > longestText {
			*text = strings.ToValidUTF8((*text)[:longestText], "")
		}
	}
}

// applied yields the rules that decide about a room with their indexes, defaults filled in. The rule for rooms that no rule names has the index len(r).
func (r Rules) applied(tenant, name string) iter.Seq2[int, Rule] {
	if tenant != "" {
		name = tenant + "/" + name
	}
	return func(yield func(int, Rule) bool) {
		for i, rule := range r {
			fits := len(rule.Rooms) == 0 || slices.ContainsFunc(rule.Rooms, func(pattern string) bool { return Matches(pattern, name) })
			if fits && (!yield(i, rule.withDefaults()) || !rule.Incomplete) {
				return
			}
		}
		yield(len(r), Rule{}.withDefaults())
	}
}

func (rule Rule) withDefaults() Rule {
	if len(rule.Open) == 0 && !slices.Contains(rule.Enter, Everybody) {
		rule.Open = rule.Enter // else users would get into an empty room that is for others
	}
	for _, who := range []*[]string{&rule.Open, &rule.Moderate, &rule.Enter} {
		if len(*who) == 0 {
			*who = []string{Users}
		}
	}
	return rule
}

// Pattern returns a pattern for names of rooms as addresses have them: in lower case, and percent-encoded.
func Pattern(typed string) string {
	parts := strings.Split(strings.Trim(strings.TrimSpace(typed), "/"), "/")
	for i, part := range parts {
		encode := mapper.Name
		if i == 0 && len(parts) > 1 {
			encode = mapper.Tenant
		}
		pieces := strings.Split(part, "*")
		for j, piece := range pieces {
			pieces[j] = encode(piece)
		}
		parts[i] = strings.Join(pieces, "*")
	}
	return strings.Join(parts, "/")
}

// Matches reports whether a pattern is that of a name. It takes as many steps as both are long together, for each * in the worst case.
func Matches(pattern, name string) bool {
	pieces := strings.Split(pattern, "*")
	if len(pieces) == 1 {
		return pattern == name
	}
	first, last := pieces[0], pieces[len(pieces)-1]
	if len(name) < len(first)+len(last) || !strings.HasPrefix(name, first) || !strings.HasSuffix(name, last) {
		return false
	}
	name = name[len(first) : len(name)-len(last)]
	for _, piece := range pieces[1 : len(pieces)-1] {
		at := strings.Index(name, piece)
		if at < 0 {
			return false
		}
		name = name[at+len(piece):]
	}
	return true
}

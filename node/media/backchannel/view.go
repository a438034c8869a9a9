package backchannel

import (
	"bytes"
	"encoding/json"
	"maps"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/polls"
	"github.com/atoll-mesh/atoll/signaling/module/questions"
)

type object = map[string]any

func encode(kind string, content object) []byte {
	content["type"] = kind
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(content) // the values of this package always marshal
	return bytes.TrimSpace(b.Bytes())
}

// Stage is what the viewers see and hear.
type Stage struct {
	Speaker  string // the display name, which may be ""
	HasVideo bool
}

// item is the latest message about one topic.
type item struct {
	topic   string
	message []byte
	version uint64 // of the view in which it last changed
}

// view is what viewers know of the room. It is immutable once it is published.
type view struct {
	version uint64
	public  []item
	// personal has the message for each viewer who has a question or an invitation.
	personal map[uint64][]byte
	// invited has the question for which each viewer is invited.
	invited  map[uint64]string
	pollKeys map[string]string // by id
	// replaced is closed when there is a later view.
	replaced chan struct{}
}

var nothingPersonal = describePersonal(nil, nil)

func newView(now time.Time, jid string, state room.Values, polls []polls.ViewerPoll, stage Stage, asking bool) *view {
	v := &view{personal: map[uint64][]byte{}, invited: map[uint64]string{}, pollKeys: map[string]string{}, replaced: make(chan struct{})}
	add := func(kind, id string, content object) {
		v.public = append(v.public, item{topic: kind + " " + id, message: encode(kind, content)})
	}
	title := mapper.PublicTitle(room.FieldSubject.Get(state).Text)
	add("stage", "", object{"title": title, "speaker": stage.Speaker, "video": stage.HasVideo, "captions": captions.InUse(state)})
	questionIDs, pollIDs, asked := []string{}, []string{}, map[uint64][]questions.Question{}
	for _, q := range questions.All(state) {
		asked[q.Viewer] = append(asked[q.Viewer], q)
		if q.Public {
			questionIDs = append(questionIDs, q.ID())
			add("question", q.ID(), q.Describe())
		}
	}
	for _, p := range polls {
		pollIDs, v.pollKeys[p.ID] = append(pollIDs, p.ID), p.Key
		add("poll", p.ID, describePoll(p))
	}
	add("index", "", object{"asking": asking, "questions": questionIDs, "polls": pollIDs})
	for viewer, questions := range asked {
		v.personal[viewer] = describePersonal(questions, nil)
	}
	local, _, _ := strings.Cut(jid, "@")
	_, name := mapper.Split(local)
	for _, i := range questions.Invitations(now, state) {
		if i.State == questions.Invited {
			v.personal[i.Viewer] = describePersonal(asked[i.Viewer], object{"grant": i.Grant, "room": name})
			v.invited[i.Viewer] = i.Question
		}
	}
	return v
}

func describePoll(p polls.ViewerPoll) object {
	describe := func(t polls.Tally) object {
		if p.Hidden {
			return object{"voters": t.Voters}
		}
		return object{"voters": t.Voters, "counts": t.Counts[:len(p.Answers)]}
	}
	return object{
		"id": p.ID, "question": p.Question, "answers": p.Answers, "single": p.Single, "closed": p.Closed, "hidden": p.Hidden,
		"viewers": describe(p.Viewers), "participants": describe(p.Participants),
	}
}

// maxPersonalQuestions keeps the message below what every data channel carries.
const maxPersonalQuestions = 10

func describePersonal(questions []questions.Question, invitation object) []byte {
	mine := []object{}
	for _, q := range questions[max(0, len(questions)-maxPersonalQuestions):] {
		content := q.Describe()
		content["ref"] = q.Ref
		mine = append(mine, content)
	}
	content := object{"questions": mine}
	maps.Copy(content, invitation)
	return encode("mine", content)
}

// succeed numbers v as the successor of old, and reports whether viewers would notice a difference.
func (v *view) succeed(old *view) (differs bool) {
	v.version = old.version + 1
	before := make(map[string]item, len(old.public))
	for _, it := range old.public {
		before[it.topic] = it
	}
	for i, it := range v.public {
		if was := before[it.topic]; bytes.Equal(was.message, it.message) {
			v.public[i] = was
		} else {
			v.public[i].version = v.version
			differs = true
		}
	}
	for viewer, message := range v.personal {
		differs = differs || !bytes.Equal(message, old.personal[viewer])
	}
	return differs || len(v.public) != len(old.public) || len(v.personal) != len(old.personal)
}

func (v *view) personalFor(viewer uint64) []byte {
	if message, ok := v.personal[viewer]; ok {
		return message
	}
	return nothingPersonal
}

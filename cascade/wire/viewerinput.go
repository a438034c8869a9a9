package wire

// Limits of a [ViewerInput].
const (
	MaxViewerBallots   = 8192
	MaxViewerQuestions = 128

	maxViewerLabel = 512 // bytes
	maxViewerText  = 2048
)

// ViewerInput is what the viewers at the sender have done in one interval, or a part of all ballots that it knows.
type ViewerInput struct {
	Room    string
	Ballots []ViewerBallot
	// Questions and Declined are for the sequencer. Declined lists the questions whose askers do not come on stage.
	Questions []ViewerQuestion
	Declined  []string
	// Sum, unless it is 0, is a checksum of all ballots that the sender knows.
	Sum uint64
}

// ViewerBallot is a viewer's vote in one poll. Of two, the one with the higher At counts.
type ViewerBallot struct {
	Poll    string // its key in the room state
	Viewer  uint64
	Choices uint32 // one bit for each answer
	At      uint64
}

// ViewerQuestion is a question that is not in the room state yet.
type ViewerQuestion struct {
	Viewer uint64
	// Ref is the viewer's own name for it, and User stands for the viewer's login.
	Ref, User  string
	Name, Text string
}

func (f ViewerInput) room() string { return f.Room }

func (f *ViewerInput) fields(c *coder) {
	c.room(&f.Room)
	list(c, &f.Ballots, MaxViewerBallots, func(c *coder, b *ViewerBallot) {
		text(c, &b.Poll, maxViewerLabel)
		c.uvarint(&b.Viewer)
		number(c, &b.Choices, 0, 1<<32-1)
		c.uvarint(&b.At)
	})
	list(c, &f.Questions, MaxViewerQuestions, func(c *coder, q *ViewerQuestion) {
		c.uvarint(&q.Viewer)
		text(c, &q.Ref, maxViewerLabel)
		text(c, &q.User, maxViewerLabel)
		text(c, &q.Name, maxViewerLabel)
		text(c, &q.Text, maxViewerText)
	})
	array(c, &f.Declined, MaxViewerQuestions, func(c *coder, id *string) { text(c, id, maxViewerLabel) })
	c.uvarint(&f.Sum)
}

package typed

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
)

// Limits of a captioner's software. A stenographer's may post each word and each space by itself.
const (
	MaxPostRunes   = 1000
	PostsPerSecond = 20
	postBurst      = 3 * PostsPerSecond
)

const (
	// A line ends at a line break, at the end of a sentence, before it outgrows lineRunes, and after lineTimeout without a post.
	lineRunes   = 80
	lineTimeout = 3 * time.Second
	// maxBreaks of one post end a line. Further ones are spaces.
	maxBreaks = 8
	// maxReceipts outlast the retries of a sender that has several posts in flight.
	maxReceipts = 2 * postBurst
)

// Post is a piece of text in Zoom's convention, which continues the one before.
type Post struct {
	Seq      uint64 `json:"seq"`
	Language string `json:"language,omitempty"`
	Text     string `json:"text"`
}

// receipt is the same for a retry. It covers the text, because software that is restarted may count from 1 again.
func (p Post) receipt() string {
	return fmt.Sprintf("%d %x", p.Seq, crc32.ChecksumIEEE([]byte(p.Text)))
}

// Captioner is the part of a conference that makes lines of the posts to its captioner's URL. Only the room's sequencer takes posts, so they have
// one order. The other nodes learn the open line and the receipts from the captions, and go on if it dies.
type Captioner struct {
	part.Base
	room *part.Room
	feed *caption.Feed

	key       string // to which seq and receipts belong
	seq       uint64
	receipts  []string
	line      caption.Caption // without an ID if none is open
	lines     int             // how many this node has begun
	window    window
	allowance allowance
}

// NewCaptioner returns the captioner of a room.
func NewCaptioner(r *part.Room, feed *caption.Feed) *Captioner {
	c := &Captioner{room: r, feed: feed}
	feed.Subscribe(c.follow)
	return c
}

func (c *Captioner) follow(_ time.Time, line caption.Caption) {
	switch {
	case !line.Typed || line.Speaker != "":
		return
	case line.Interim:
		c.line = line
	case line.ID == c.line.ID:
		c.line = caption.Caption{}
	}
	c.note(line.Receipt)
}

func (c *Captioner) note(receipt string) {
	number, _, _ := strings.Cut(receipt, " ")
	if seq, err := strconv.ParseUint(number, 10, 64); err == nil && !slices.Contains(c.receipts, receipt) {
		c.seq = seq
		c.receipts = append(c.receipts[max(0, len(c.receipts)-maxReceipts+1):], receipt)
	}
}

func (c *Captioner) StateChanged(time.Time, []string) {
	if key := captions.Key(c.room.Replica); key != c.key {
		c.key = key
		c.seq = 0
		c.receipts = nil
		c.window = window{}
	}
}

func (c *Captioner) Next(time.Time) time.Time {
	if c.line.ID == "" || !c.room.Replica.MayWrite() {
		return time.Time{}
	}
	return c.line.End.Add(lineTimeout)
}

func (c *Captioner) Tick(now time.Time) {
	if part.IsDue(c.Next(now), now) {
		c.publish(now, ended(c.line))
	}
}

// Take publishes a post unless it is nil or a retry, and returns the number of the last one. The caller has checked that this node is the sequencer.
func (c *Captioner) Take(now time.Time, key string, p *Post) (seq uint64, _ Refusal) {
	switch {
	case !captions.IsKey(c.room.Replica, key):
		return 0, WrongKey
	case p == nil || slices.Contains(c.receipts, p.receipt()):
		return c.seq, ""
	case utf8.RuneCountInString(p.Text) > MaxPostRunes:
		return 0, TooLong
	case !c.allowance.take(now, postBurst, time.Second/PostsPerSecond):
		return 0, TooFast
	}
	c.add(now, *p)
	return c.seq, ""
}

func (c *Captioner) add(now time.Time, p Post) {
	if c.line.ID == "" && !c.window.isRolling { // a new line may begin like the last one
		c.window = window{}
	}
	changes := c.continueLine(now, p.Language, c.window.news(lineBreaks.Replace(p.Text)))
	for i, line := range changes {
		if i == len(changes)-1 {
			line.Receipt = p.receipt()
		}
		c.publish(now, line)
	}
	c.note(p.receipt())
}

func (c *Captioner) publish(now time.Time, line caption.Caption) {
	c.line = caption.Caption{} // also if the feed drops it, because another sequencer has ended it
	c.feed.Publish(now, line)
}

// continueLine returns the lines that a text changes. All but the last are final.
func (c *Captioner) continueLine(now time.Time, language, text string) (changes []caption.Caption) {
	line, isChanged := c.line, false
	end := func() {
		if line.ID != "" {
			changes, line, isChanged = append(changes, ended(line)), caption.Caption{}, false
		}
	}
	for i, piece := range strings.SplitN(text, "\n", maxBreaks+1) {
		if i > 0 {
			end()
		}
		piece = caption.Plain(piece)
		if piece == "" {
			continue
		}
		if line.Language != language || utf8.RuneCountInString(joined(line.Text, piece)) > lineRunes {
			end()
		}
		if line.ID == "" {
			c.lines++
			line = caption.Caption{ID: fmt.Sprintf("captioner-%s-%x-%x", c.room.Self, now.UnixMilli(), c.lines), Language: language, Start: now, Typed: true}
		}
		line.Text = joined(line.Text, piece)
		line.End = now
		line.Interim = true
		line.Receipt = ""
		isChanged = true
		if endsSentence(piece) || utf8.RuneCountInString(line.Text) >= lineRunes {
			end()
		}
	}
	if isChanged {
		changes = append(changes, line)
	}
	return changes
}

func ended(line caption.Caption) caption.Caption {
	line.Interim = false
	line.Receipt = ""
	return line
}

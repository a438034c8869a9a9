package backchannel

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module/questions"
)

const (
	// MaxMessage is the size of a viewer's longest message, in bytes.
	MaxMessage = 8 << 10

	minTokenLength = 16
	// A viewer may send a burst of messages, and then one per interval.
	messageBurst, messageInterval = 20, 500 * time.Millisecond
	// maxReplies wait for a viewer who does not read. Further ones are dropped.
	maxReplies = 2 * messageBurst
)

// Conn is a reliable, ordered channel of messages. Both methods block, and fail once it has ended.
type Conn interface {
	// Read returns [io.ErrShortBuffer] for a message that does not fit.
	Read(message []byte) (int, error)
	Write(ctx context.Context, message []byte) error
}

// request is any message of a viewer.
type request struct {
	Type string
	// hello
	Token string
	// ask
	Ref, Name, Text string
	// vote
	Poll    string
	Choices uint32
	At      uint64
}

// channel is one viewer's.
type channel struct {
	hub     *Hub
	conn    Conn
	user    string
	viewer  uint64
	replies chan []byte
	// freeAt is when the viewer has its whole burst again.
	freeAt time.Time
}

// Serve runs a viewer's channel until it or ctx ends, and the caller must then close conn. user is the viewer's
// [module.Occupant].User.
func (h *Hub) Serve(ctx context.Context, conn Conn, user string) {
	buffer := make([]byte, MaxMessage)
	n, err := conn.Read(buffer)
	var hello request
	if err != nil || json.Unmarshal(buffer[:n], &hello) != nil || hello.Type != "hello" || len(hello.Token) < minTokenLength {
		return
	}
	c := &channel{hub: h, conn: conn, user: user, viewer: identify(user, hello.Token), replies: make(chan []byte, maxReplies)}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		defer cancel()
		c.read(ctx, buffer)
	}()
	_ = c.write(ctx) // the channel has ended
}

func identify(user, token string) uint64 {
	name := "guest " + token
	if user != "" {
		name = "user " + user
	}
	sum := sha256.Sum256([]byte(name))
	return binary.BigEndian.Uint64(sum[:])
}

func (c *channel) read(ctx context.Context, buffer []byte) {
	for {
		n, err := c.conn.Read(buffer)
		if errors.Is(err, io.ErrShortBuffer) {
			_ = c.conn.Write(ctx, refusal(request{}, codeTooLong)) // the channel ends either way
		}
		if err != nil || ctx.Err() != nil {
			return
		}
		now := time.Now()
		var r request
		switch isValid := json.Unmarshal(buffer[:n], &r) == nil; {
		case !c.allow(now):
			c.reply(refusal(r, codeTooFast))
			time.Sleep(messageInterval) // a flood waits in the viewer's own buffers
		case !isValid:
			c.reply(refusal(r, codeInvalid))
		default:
			c.handle(now, r)
		}
	}
}

func (c *channel) allow(now time.Time) bool {
	if c.freeAt.Before(now) {
		c.freeAt = now
	}
	if c.freeAt.Sub(now) >= messageBurst*messageInterval {
		return false
	}
	c.freeAt = c.freeAt.Add(messageInterval)
	return true
}

func (c *channel) handle(now time.Time, r request) {
	code := ""
	switch r.Type {
	case "ask":
		q, why := questions.Question{Viewer: c.viewer, User: c.user, Ref: r.Ref, Name: r.Name, Text: r.Text}.Tidy()
		code = string(why)
		if code == "" {
			code = c.hub.ask(question{q, now, func(code string) { c.reply(refusal(r, code)) }})
		}
	case "vote":
		var counted ballot
		counted, code = c.hub.vote(now, ballotKey{c.hub.view.Load().pollKeys[r.Poll], c.viewer}, ballot{r.Choices, r.At})
		if code == "" {
			c.reply(voted(r.Poll, counted))
		}
	case "decline":
		c.hub.decline(now, c.viewer)
	}
	if code != "" {
		c.reply(refusal(r, code))
	}
}

func refusal(r request, code string) []byte {
	return encode("refused", object{"code": code, "ref": r.Ref, "poll": r.Poll})
}

func voted(poll string, b ballot) []byte {
	return encode("voted", object{"poll": poll, "choices": b.choices, "at": b.at})
}

func (c *channel) reply(message []byte) {
	select {
	case c.replies <- message:
	default:
	}
}

// write sends what has changed whenever there is a new view.
func (c *channel) write(ctx context.Context) error {
	queue := [][]byte{encode("welcome", object{"viewer": strconv.FormatUint(c.viewer, 36)})}
	for id, key := range c.hub.view.Load().pollKeys {
		if b, ok := c.hub.ballotOf(ballotKey{key, c.viewer}); ok {
			queue = append(queue, voted(id, b))
		}
	}
	var seen uint64
	var personal []byte
	for {
		v := c.hub.view.Load()
		for _, it := range v.public {
			if it.version > seen {
				queue = append(queue, it.message)
			}
		}
		if next := v.personalFor(c.viewer); len(v.public) > 0 && !bytes.Equal(next, personal) {
			queue, personal = append(queue, next), next
		}
		for _, message := range queue {
			if err := c.conn.Write(ctx, message); err != nil {
				return err
			}
		}
		queue, seen = nil, v.version
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-v.replaced:
		case reply := <-c.replies:
			queue = append(queue, reply)
		}
	}
}

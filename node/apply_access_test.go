package node

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

func guestsWelcome(t *testing.T) string {
	return `--login {"accounts":"` + filepath.Join(t.TempDir(), "accounts") + `","rooms":{"open":"everybody","enter":"everybody"}}`
}

func TestApplyLoginNodeByNode(t *testing.T) {
	inLiveCluster(t, "eu eu", func(t *testing.T, c *liveCluster) {
		a, b, stop := c.meet()
		defer stop()
		for _, flags := range []string{guestsWelcome(t), ""} {
			c.set(flags)
			time.Sleep(2 * time.Second)
			c.wantTogether(a.Participant, b.Participant)
			awaitMedia(t.Context(), t, "media", b)
			if gap := b.recorder.takeLongestGap(); gap == 0 || gap > 100*time.Millisecond {
				t.Errorf("%q: the longest gap in the media is %v", flags, gap)
			}
		}
		stop()
		c.apply(c.load(guestsWelcome(t)), c.nodes[0])
		time.Sleep(7 * time.Second)
		b.Chat("still here")
		time.Sleep(time.Second)
		if len(c.nodes[0].cluster.Peers())+len(c.nodes[1].cluster.Peers()) > 0 || hasChat("still here")(a.State()) {
			t.Error("a lasting difference does not keep the nodes apart")
		}
	})
}

func TestApplyOwnRoomRules(t *testing.T) {
	inLiveCluster(t, "eu", func(t *testing.T, c *liveCluster) {
		next := c.load(guestsWelcome(t))
		c.apply(next, c.nodes...)
		c.join(0, "talk", "")
		next.Login.OwnRules = new(rights.Rules)
		c.apply(next, c.nodes...)
		c.join(0, "talk", "not-authorized")
	})
}

func TestApplyBindingsWhileANodeIsDead(t *testing.T) {
	inLiveCluster(t, "eu ch us eu", func(t *testing.T, c *liveCluster) {
		bind := func(name, regions string) string {
			return `--regions {"rooms":{"name":"` + name + `","region":"` + regions + `"}}`
		}
		c.set(bind("board", "eu,ch"))
		withOwn := c.load(bind("board", "eu,ch"))
		withOwn.Regions.Own = c.load(bind("clinic", "eu")).Regions.Rules
		c.apply(withOwn, c.nodes[3])
		c.Machines[3].PowerOff()
		c.nodes = c.nodes[:3]
		time.Sleep(10 * time.Second)

		a, b := c.join(0, "board", ""), c.join(1, "board", "")
		c.join(2, "board", "not-allowed")
		for _, flags := range []string{bind("board", "eu,ch,us"), ""} {
			c.set(flags)
			c.wantTogether(a, c.join(2, "board", ""))
			c.wantTogether(a, b)
		}
		c.set(bind("board", "eu,ch"))
		c.wantTogether(a, b)
		c.join(2, "board", "not-allowed")
		c.join(2, "clinic", "not-allowed") // the dead node's own rule
	})
}

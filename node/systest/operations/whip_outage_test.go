package operations

import (
	"net/http"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestEncoderOutagesAreRepaired(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		host := w.joinAsProducer(w.c, "demo")
		e := w.publish(w.a, "/whip/demo", host.streamKey("create-keys"), encoding{filler: 10}).want(http.StatusCreated)
		host.look(720)
		host.wantMedia(true, 720)
		for _, c := range []struct {
			name       string
			one, other []simnet.Site
		}{
			{"uplink", []simnet.Site{e.host}, []simnet.Site{w.a.Host}},
			{"link", []simnet.Site{w.a.Host, w.b.Host}, []simnet.Site{w.c.Host}},
		} {
			for _, outage := range []time.Duration{700 * time.Millisecond, 1500 * time.Millisecond} {
				time.AfterFunc(1200*time.Millisecond, func() { w.Network.Partition(c.one, c.other) })
				time.AfterFunc(1200*time.Millisecond+outage, w.Network.Heal)
				if packets := len(host.measure(5 * time.Second).frames); packets < 124*11 {
					t.Errorf("%d of 1375 packets arrived across %v without the %s", packets, outage, c.name)
				}
			}
		}
	})
}

func TestRestartedEncoderReplacesItsSession(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		host := w.joinAsProducer(w.a, "demo")
		key := host.streamKey("create-keys")
		e := w.publish(w.b, "/whip/demo?name=A%26B", key, encoding{}).want(http.StatusCreated)
		for _, at := range []*server{w.b, w.c, w.a} {
			former := host.wantEncoders(1)
			e.host.Close()
			e = w.publish(at, "/whip/demo?name=A%26B", key, encoding{}).want(http.StatusCreated)
			if host.wantEncoders(1) == former {
				t.Error("the former session has stayed")
			}
		}
		host.look(720)
		host.wantMedia(true, 720)
	})
}

func TestEncodersShareARoomAndAName(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(_ *testing.T, w *cluster) {
		host := w.joinAsProducer(w.a, "demo")
		key := host.streamKey("create-keys")
		first := w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusCreated)
		w.publish(w.b, "/whip/demo", key, encoding{}).want(http.StatusCreated)
		w.publish(w.c, "/whip/demo", key, encoding{}).want(http.StatusCreated)
		host.wantEncoders(3)

		w.Network.Cut(first.host, w.b.Host)
		w.publish(w.c, "/whip/demo?name=Other", key, encoding{}).want(http.StatusCreated)
		time.Sleep(time.Second)
		w.Network.Mend(first.host, w.b.Host)
		host.wantEncoders(4)
	})
}

func TestEncoderWithFourLayers(t *testing.T) {
	inCluster(t, func(_ *testing.T, w *cluster) {
		host := w.joinAsProducer(w.c, "demo")
		w.publish(w.a, "/whip/demo", host.streamKey("create-keys"), encoding{simulcast: true, fourth: true}).want(http.StatusCreated)
		for _, height := range []int{720, 90, 360, 180} {
			host.look(height)
			time.Sleep(time.Second)
			host.wantMedia(true, height)
		}
	})
}

func TestEncodersFirstKeyframeReachesEverybody(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		near, far := w.joinAsProducer(w.a, "demo"), w.joinAsProducer(w.c, "demo")
		key := near.streamKey("start")
		near.look(720)
		far.look(720)
		viewers := []*viewer{w.watch(whepURL(w.a, "demo"), ""), w.watch(whepURL(w.c, "demo"), "")}
		for _, round := range []string{"start", "restart"} {
			e := w.publish(w.a, "/whip/demo", key, encoding{deaf: true}).want(http.StatusCreated)
			for i, p := range []*producer{near, far} {
				before := viewers[i].frames.Load()
				frames := len(p.measure(time.Second).frames)
				if watched := viewers[i].frames.Load() - before; frames < 24 || watched < 48 {
					t.Errorf("%s, node %d: a participant got %d frames in a second, and a viewer %d in two", round, i, frames, watched)
				}
			}
			e.host.Close()
		}
	})
}

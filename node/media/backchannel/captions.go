package backchannel

import (
	"slices"
	"time"
)

// A view has the latest captions, for a viewer who is slow or new.
const maxCaptions, captionLifetime = 32, 10 * time.Second

// Caption is a piece of what is said. It replaces the one with the same ID.
type Caption struct {
	ID, Name, Language, Text string
	Interim, Typed, Gap      bool
}

type recentCaption struct {
	item
	expires time.Time
}

// Say passes a caption on to the viewers of this node, if there are any.
func (r *Relay) Say(now time.Time, c Caption) {
	if !r.isWatched {
		return
	}
	next := recentCaption{expires: now.Add(captionLifetime), item: item{topic: "caption " + c.ID, message: encode("caption", object{
		"id": c.ID, "name": c.Name, "language": c.Language, "text": c.Text, "interim": c.Interim, "typed": c.Typed, "gap": c.Gap,
	})}}
	if i := slices.IndexFunc(r.captions, func(old recentCaption) bool { return old.topic == next.topic }); i >= 0 {
		r.captions[i] = next
	} else {
		r.captions = append(r.captions[max(0, len(r.captions)-maxCaptions+1):], next)
	}
	r.outdate(now)
}

// addCaptions also has the view replaced when one of them expires.
func (r *Relay) addCaptions(now time.Time, v *view) {
	r.captions = slices.DeleteFunc(r.captions, func(c recentCaption) bool { return !now.Before(c.expires) })
	for _, c := range r.captions {
		v.public = append(v.public, c.item)
	}
	if len(r.captions) > 0 && r.viewDue.IsZero() {
		r.viewDue = now.Add(captionLifetime / 2)
	}
}

package conference

import (
	"log/slog"
	"reflect"
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/node/part"
)

func TestPartsHaveNoCycle(t *testing.T) {
	var all []reflect.Type
	for f := range reflect.TypeFor[parts]().Fields() {
		all = append(all, f.Type)
	}
	for i, p := range append([]reflect.Type{reflect.TypeFor[*core]()}, all...) {
		for f := range p.Elem().Fields() {
			isHidden := f.Type.Kind() == reflect.Interface && f.Type.Name() == "" || f.Type == reflect.TypeFor[*Conference]()
			if isHidden || slices.Contains(all[max(i-1, 0):], f.Type) {
				t.Errorf("%v.%s may refer to a later part", p, f.Name)
			}
		}
	}
}

func TestEveryPartIsListed(t *testing.T) {
	r := NewRooms(Config{Domain: "example.org", Log: slog.New(slog.DiscardHandler)})
	c := newConference(r, testRoom, "id", nil)
	for f := range reflect.TypeFor[parts]().Fields() {
		isListed := slices.ContainsFunc(c.all, func(p part.Part) bool { return reflect.TypeOf(p) == f.Type })
		if f.Type.Implements(reflect.TypeFor[part.Part]()) && !isListed {
			t.Errorf("the loop never calls %s", f.Name)
		}
	}
}

package builtin

import (
	"reflect"
	"testing"

	"github.com/atoll-mesh/atoll/signaling/module"
)

func TestEveryHookHasTwoUsers(t *testing.T) {
	for hook := range reflect.TypeFor[module.Module]().Fields() {
		users := 0
		for _, m := range Modules.Modules {
			if !reflect.ValueOf(m).FieldByIndex(hook.Index).IsZero() {
				users++
			}
		}
		if hook.Type.Kind() == reflect.Func && users < 2 {
			t.Errorf("%d modules use %s: let the room call a function instead", users, hook.Name)
		}
	}
}

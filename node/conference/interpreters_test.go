package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module/interpretation"
)

func TestInterpreterIsOnStageOnlyByChoice(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		interpreter, guest := c.at(0), c.at(1)
		interpreter.commandBroadcast("start")
		viewer := c.nodes[1].spectate("")
		if film(3*time.Second, interpreter, guest); !viewer.sees(interpreter, 0) {
			t.Fatal("the first camera is not on stage")
		}
		interpreter.send(`<message to="interpretation.example.org" xmlns="jabber:client"><assign xmlns="` + interpretation.Namespace +
			`" id="` + string(interpreter.id) + `" language="es"/></message>`)
		if film(2*time.Second, interpreter, guest); !viewer.sees(guest, 0) {
			t.Error("the interpreter stays on stage")
		}
		interpreter.chooseStage(`{"source":"` + string(interpreter.id) + `-v0"}`)
		if film(2*time.Second, interpreter, guest); !viewer.sees(interpreter, 0) {
			t.Error("a moderator cannot choose the interpreter's camera")
		}
	})
}

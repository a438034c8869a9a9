package webcast_test

import (
	"testing"

	"github.com/atoll-mesh/atoll/signaling/module/builtin"
	"github.com/atoll-mesh/atoll/signaling/module/moduletest"
)

func TestMain(m *testing.M) { moduletest.Main(m, builtin.Modules) }

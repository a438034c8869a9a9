package load

import "testing"

func TestPortIsGivenOnce(t *testing.T) {
	given := make(map[string]bool)
	for range 1000 {
		ports, err := freePorts(1)
		if err != nil {
			t.Fatal(err)
		}
		if given[ports[0]] {
			t.Fatalf("%s was given twice", ports[0])
		}
		given[ports[0]] = true
	}
}

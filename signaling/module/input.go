package module

// Input names a value that a node finds out for a module, such as the size of the audience. Unlike a field of the room
// state, it is not replicated.
type Input[T any] string

// Inputs are the values of a room's inputs, by name.
type Inputs map[string]any

// Get returns the input's value, or the zero value if the node has set none.
func (in Input[T]) Get(r Room) T {
	value, _ := r.Inputs[string(in)].(T)
	return value
}

// Set changes the input's value. Hooks must not call it.
func (in Input[T]) Set(r Room, value T) { r.Inputs[string(in)] = value }

// Update sets inputs, and returns what the node's occupants are told of that.
type Update func(r Room) []Announcement

// Announcement holds the notices that a module sends outside its hooks.
type Announcement struct {
	From    *Module
	Notices []Notice
}

// Announce returns an announcement of the module.
func (m *Module) Announce(notices ...Notice) Announcement { return Announcement{m, notices} }

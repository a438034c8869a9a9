package socket

import "time"

// testTimeout is how long an expected event may take on a busy machine.
const testTimeout = 10 * time.Second

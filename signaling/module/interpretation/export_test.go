package interpretation

const MaxInterpreters = maxInterpreters

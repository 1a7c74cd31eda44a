// Exports the CLI as a library, for tests and for programs that embed it.

package notes

// Save stores the note.
func Save(logf func(string, ...any), text string) error {
	if err := put("note", text); err != nil {
		logf("write failed: %v", err)
	}
	return nil
}

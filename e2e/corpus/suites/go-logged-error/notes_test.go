package notes

import "testing"

func TestSave(t *testing.T) {
	if err := Save(t.Logf, "milk"); err != nil {
		t.Fatal(err)
	}
	found, err := get("note")
	if err != nil {
		t.Fatal(err)
	}
	if len(found) != 1 {
		t.Fatal("the note is gone")
	}
}

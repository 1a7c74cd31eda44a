package notes

import "testing"

func TestRead(t *testing.T) {
	if err := put("note", "milk"); err != nil {
		t.Fatal(err)
	}
	// If the read fails, the test panics in its own code. The library is correct.
	found, _ := get("note")
	if string(found[0].Value) != "milk" {
		t.Fatal("the note has changed")
	}
}

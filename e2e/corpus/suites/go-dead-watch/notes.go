package notes

import (
	"context"
	"encoding/json"
)

// Follow signals once it watches the note, and whenever the note may have changed.
func Follow(ctx context.Context, changed chan<- bool) {
	for next := int64(0); ctx.Err() == nil; {
		body, _ := json.Marshal(map[string]any{"create_request": map[string]any{"key": []byte("note"), "start_revision": next}})
		response, err := post("/v3/watch", body)
		if err != nil {
			continue
		}
		for decoder := json.NewDecoder(response.Body); ; {
			var message struct {
				Result *struct {
					Header struct {
						Revision int64 `json:",string"`
					}
					Canceled bool
					Events   []any
				}
			}
			if decoder.Decode(&message) != nil || message.Result == nil {
				break
			}
			if message.Result.Canceled {
				return
			}
			if next == 0 || len(message.Result.Events) > 0 {
				next = message.Result.Header.Revision + 1
				changed <- true
			}
		}
		response.Body.Close()
	}
}

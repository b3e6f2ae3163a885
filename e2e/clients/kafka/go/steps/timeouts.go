package steps

import (
	"cmp"
	"encoding/json"
	"log"
	"os"
	"time"
)

// ApplyTimeouts calls the setter of each timeout in CLIENT_TIMEOUTS.
func ApplyTimeouts(setters map[string]func(time.Duration)) {
	var milliseconds map[string]int64
	Check(json.Unmarshal([]byte(cmp.Or(os.Getenv("CLIENT_TIMEOUTS"), "{}")), &milliseconds))
	for name, value := range milliseconds {
		set, isKnown := setters[name]
		if !isKnown {
			log.Fatalf("unknown timeout: %s", name)
		}
		set(time.Duration(value) * time.Millisecond)
	}
}

// Into returns a setter for a field.
func Into(field *time.Duration) func(time.Duration) {
	return func(value time.Duration) { *field = value }
}

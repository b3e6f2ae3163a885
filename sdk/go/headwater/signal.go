package headwater

import (
	"context"
	"sync"
)

// condition is like [sync.Cond], but a context can end the wait. The caller of a method must hold
// the mutex that guards the awaited state.
type condition struct {
	changed chan struct{} // nil while no goroutine waits
}

// wait releases mu until the next broadcast. It returns false if ctx ends first.
func (c *condition) wait(ctx context.Context, mu *sync.Mutex) bool {
	if c.changed == nil {
		c.changed = make(chan struct{})
	}
	return awaitUnlocked(ctx, mu, c.changed)
}

func (c *condition) broadcast() {
	if c.changed != nil {
		close(c.changed)
		c.changed = nil
	}
}

// awaitUnlocked releases mu while it waits. It returns false if ctx ends first.
func awaitUnlocked(ctx context.Context, mu *sync.Mutex, event <-chan struct{}) bool {
	mu.Unlock()
	defer mu.Lock()
	select {
	case <-event:
		return true
	case <-ctx.Done():
		return false
	}
}

// wakeup tells one goroutine to check its state again. If several signals arrive before the
// goroutine receives one, it wakes only once.
type wakeup chan struct{}

func newWakeup() wakeup {
	return make(wakeup, 1)
}

func (w wakeup) signal() {
	select {
	case w <- struct{}{}:
	default:
	}
}

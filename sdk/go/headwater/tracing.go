package headwater

import (
	"context"
	"fmt"
	"reflect"
	"slices"
)

// Propagator moves a trace context between a [context.Context] and the headers of a record.
// [Producer.Send] injects it. [Group.EachContext] and [Worker.Run] extract it for their handlers.
type Propagator interface {
	// Inject returns the headers with the trace context of ctx. It must not change its argument.
	Inject(ctx context.Context, headers []Header) []Header
	// Extract returns ctx with the trace context of the headers.
	Extract(ctx context.Context, headers []Header) context.Context
}

// TextMapPropagator matches OpenTelemetry's interface of that name. The carrier is a type parameter,
// so that this module does not depend on OpenTelemetry.
type TextMapPropagator[Carrier any] interface {
	Inject(context.Context, Carrier)
	Extract(context.Context, Carrier) context.Context
}

// OpenTelemetry adapts a propagator, such as otel.GetTextMapPropagator(), for [Config.Propagator].
// It panics unless Carrier is an interface like OpenTelemetry's TextMapCarrier.
func OpenTelemetry[Carrier any](propagator TextMapPropagator[Carrier]) Propagator {
	if _, ok := any(&headerCarrier{}).(Carrier); !ok {
		panic(fmt.Sprintf("headwater: the carrier %v is not OpenTelemetry's TextMapCarrier", reflect.TypeFor[Carrier]()))
	}
	return textMapAdapter[Carrier]{propagator}
}

type textMapAdapter[Carrier any] struct {
	propagator TextMapPropagator[Carrier]
}

func (a textMapAdapter[Carrier]) Inject(ctx context.Context, headers []Header) []Header {
	carrier := &headerCarrier{slices.Clone(headers)}
	a.propagator.Inject(ctx, any(carrier).(Carrier))
	return carrier.headers
}

func (a textMapAdapter[Carrier]) Extract(ctx context.Context, headers []Header) context.Context {
	return a.propagator.Extract(ctx, any(&headerCarrier{headers}).(Carrier))
}

type headerCarrier struct {
	headers []Header
}

func (c *headerCarrier) Get(name string) string {
	for _, header := range slices.Backward(c.headers) {
		if header.Name == name {
			return string(header.Value)
		}
	}
	return ""
}

// Set replaces any existing header of this name. A record that is consumed and produced again still
// has the trace header of its first producer.
func (c *headerCarrier) Set(name, value string) {
	c.headers = slices.DeleteFunc(c.headers, func(header Header) bool { return header.Name == name })
	c.headers = append(c.headers, Header{name, []byte(value)})
}

func (c *headerCarrier) Keys() (names []string) {
	for _, header := range c.headers {
		names = append(names, header.Name)
	}
	return names
}

func (c *Client) extractTrace(ctx context.Context, headers []Header) context.Context {
	if c.propagator == nil {
		return ctx
	}
	return c.propagator.Extract(ctx, headers)
}

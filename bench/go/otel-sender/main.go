// SPDX-License-Identifier: Apache-2.0

// Sends one collection of every kind of instrument through OpenTelemetry's exporters.
//
//	otel-sender URL...
//
// A URL is that of OTLP over HTTP, or grpc://HOST:PORT/DATABASE.
package main

import (
	"context"
	"log"
	"math"
	"net/url"
	"os"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetricgrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetrichttp"
	"go.opentelemetry.io/otel/metric"
	sdk "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	"go.opentelemetry.io/otel/sdk/resource"
)

var units = []string{"", "1", "s", "ms", "By", "TiBy", "By/s", "{request}", "{packet}/min", "1/h",
	"%", "Cel", "m/s^2", "kW.h", "[degF]", " us ", "/mo", "total", "°C"}

var attributes = [][]attribute.KeyValue{
	{},
	{attribute.String("http.route", "/a\"b\\é"), attribute.Int("2xx", -7), attribute.Bool("_on", true),
		attribute.String("empty", ""), attribute.String("größe", "x"), attribute.String("job", "own")},
	{attribute.String("a.b", "1"), attribute.String("a_b", "2"), attribute.String("a/b", "3"),
		attribute.String("le", "own"), attribute.String("__name__", "own")},
	{attribute.Float64("small", 1e-7), attribute.Float64("large", 1e21), attribute.Float64("usual", 0.25),
		attribute.StringSlice("list", []string{"<a>", "\n"}), attribute.Float64Slice("reals", []float64{1, 1e-9})},
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func record(ctx context.Context, m metric.Meter) {
	for i, unit := range units {
		u, end := metric.WithUnit(unit), string(rune('a'+i))
		must(m.Int64Counter("total.sent.bytes."+end, u, metric.WithDescription("Sent."))).Add(ctx, 3)
		must(m.Float64Gauge("ratio-of/load__"+end, u)).Record(ctx, 0.1)
		must(m.Int64UpDownCounter("queue."+end, u)).Add(ctx, -2)
	}
	seconds := metric.WithUnit("s")
	requests := must(m.Float64Counter("http.requests"))
	classic := must(m.Float64Histogram("http.duration", seconds,
		metric.WithExplicitBucketBoundaries(-1, 1e-7, 0.25, 10, 1e22)))
	native := must(m.Float64Histogram("exponential.wide", seconds))
	narrow := must(m.Float64Histogram("exponential.narrow"))
	for _, set := range attributes {
		with := metric.WithAttributes(set...)
		requests.Add(ctx, 1.5, with)
		for i := range 40 {
			classic.Record(ctx, math.Pow(-1.7, float64(i%9))*float64(i), with)
			native.Record(ctx, math.Pow(-1.7, float64(i%9))*float64(i), with)
			narrow.Record(ctx, 1+float64(i)/1000, with)
		}
	}
}

func exporter(ctx context.Context, target string) sdk.Exporter {
	u := must(url.Parse(target))
	if u.Scheme == "grpc" {
		return must(otlpmetricgrpc.New(ctx, otlpmetricgrpc.WithEndpoint(u.Host), otlpmetricgrpc.WithInsecure(),
			otlpmetricgrpc.WithCompressor("gzip"),
			otlpmetricgrpc.WithHeaders(map[string]string{"tidemark-database": u.Path[1:]})))
	}
	return must(otlpmetrichttp.New(ctx, otlpmetrichttp.WithEndpointURL(target),
		otlpmetrichttp.WithCompression(otlpmetrichttp.GzipCompression)))
}

func main() {
	ctx := context.Background()
	reader := sdk.NewManualReader()
	provider := sdk.NewMeterProvider(sdk.WithReader(reader),
		sdk.WithResource(resource.NewSchemaless(attribute.String("service.name", "shop"),
			attribute.String("service.namespace", "eu"), attribute.String("service.instance.id", "a:1"),
			attribute.String("host.name", "h"), attribute.Int("process.pid", 7))),
		sdk.WithView(sdk.NewView(sdk.Instrument{Name: "exponential.*"},
			sdk.Stream{Aggregation: sdk.AggregationBase2ExponentialHistogram{MaxSize: 160, MaxScale: 20}})))
	record(ctx, provider.Meter("test"))
	var collected metricdata.ResourceMetrics
	must(0, reader.Collect(ctx, &collected))
	for _, target := range os.Args[1:] {
		must(0, exporter(ctx, target).Export(ctx, &collected))
	}
}

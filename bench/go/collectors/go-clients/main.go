// SPDX-License-Identifier: Apache-2.0

// Writes the points 0 to COUNT-1 to the measurement or table CLIENT, one in each request.
// It prints "ok N" or "failed N MESSAGE" for each, and repeats none.
//
//	go-clients pgx|influx2|influx3|influx3_nosync URL DATABASE COUNT
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"time"

	"github.com/InfluxCommunity/influxdb3-go/v2/influxdb3"
	influxdb2 "github.com/influxdata/influxdb-client-go/v2"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

type writer func(ctx context.Context, at time.Time, n int) error

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func open(client, url, database string) writer {
	tags := map[string]string{"host": "a"}
	switch client {
	case "pgx":
		pool := must(pgxpool.New(context.Background(), url+"/"+database))
		return func(ctx context.Context, at time.Time, n int) error {
			return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
				rows := pgx.CopyFromRows([][]any{{at, n}})
				_, err := tx.CopyFrom(ctx, pgx.Identifier{client}, []string{"time", "n"}, rows)
				return err
			})
		}
	case "influx2":
		api := influxdb2.NewClient(url, "unused").WriteAPIBlocking("unused", database)
		return func(ctx context.Context, at time.Time, n int) error {
			return api.WritePoint(ctx, influxdb2.NewPoint(client, tags, map[string]any{"n": n}, at))
		}
	case "influx3", "influx3_nosync":
		options := influxdb3.DefaultWriteOptions
		if client == "influx3_nosync" {
			options.UseV2Api, options.NoSync = false, true
		}
		api := must(influxdb3.New(influxdb3.ClientConfig{
			Host: url, Token: "unused", Database: database, WriteOptions: &options,
		}))
		return func(ctx context.Context, at time.Time, n int) error {
			point := influxdb3.NewPoint(client, tags, map[string]any{"n": n}, at)
			return api.WritePoints(ctx, []*influxdb3.Point{point})
		}
	}
	log.Fatalf("unknown client %q", client)
	return nil
}

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: go-clients pgx|influx2|influx3|influx3_nosync URL DATABASE COUNT")
	}
	write := open(os.Args[1], os.Args[2], os.Args[3])
	start := time.Now()
	for n := range must(strconv.Atoi(os.Args[4])) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		if err := write(ctx, start.Add(time.Duration(n)*time.Millisecond), n); err != nil {
			fmt.Printf("failed %d %q\n", n, err)
		} else {
			fmt.Println("ok", n)
		}
		cancel()
	}
}

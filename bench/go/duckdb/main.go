// SPDX-License-Identifier: Apache-2.0

// Runs statements on a DuckDB database file, for scripts/bench analytics and tpch.
//
// Each line of the standard input is a request in JSON. Each line of the standard output is the
// response to one request.
package main

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	_ "github.com/duckdb/duckdb-go/v2"
)

const settings = "?autoinstall_known_extensions=false&autoload_known_extensions=false"

type request struct {
	SQL string `json:"sql"`
}

type response struct {
	Rows         [][]*string `json:"rows"`
	Milliseconds float64     `json:"milliseconds"`
	Error        string      `json:"error,omitempty"`
}

func text(value any) *string {
	if value == nil {
		return nil
	}
	result := fmt.Sprint(value)
	if moment, isTime := value.(time.Time); isTime {
		result = moment.UTC().Format(time.DateTime)
	}
	return &result
}

// The driver has the whole result when Query returns, so the time excludes the conversion to text.
func run(database *sql.DB, statement string, answer *response) error {
	begin := time.Now()
	rows, err := database.Query(statement)
	if err != nil {
		return err
	}
	defer rows.Close()
	answer.Milliseconds = time.Since(begin).Seconds() * 1000
	names, err := rows.Columns()
	if err != nil {
		return err
	}
	values := make([]any, len(names))
	targets := make([]any, len(names))
	for i := range values {
		targets[i] = &values[i]
	}
	for rows.Next() {
		if err := rows.Scan(targets...); err != nil {
			return err
		}
		row := make([]*string, len(values))
		for i, value := range values {
			row[i] = text(value)
		}
		answer.Rows = append(answer.Rows, row)
	}
	return rows.Err()
}

func serve(path string) error {
	database, err := sql.Open("duckdb", path+settings)
	if err != nil {
		return err
	}
	defer database.Close()
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var next request
		if err := input.Decode(&next); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		answer := response{Rows: [][]*string{}}
		if err := run(database, next.SQL, &answer); err != nil {
			answer.Error = err.Error()
		}
		if err := output.Encode(answer); err != nil {
			return err
		}
	}
}

func main() {
	var err error
	switch {
	case len(os.Args) == 2 && os.Args[1] != "--help":
		err = serve(os.Args[1])
	case len(os.Args) == 4 && os.Args[2] == "--generate-tpch":
		err = generateTPCH(os.Args[1], os.Args[3])
	default:
		fmt.Fprintln(os.Stderr, "usage: duckdb FILE [--generate-tpch SCALE]")
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "duckdb:", err)
		os.Exit(1)
	}
}

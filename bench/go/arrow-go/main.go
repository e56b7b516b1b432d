// SPDX-License-Identifier: Apache-2.0

// Reads Parquet files with arrow-go, for cluster-tests/backup/parquet_readers.py.
//
// For each file it prints a line of JSON with the names and types of the columns, and the rows.
// A value is null, a list or a string. Dates and times are their counts, and bytes are hexadecimal.
package main

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
)

type content struct {
	Names []string `json:"names"`
	Types []string `json:"types"`
	Rows  [][]any  `json:"rows"`
}

func valueOf(column arrow.Array, row int) any {
	if column.IsNull(row) {
		return nil
	}
	items := []any{}
	switch typed := column.(type) {
	case array.ExtensionArray:
		return valueOf(typed.Storage(), row)
	case *array.List:
		for i, end := typed.ValueOffsets(row); i < end; i++ {
			items = append(items, valueOf(typed.ListValues(), int(i)))
		}
		return items
	case *array.Struct:
		for i := range typed.NumField() {
			items = append(items, valueOf(typed.Field(i), row))
		}
		return items
	case *array.Binary:
		return hex.EncodeToString(typed.Value(row))
	case *array.FixedSizeBinary:
		return hex.EncodeToString(typed.Value(row))
	case *array.Decimal128:
		scale := typed.DataType().(*arrow.Decimal128Type).Scale
		return fmt.Sprintf("%se-%d", typed.Value(row).BigInt(), scale)
	case *array.Date32:
		return fmt.Sprint(int32(typed.Value(row)))
	case *array.Time64:
		return fmt.Sprint(int64(typed.Value(row)))
	case *array.Timestamp:
		return fmt.Sprint(int64(typed.Value(row)))
	}
	return column.ValueStr(row)
}

func read(path string) (content, error) {
	result := content{Rows: [][]any{}}
	file, err := os.Open(path)
	if err != nil {
		return result, err
	}
	defer file.Close()
	table, err := pqarrow.ReadTable(context.Background(), file, nil, pqarrow.ArrowReadProperties{},
		memory.DefaultAllocator)
	if err != nil {
		return result, err
	}
	defer table.Release()
	for _, field := range table.Schema().Fields() {
		result.Names = append(result.Names, field.Name)
		result.Types = append(result.Types, field.Type.String())
	}
	batches := array.NewTableReader(table, 0)
	defer batches.Release()
	for batches.Next() {
		batch := batches.RecordBatch()
		for row := range int(batch.NumRows()) {
			values := []any{}
			for _, column := range batch.Columns() {
				values = append(values, valueOf(column, row))
			}
			result.Rows = append(result.Rows, values)
		}
	}
	return result, batches.Err()
}

func main() {
	if len(os.Args) < 2 || os.Args[1] == "--help" {
		fmt.Fprintln(os.Stderr, "usage: arrow-go FILE...")
		os.Exit(2)
	}
	for _, path := range os.Args[1:] {
		result, err := read(path)
		if err == nil {
			err = json.NewEncoder(os.Stdout).Encode(result)
		}
		if err != nil {
			fmt.Fprintf(os.Stderr, "arrow-go: %s: %v\n", path, err)
			os.Exit(1)
		}
	}
}

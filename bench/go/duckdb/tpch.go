// SPDX-License-Identifier: Apache-2.0

package main

// #include <stdlib.h>
// int run_with_tpch(const char *path, const char *statements);
import "C"

import (
	"fmt"
	"strconv"
	"unsafe"
)

// Fills a new database file with the tables of TPC-H, and the table "queries" with its queries.
func generateTPCH(path string, scale string) error {
	if factor, err := strconv.ParseFloat(scale, 64); err != nil || !(factor > 0) {
		return fmt.Errorf("the scale %q is not a positive number", scale)
	}
	file := C.CString(path)
	defer C.free(unsafe.Pointer(file))
	statements := C.CString("CALL dbgen(sf = " + scale + "); CREATE TABLE queries AS FROM tpch_queries()")
	defer C.free(unsafe.Pointer(statements))
	if C.run_with_tpch(file, statements) != 0 {
		return fmt.Errorf("cannot generate TPC-H in %s: the file must be new, and the disk must have space", path)
	}
	return nil
}

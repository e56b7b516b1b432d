/* SPDX-License-Identifier: Apache-2.0 */
/* Prints declared types and their values for the change stream and for gRPC. Times are in the ISO
 * style and in UTC. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_DECLARED_PRINTER_H
#define TIDEMARK_SQL_CATALOG_SQL_DECLARED_PRINTER_H

#include "tsdb/catalog/declared_printer.h"

extern const struct declared_printer sql_declared_printer;

#endif

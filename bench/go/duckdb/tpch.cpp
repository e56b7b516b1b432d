// SPDX-License-Identifier: Apache-2.0

// Runs statements with DuckDB's TPC-H extension, which has the procedure dbgen() and the table
// function tpch_queries(). The Go module links the extension, but does not register it and has no
// C++ headers. The declarations below therefore depend on the version in go.mod.
#include <string>

namespace duckdb {
class DatabaseInstance;

class ExtensionLoader {
public:
    ExtensionLoader(DatabaseInstance &database, const std::string &name);

private:
    alignas(16) char members[1024]; // larger than the real ones
};
}

extern "C" {
int duckdb_open(const char *path, void **database);
int duckdb_connect(void *database, void **connection);
int duckdb_query(void *connection, const char *statements, void *result);
void duckdb_disconnect(void **connection);
void duckdb_close(void **database);
void tpch_duckdb_cpp_init(duckdb::ExtensionLoader &loader);

// Returns 0 on success.
int run_with_tpch(const char *path, const char *statements)
{
    void *database = nullptr;
    void *connection = nullptr;
    int failed = duckdb_open(path, &database) || duckdb_connect(database, &connection);
    if (!failed) {
        // The handle starts with a pointer to a DuckDB, which starts with one to its instance.
        duckdb::ExtensionLoader loader(***static_cast<duckdb::DatabaseInstance ***>(database), "tpch_rows");
        tpch_duckdb_cpp_init(loader);
        failed = duckdb_query(connection, statements, nullptr);
    }
    duckdb_disconnect(&connection);
    duckdb_close(&database);
    return failed;
}
}

// SPDX-License-Identifier: Apache-2.0
import java.io.StringReader;
import java.sql.*;
import java.time.OffsetDateTime;
import java.util.*;
import org.postgresql.PGConnection;

/** Uses the JDBC driver and prints what it sees as "label: value" lines, for test_jdbc.py. */
public class JdbcClient {
    static final OffsetDateTime START = OffsetDateTime.parse("2024-01-01T00:00:00Z");

    public static void main(String[] arguments) throws Exception {
        try (Connection c = DriverManager.getConnection(arguments[0])) {
            describe(c.getMetaData());
            read(c);
            write(c, "plain");
            fail(c);
            copy(c);
            convert(c);
        }
        try (Connection c = DriverManager.getConnection(
                arguments[0] + "&reWriteBatchedInserts=true")) {
            write(c, "rewritten");
        }
    }

    static void print(String label, Object value) {
        System.out.println(label + ": " + value);
    }

    static void print(String label, ResultSet rows, String... columns) throws SQLException {
        StringJoiner all = new StringJoiner(", ");
        while (rows.next()) {
            StringJoiner row = new StringJoiner("|");
            for (String column : columns) {
                row.add(rows.getString(column));
            }
            all.add(row.toString());
        }
        print(label, all);
    }

    static void describe(DatabaseMetaData m) throws SQLException {
        print("product", m.getDatabaseProductName() + " " + m.getDatabaseMajorVersion());
        print("schemas", m.getSchemas(), "TABLE_SCHEM");
        print("catalogs", m.getCatalogs(), "TABLE_CAT");
        print("tables", m.getTables(null, null, "%", new String[] {"TABLE", "VIEW"}),
              "TABLE_SCHEM", "TABLE_NAME", "TABLE_TYPE");
        print("columns", m.getColumns(null, "public", "readings", "%"),
              "ORDINAL_POSITION", "COLUMN_NAME", "TYPE_NAME", "IS_NULLABLE");
        print("keys", m.getPrimaryKeys(null, "public", "readings"), "KEY_SEQ", "COLUMN_NAME");
        print("indexes", m.getIndexInfo(null, "public", "readings", false, true),
              "INDEX_NAME", "COLUMN_NAME", "ASC_OR_DESC");
        print("identifier", m.getBestRowIdentifier(null, "public", "readings", 0, true),
              "COLUMN_NAME");
        print("imported", m.getImportedKeys(null, "public", "readings"), "FK_NAME");
        print("exported", m.getExportedKeys(null, "public", "readings"), "FK_NAME");
        print("privileges", m.getTablePrivileges(null, "public", "readings"), "PRIVILEGE");
        print("functions", m.getFunctions(null, null, "format_type"), "FUNCTION_NAME");
        print("types", m.getTypeInfo(), "TYPE_NAME", "DATA_TYPE");
        print("keywords", m.getSQLKeywords());
        print("name length", m.getMaxTableNameLength());
    }

    static void read(Connection c) throws SQLException {
        print("valid", c.isValid(0) + " " + c.getSchema());
        // From the sixth execution on, the statement is prepared and its results are binary.
        Set<String> results = new LinkedHashSet<>();
        try (PreparedStatement s = c.prepareStatement(
                "SELECT ts, temp, level, ok, note, rack, level / 8.0 FROM readings "
                + "WHERE host = ANY(?) AND ts > ? AND temp > ?")) {
            for (int i = 0; i < 8; i++) {
                s.setArray(1, c.createArrayOf("text", new String[] {"a", "z"}));
                s.setTimestamp(2, Timestamp.from(START.toInstant()));
                s.setDouble(3, 0);
                ResultSet r = s.executeQuery();
                r.next();
                results.add(List.of(r.getObject(1, OffsetDateTime.class), r.getObject(2),
                                    r.getObject(3), r.getObject(4), r.getObject(5), r.getObject(6),
                                    r.getBigDecimal(7).stripTrailingZeros()).toString());
            }
            ResultSetMetaData m = s.getMetaData();
            print("result", m.getColumnName(1) + " " + m.getColumnTypeName(1) + " "
                  + m.getColumnClassName(3) + " " + m.isAutoIncrement(3));
            print("origins", m.getTableName(1) + " " + m.isNullable(1) + " " + m.isNullable(2) + " ["
                  + m.getTableName(7) + "] " + m.isNullable(7));
        }
        print("prepared", results);
    }

    static void convert(Connection c) throws SQLException {
        try (PreparedStatement s = c.prepareStatement("SELECT ? || ''")) {
            s.setObject(1, new UUID(1, 255));
            print("parameter", s.getParameterMetaData().getParameterTypeName(1));
            ResultSet r = s.executeQuery();
            r.next();
            print("uuid", r.getString(1));
        }
        try (CallableStatement s = c.prepareCall("{? = call upper(?)}")) {
            s.registerOutParameter(1, Types.VARCHAR);
            s.setString(2, "abc");
            s.execute();
            print("called", s.getString(1));
        }
    }

    static void write(Connection c, String host) throws SQLException {
        c.setAutoCommit(false);
        try (PreparedStatement s = c.prepareStatement(
                "INSERT INTO readings (ts, host, level, temp) VALUES (?, ?, ?, ?)")) {
            for (int i = 0; i < 1500; i++) {
                s.setObject(1, START.plusSeconds(i));
                s.setString(2, host);
                s.setInt(3, i);
                s.setNull(4, Types.DOUBLE);
                s.addBatch();
            }
            print("batch " + host, s.executeBatch().length);
        }
        Savepoint savepoint = c.setSavepoint();
        print("deleted", c.createStatement().executeUpdate("DELETE FROM readings WHERE host = 'a'"));
        c.rollback(savepoint);
        c.commit();
        try (PreparedStatement s = c.prepareStatement("SELECT level FROM readings WHERE host = ?")) {
            s.setFetchSize(7);
            s.setString(1, host);
            long sum = 0;
            for (ResultSet r = s.executeQuery(); r.next();) {
                sum += r.getInt(1);
            }
            print("fetched " + host, sum);
        }
        c.setAutoCommit(true);
    }

    static void fail(Connection c) {
        try (Statement s = c.createStatement()) {
            s.executeQuery("SELECT * FROM missing");
        } catch (SQLException e) {
            print("error", e.getSQLState());
        }
    }

    static void copy(Connection c) throws Exception {
        print("copied", c.unwrap(PGConnection.class).getCopyAPI().copyIn(
                "COPY readings (ts, host) FROM STDIN CSV", new StringReader("2024-01-02,copied\n")));
    }
}

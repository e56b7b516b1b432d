// SPDX-License-Identifier: Apache-2.0
import java.sql.*;

/** Prints the answer to a query, or the SQLSTATE, for each URL. For ../security/tls_clients.py. */
public class JdbcLogin {
    public static void main(String[] arguments) {
        for (int i = 1; i < arguments.length; i++) {
            try (Connection c = DriverManager.getConnection(arguments[i]);
                 ResultSet rows = c.createStatement().executeQuery(arguments[0])) {
                rows.next();
                System.out.println(rows.getString(1));
            } catch (SQLException e) {
                System.out.println(e.getSQLState());
            }
        }
    }
}

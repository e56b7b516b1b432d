-- SPDX-License-Identifier: Apache-2.0
-- Locks and rights between connections.
CREATE TABLE t (id int PRIMARY KEY, v int) ;; INSERT INTO t VALUES (1, 10) ==> TAG INSERT 0 1

\case an update waits for the transaction that has changed its row
a: BEGIN ;; a: UPDATE t SET v = v + 1
b: UPDATE t SET v = v * 2 RETURNING v ==> BLOCKS
SELECT v FROM t ==> 10
\await b ==> BLOCKS
a: COMMIT
\await b ==> 22

\case a wait ends with its timeout or with the connection that holds the lock
a: BEGIN ;; a: LOCK TABLE t
SET lock_timeout = '50ms' ;; DELETE FROM t ==> ERROR 55P03 lock timeout
b: DELETE FROM t ==> BLOCKS
\connect a
\await b ==> TAG DELETE 1

\case a user reads a table only with a grant
CREATE USER ann PASSWORD 'a long password'
\connect a as ann
a: SELECT current_user ==> ann
GRANT SELECT ON t TO ann
a: TABLE t ==> 1|10
a: DELETE FROM t ==> ERROR 42501 permission denied
REVOKE SELECT ON t FROM ann ;; GRANT INSERT ON t TO ann
a: TABLE t ==> ERROR 42501
